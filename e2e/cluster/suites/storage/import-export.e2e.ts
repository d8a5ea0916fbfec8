/** `redoubt data import` and `export` on real clusters: what one cluster exports, an empty one imports without loss. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect } from "vitest";
import { check, countFrom, useCluster } from "../../harness.mjs";
import { type Place, redoubtJson } from "../../place.mjs";

const ROWS = countFrom("E2E_ROWS", 100_000);
const LIMIT_MS = 900_000;
const MEMOS = ["plain", "", null, "=1+1", "'=2", 'a "quote", a comma\r\nand a line', " é😀 ", "\\N"];

const SOURCES = {
  "contract.ts": `
    import { defineContract } from "redoubt/application";
    import { z } from "zod";
    const item = z.strictObject({ id: z.string(), amount: z.number(), memo: z.string().nullable(), tags: z.array(z.string()) });
    export default defineContract({
      name: "items", title: "Items", version: 1, derived: true,
      objects: { item: { key: "{id}", schema: item, linked: true } },
      operations: {
        load: {
          title: "Load items", input: z.object({ rows: z.array(item).max(500) }), output: z.null(),
          access: [{ object: "item/{rows[].id}", mode: "create" }],
        },
      },
    });`,
  "execution.ts": `
    import { defineExecution } from "redoubt/application";
    export default defineExecution({
      async load(transaction, { rows }) {
        for (const row of rows) await transaction.create("item/" + row.id, row);
      },
    });`,
  "acceptance.ts": `
    import { defineAcceptance, resultsIn } from "redoubt/application";
    export default defineAcceptance({
      load: {
        accept: resultsIn(({ input }) => Object.fromEntries(input.rows.map((row) => ["item/" + row.id, row]))),
        reply: () => null,
      },
    });`,
};

const folder = mkdtempSync(join(tmpdir(), "redoubt-import-"));
const path = (name: string): string => join(folder, name);
mkdirSync(path("app"));
for (const [name, text] of Object.entries(SOURCES)) writeFileSync(path(`app/${name}`), text);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const items = Array.from({ length: ROWS }, (_, at) => ({
  id: `i${String(at).padStart(7, "0")}`,
  amount: (at - 5) / 8,
  memo: MEMOS[at % MEMOS.length],
  tags: ["a", "b,c"].slice(at % 3),
}));
const flags = ["--app", path("app"), "--production"];
const read = (name: string): string => readFileSync(path(name), "utf8");
const load = (place: Place, name: string) =>
  redoubtJson(place, ["data", "import", path(name), "--operation", "load"], { limitMs: LIMIT_MS, mayFail: true });
const save = (place: Place, name: string) => redoubtJson(place, ["data", "export", path(name)], { limitMs: LIMIT_MS });

describe("the first cluster", () => {
  const { place } = useCluster(flags, "first");

  check("imports JSON Lines, and exports the same rows", async () => {
    writeFileSync(path("in.jsonl"), items.map((item) => `${JSON.stringify(item)}\n`).join(""));
    const imported = await load(place, "in.jsonl");
    expect(imported.value).toMatchObject({ accepted: ROWS, rejected: 0 });
    const exported = await save(place, "first.jsonl");
    await save(place, "first.csv");
    const rows = read("first.jsonl").trimEnd().split("\n");
    expect(rows.map((row) => JSON.parse(row))).toEqual(items.map((item) => ({ $object: `item/${item.id}`, ...item })));
    return `${ROWS} rows imported in ${imported.seconds.toFixed(1)} s, exported in ${exported.seconds.toFixed(1)} s`;
  });

  check("rejects a duplicate and an invalid row, and imports the others", async () => {
    writeFileSync(path("more.csv"), "id;amount;memo;tags\nx1;1;;[]\nx2;2;;[]\nx2;3;;[]\nx3;many;;[]\nx4;4;;[]\n");
    expect(await load(place, "more.csv")).toMatchObject({ code: 1, value: { accepted: 3, rejected: 2 } });
    expect(read("more.rejected.csv")).toMatch(/line 4: .*same key.*x2;3.*\r\n"line 5: amount/);
  });
});

describe("an empty cluster", () => {
  const { place } = useCluster(flags, "second");

  check("imports the CSV export, and exports equal files", async () => {
    expect((await load(place, "first.csv")).value).toMatchObject({ accepted: ROWS, rejected: 0 });
    for (const format of ["jsonl", "csv"]) {
      await save(place, `second.${format}`);
      expect(read(`second.${format}`) === read(`first.${format}`), format).toBe(true);
    }
  });
});
