import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { compileContract } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { type Progress, sendRows } from "./batches.ts";
import { openCsv } from "./csv.ts";
import { openJsonLines } from "./json-lines.ts";
import type { SourceOptions } from "./source.ts";
import { Target } from "./target.ts";

const row = z.object({
  id: z.string(),
  amount: z.number(),
  dueOn: z.iso.date().optional(),
  memo: z.string().nullish(),
  paid: z.boolean().optional(),
  at: z.iso.datetime().optional(),
  tags: z.array(z.string().nullable()).optional(),
});
const input = z.object({ tenant: z.string(), rows: z.array(row).max(8) });
const operations = { load: { title: "Load", input, output: z.null(), access: [] } };
const objects = { invoice: { key: "{id}", schema: row } };
const compiled = compileContract({ name: "billing", title: "Billing", version: 1, objects, operations });
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const target = new Target(compiled.value, "load", undefined, ["tenant=t"]);

/** The service refuses the ID "bad", and executes a key once. The reply to request number `lost` does not arrive. */
async function importOf(content: string | Buffer, options: SourceOptions = {}, lost = -1) {
  const file = join(testFolder(), "rows");
  writeFileSync(file, content);
  const source = /^\ufeff?[[{]/.test(String(content))
    ? openJsonLines(file, target, options)
    : await openCsv(file, target, options);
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
  expect(saved.done).toBe(source.count ?? saved.done);
  return { stored, rejected, notes: [...source.notes].join("\n") };
}

test.each<[string | Buffer, SourceOptions]>([
  ["id,amount,dueOn\né,1234.5,2026-02-01", {}],
  ['Report\r\n\r\nID; Amount ;Due on;x\r\n"é"; 1.234,5;1.2.2026;\r\n;;;\r\n', { decimal: "comma", dateOrder: "dmy" }],
  [Buffer.from("\ufeffid\tamount\tdue_on\ré\t1.2345E3\t2026/02/01\r", "utf16le"), {}],
  [Buffer.from("id,amount,dueOn\né,1234.5,2026-02-01", "latin1"), { encoding: "latin1" }],
  ['{"id":"é","amount":1234.5,"dueOn":"2026-02-01"}\r\n\r\n', {}],
  ["id,old,amount,dueOn\né,7312450098765432101,1234.5,2026-02-01", {}],
  ['{"id":"é","old":7312450098765432101,"amount":1234.5,"x":[{"amount":1e999}],"dueOn":"2026-02-01"}', {}],
  ['[{"id":"é","amount":1234.5,"old":7312450098765432101,"dueOn":"2026-02-01"}]', {}],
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
  ['{"x":{"y":[]},"id":"a:}","amount":1e999}', "amount: the value would be rounded"],
  ["id,amount\na,0.50000000000000000001", "rounded"],
  ['[{"id":"a","amount":0.33333333333333333333}]', "rounded"],
  ["id,amount\na,1e999", "rounded"],
  ["id,amount\na,1.77262E+12", "lost digits"],
  ["$object;id;amount\nx;a;1,375", "--decimal"],
  ["$object;id;amount\nx;a;1.375", "--decimal"],
  ["$object,id,amount,memo\nx,a,1,4.00638E+12", "lost digits"],
  ["$object,id,amount,memo\nx,a,1, b ", "--text"],
  ["$object,id,amount\ninvoice/007,7,1", 'was ""007""'],
  ["id,amount,memo\na,1,\\N", "--null"],
  ["id,amount,at\na,1,2026-03-04 09:15:00", "--time-zone"],
  ["id,amount,at\na,1,2026-02-30 09:15:00+00", "at: expected"],
  ['id,amount,tags\na,1,"{a,""b}"', "not an array"],
])("does not guess in %j", async (content, reason) => {
  expect(await importOf(content)).toMatchObject({ stored: [], rejected: expect.stringContaining(reason) });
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

/** Each has the row "bad", which the service refuses, with these values. */
const NOTATIONS: [string | Buffer, SourceOptions, object][] = [
  ['[{"id":"bad","amount":-99.999999999999999998}]', {}, { amount: -100 }],
  [
    "$object;id;amount;paid;dueOn\nx;bad;1,375;WAHR;01.02.2026\nx;b;2,5;FALSCH;24.03.2026",
    {},
    { amount: 1.375, paid: true, dueOn: "2026-02-01" },
  ],
  ['"$object","id","amount","memo","at"\n"x","bad","1","",""', {}, {}],
  ['id,amount\nbad,1.375\nb,"2,5"', {}, { amount: 1375 }],
  ["id,amount\nbad,1.375", { decimal: "comma" }, { amount: 1375 }],
  ["id,amount\nbad,1E+12", {}, { amount: 1e12 }],
  ["id,amount,memo\nbad,1,'+49 30", {}, { memo: "+49 30" }],
  ["id,amount,memo\nbad,1,\u00a0pasted", {}, { memo: "pasted" }],
  ["id,amount,memo\nbad,1, '=e\u0301 ", { text: "exact" }, { memo: " '=e\u0301 " }],
  ["'id;'amount;'memo\nbad;'1,3750;' 007 ", {}, { amount: 1.375, memo: " 007 " }],
  [
    'id,amount,memo,paid,at\nbad,1,"",f,2026-03-04 09:15:00+00',
    {},
    { memo: "", paid: false, at: "2026-03-04T09:15:00Z" },
  ],
  ["id,amount,at\nbad,1,2026-03-04 00:45:00.123456+05:30", {}, { at: "2026-03-03T19:15:00.123456Z" }],
  ["id,amount,at\nbad,1,1890-01-01 00:53:28+00:53:28", {}, { at: "1890-01-01T00:00:00Z" }],
  ["id,amount,at\nbad,1,24.07.2026 9:15", { timeZone: "America/New_York" }, { at: "2026-07-24T13:15:00Z" }],
  ["id\tamount\tmemo\tpaid\nbad\t1.375\t\\N\t\\N\n\\.\n", {}, { amount: 1.375, memo: null }],
  ['id\tamount\tmemo\tpaid\nbad\t1\t"a\\r\\n\\\\N \t\\N', {}, { memo: '"a\r\n\\N ' }],
  [
    'bad\t1\t{e\u0301,"b,\\\\"",NULL,"NULL",""}',
    { format: "postgres", columns: "id,amount,tags" },
    { tags: ["e\u0301", 'b,"', null, "NULL", ""] },
  ],
  ["id\tamount\tmemo\nbad\t1\tC:\\new", { format: "csv" }, { memo: "C:\\new" }],
  ["id|amount|memo|paid\nbad|1|NULL|NULL\n(1 row)", { null: "NULL" }, { memo: null }],
  [" id  | amount \n-----+--------\n bad |      1\n(1 row)\n", {}, {}],
  [
    '[{"id":"bad","amount":0.10000000000000000555,"paid":1,"due_on":null,"tags":"[]"}]',
    {},
    { amount: 0.1, paid: true, tags: [] },
  ],
  [Buffer.from('{"id":"bad","amount":1,"memo":"é\x80"}', "latin1"), { encoding: "windows-1252" }, { memo: "é€" }],
];

test.each(NOTATIONS)("a row of %j keeps its values in the file of rejected rows", async (content, options, values) => {
  const expected = { id: "good", amount: 1, ...values };
  const good = Buffer.from(Buffer.from(content).toString("latin1").replace("bad", "good"), "latin1");
  expect((await importOf(good, options)).stored[0]).toEqual(expected);
  const { rejected } = await importOf(content, options);
  expect(rejected.match(/line \d/g)).toHaveLength(1);
  for (const again of [options, {}])
    expect((await importOf(rejected.replace("bad", "good"), again)).stored).toEqual([expected]);
});

test.each<[string, SourceOptions]>([
  ["$object;id;amount\nx;a;1.375\nx;b;2,5", {}],
  ["$object;id;amount\nx;a;1,375\nx;b;2.5", {}],
  ["$error;id;amount\nx;a;1,375\nx;b;2.5", {}],
  ['$object,id,amount\nx,a,1.375\nx,b,"2,5"', { decimal: "comma" }],
])("an edited cell does not make thousands of another in %j", async (content, options) => {
  const rejected = expect.stringContaining("ambiguous in an edited file");
  expect(await importOf(content, options)).toMatchObject({ stored: [{ id: "b", amount: 2.5 }], rejected });
});

test("a correction is not read with a decimal point if the first file had commas", async () => {
  const { rejected } = await importOf('id,amount\na,"2,5"\nb,?');
  expect(await importOf(rejected.replace("b,?", "b,1.250"))).toMatchObject({
    stored: [],
    rejected: expect.stringContaining("--decimal"),
  });
});

test("rejected rows have nothing that a spreadsheet would run or convert", async () => {
  const { rejected } = await importOf("id,amount,memo,other\n007,=1,=2,=3");
  expect(rejected).toMatch(/"'id".*,'007,'=1,'=2,'=3\r\n$/s);
});

test("an exported object named Total is data", async () => {
  expect((await importOf("$object,id,amount\ninvoice/a,a,1\ninvoice/Total,Total,1")).stored).toHaveLength(2);
});

test.each([
  ["2026-03-29 02:30", "does not exist"],
  ["2026-10-25 02:30", "occurs twice"],
])("the local time %s %s", async (time, reason) => {
  expect((await importOf(`id,amount,at\na,1,${time}`, { timeZone: "Europe/Berlin" })).rejected).toContain(reason);
});

test.each([
  ["id,amount,memo\na,1, b", "--text exact"],
  ["$object,id,amount,memo\nx,a,1,", "--spreadsheet"],
])("a note says what may be lost in %j", async (content, note) => {
  expect((await importOf(content)).notes).toContain(note);
});

test.each<[string, SourceOptions, string]>([
  ["id\tamount\tmemo\na\t1\tC:\\new", {}, "line 2 has a backslash"],
  ["id,amount\na,1", { columns: "id,amount" }, "has a header row"],
  ["a,1", {}, "--columns"],
  [" id | amount\n----+----\n a +| 1\n b  |", {}, "psql --csv"],
  ['id,amount\n"a,1', {}, "not valid CSV"],
])("%j is refused as a whole", async (content, options, reason) => {
  await expect(importOf(content, options)).rejects.toThrow(reason);
});

test.each([
  "$object,id,amount,memo\ninvoice/a,a,1,redoubt:masked",
  'id;amount;memo\na;1;" Redoubt:masked"',
  "id,amount\na,redoubt:masked",
  "id,amount,tags\na,1,redoubt:masked",
  '{"id":"a","amount":1,"memo":"redoubt:masked"}',
  '{"id":"a","amount":1,"tags":["redoubt:masked"]}',
  'id,amount,tags\na,1,"[""redoubt:masked""]"',
])("the mask in %j is never stored, nor from the file of rejected rows", async (content) => {
  const first = await importOf(content);
  for (const result of [first, await importOf(first.rejected)])
    expect(result).toMatchObject({ stored: [], rejected: expect.stringContaining("--unmask") });
});

const ROWS = [
  { id: 'a "],[{', amount: 1 },
  { id: "b\\", amount: 2.5, tags: ["x".repeat(70_000), null] },
];

test.each([
  ["indented", JSON.stringify(ROWS, null, 2)],
  ["indented on Windows", `\ufeff${JSON.stringify(ROWS, null, "\t").replaceAll("\n", "\r\n")}\r\n`],
  ["on one line", JSON.stringify(ROWS)],
  ["without its brackets", ROWS.map((each) => JSON.stringify(each, null, 2)).join("\n")],
])("a JSON array that is %s gives its rows", async (_, content) => {
  expect(await importOf(content)).toMatchObject({ stored: ROWS, rejected: "" });
});

test("a bad row of an array is rejected with its first line, and a truncated array as a whole", async () => {
  const content = JSON.stringify([{ id: "a", amount: 1 }, { id: "b" }, 7], null, 2);
  const { stored, rejected } = await importOf(content);
  expect([stored, JSON.parse(rejected.split("\n")[0] ?? "")]).toEqual([
    [{ id: "a", amount: 1 }],
    { $error: expect.stringMatching(/^line 6: amount/), id: "b" },
  ]);
  await expect(importOf(content.slice(0, 50))).rejects.toThrow("the file ends before the row in line 6 does");
});

test("a row that is nested too deeply is rejected, and the others are imported", async () => {
  const deep = "[".repeat(100_000) + "]".repeat(100_000);
  const lines = await importOf(`{"id":"a","amount":1,"tags":${deep}}\n{"id":"b","amount":1}`);
  const cells = await importOf(`id,amount,tags\na,1,${deep}\nb,1,`);
  for (const { stored, rejected } of [lines, cells]) {
    expect(stored).toEqual([{ id: "b", amount: 1 }]);
    expect(rejected.slice(0, 200) + rejected.slice(-200)).toMatch(/line \d: .*is nested more than 128 levels deep/);
  }
});
