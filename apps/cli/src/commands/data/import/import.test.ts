import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { compileContract } from "@redoubt/application";
import { expect, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { type Progress, sendRows } from "./batches.ts";
import { openCsv, openJsonLines, type SourceOptions } from "./source.ts";
import { Target } from "./target.ts";

const row = z.object({
  id: z.string(),
  amount: z.number(),
  dueOn: z.iso.date().optional(),
  memo: z.string().nullish(),
});
const input = z.object({ tenant: z.string(), rows: z.array(row).max(8) });
const operations = { load: { title: "Load", input, output: z.null(), access: [] } };
const compiled = compileContract({ name: "billing", title: "Billing", version: 1, objects: {}, operations });
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const target = new Target(compiled.value, "load", undefined, ["tenant=t"]);

/** The service refuses the ID "bad", and executes a key once. The reply to request number `lost` does not arrive. */
async function importOf(content: string | Buffer, options: SourceOptions = {}, lost = -1) {
  const file = join(testFolder(), "rows");
  writeFileSync(file, content);
  const source = content[0] === "{" ? openJsonLines(file, target, options) : await openCsv(file, target, options);
  const stored: unknown[] = [];
  const keys = new Map<string, string>();
  let saved: Progress = { done: 0, rejected: 0, size: 1, closed: 0 };
  let [rejected, requests] = [source.rejectedHeader, 0];
  const run = (): Promise<void> =>
    sendRows(
      source.rows(),
      target,
      { ...saved },
      {
        async send(text, key) {
          expect(keys.get(key) ?? text).toBe(text);
          const isRefused = text.includes('"bad"');
          if (!isRefused && !keys.has(key)) stored.push(...JSON.parse(text).rows);
          keys.set(key, text);
          if (requests++ === lost) throw new Error("killed");
          return isRefused ? { kind: "refused", reason: "no" } : { kind: "imported", ms: 1 };
        },
        save(progress, more) {
          saved = { ...progress };
          rejected += more.map(({ source, reason }) => source.rejected(`line ${source.line}: ${reason}`)).join("");
        },
      },
    );
  await (lost < 0 ? run() : expect(run()).rejects.toThrow("killed").then(run));
  return { stored, rejected };
}

test.each<[string | Buffer, SourceOptions]>([
  ["id,amount,dueOn\né,1234.5,2026-02-01", {}],
  ['Report\r\n\r\nID; Amount ;Due on;x\r\n"é"; 1.234,5;1.2.2026;\r\n;;;\r\n', { decimal: "comma", dateOrder: "dmy" }],
  [Buffer.from("\ufeffid\tamount\tdue_on\ré\t1.2345E3\t2026/02/01\r", "utf16le"), {}],
  [Buffer.from("id,amount,dueOn\né,1234.5,2026-02-01", "latin1"), { encoding: "latin1" }],
  ['{"id":"é","amount":1234.5,"dueOn":"2026-02-01"}\r\n\r\n', {}],
])("reads %j", async (content, options) => {
  expect((await importOf(content, options)).stored).toEqual([{ id: "é", amount: 1234.5, dueOn: "2026-02-01" }]);
});

test.each([
  ["id;amount\na;1.234", "--decimal"],
  ['id,amount\na,"1,500"', "--decimal"],
  ["id,amount\na,$1\nb,€1", "not a number"],
  ["id,amount\na,1 kg", "not a number"],
  ["id,amount,dueOn\na,1,13/02/2026\nb,1,02/13/2026", "--date-order"],
  ["id,amount\na,1,5", "3 cells"],
  ["id,amount,dueOn\na,1,01/02/2026", "--date-order"],
  ["id,amount\na,9007199254740993", "rounded"],
  ['{"id":"a","amount":9007199254740993}', "rounded"],
])("does not guess in %j", async (content, reason) => {
  expect(await importOf(content)).toEqual({ stored: [], rejected: expect.stringContaining(reason) });
});

test.each([
  ['a,"1,234",01/02/2026\nb,-7.5,15/03/2026'],
  ['a,"1.234",2/1/2026\nb,"−7,5",3/15/2026'],
  ["a,$1234,1 Feb 2026\nb,($7.50),15-Mar-2026"],
  ['a,１２３４,"February 1, 2026"\nb,7.5-,2026/3/15'],
  ['a,"1 234,00 €",1.2.2026\nb,"-7,50 €",15.3.2026\nTotal,"1 226,50 €",'],
])("a column's other cells settle how %j is read", async (rows) => {
  const expected = [
    { id: "a", amount: 1234, dueOn: "2026-02-01" },
    { id: "b", amount: -7.5, dueOn: "2026-03-15" },
  ];
  expect((await importOf(`id,amount,dueOn\n${rows}`)).stored).toEqual(expected);
});

test("a last row is data unless it holds the totals or closes a code block", async () => {
  expect((await importOf("id,amount\na,1\nTotal,5")).stored).toHaveLength(2);
  expect((await importOf("id,amount\na,1\nb,1")).stored).toHaveLength(2);
  const { stored, rejected } = await importOf("```csv\nid,amount\na,1\n```\n");
  expect([stored, rejected.includes("line")]).toEqual([[{ id: "a", amount: 1 }], false]);
});

test("an export's text is taken exactly", async () => {
  const { stored } = await importOf(`$object,id,amount,memo\r\nx,'=1,1,""\r\nx,"a\r\n",1,\\N\r\nx,'a,1,\r\n`);
  expect(stored).toEqual([
    { id: "=1", amount: 1, memo: "" },
    { id: "a\r\n", amount: 1, memo: null },
    { id: "'a", amount: 1 },
  ]);
});

test.each([0, 1, 2, 3, 4, 5, 6])(
  "a kill at request %i doubles nothing, and rejected rows can be imported again",
  async (lost) => {
    const ids = Array.from({ length: 20 }, (_, at) => (at === 9 ? "bad" : `r${at}`));
    const { stored, rejected } = await importOf(
      `id,amount,memo\r\n${ids.map((id) => `${id},1,"""\n"`).join("\r\n")}`,
      {},
      lost,
    );
    const rowOf = (id: string) => ({ id, amount: 1, memo: '"\n' });
    expect(stored).toEqual(ids.filter((id) => id !== "bad").map(rowOf));
    expect(rejected).toContain("line 20: no");
    expect((await importOf(rejected.replace("bad", "good"))).stored).toEqual([rowOf("good")]);
  },
);
