/** A service that stores items with every kind of field, and seeded items with values that files tend to damage. */
import { createHash } from "node:crypto";

export const SOURCES = {
  "contract.ts": `
    import { defineContract } from "redoubt/application";
    import { z } from "zod";
    const item = z.strictObject({
      id: z.string(), memo: z.string().nullable(), weight: z.number(), cents: z.int(), active: z.boolean(),
      due: z.iso.date().optional(), createdAt: z.iso.datetime(), tags: z.array(z.string()),
    });
    export default defineContract({
      name: "items", title: "Items", version: 1, derived: true,
      objects: { item: { key: "{batch}/{id}", schema: item, linked: true } },
      operations: {
        load: {
          title: "Load items", input: z.object({ batch: z.string(), rows: z.array(item).max(100) }), output: z.null(),
          access: [{ object: "item/{batch}/{rows[].id}", mode: "create" }],
        },
      },
    });`,
  "execution.ts": `
    import { defineExecution } from "redoubt/application";
    export default defineExecution({
      async load(transaction, { batch, rows }) {
        for (const row of rows) await transaction.create("item/" + batch + "/" + row.id, row);
      },
    });`,
  "acceptance.ts": `
    import { defineAcceptance, resultsIn } from "redoubt/application";
    export default defineAcceptance({
      load: {
        accept: resultsIn(({ input }) => Object.fromEntries(input.rows.map((row) => ["item/" + input.batch + "/" + row.id, row]))),
        reply: () => null,
      },
    });`,
};

const TEXTS = [
  "Müller €",
  "=1+1",
  "'=2",
  "+49 30",
  'a "quote", a; b|c\r\nand\ta line',
  "\\N",
  "C:\\new",
  "NULL",
  "{a}",
];
/** A spreadsheet changes these, unless their column is protected. */
const FRAGILE_TEXTS = ["", " e\u0301😀 ", "01234", "1.50", "true", "2026-02-01", "4006381333931"];

export function itemsOf(seed: number, isFragile: boolean) {
  let drawn = 0;
  const below = (limit: number): number =>
    createHash("sha256").update(`${seed} ${drawn++}`).digest().readUIntBE(0, 6) % limit;
  const time = (): string => new Date(Date.UTC(2026, 0, 1) + below(365 * 86_400_000)).toISOString();
  const texts = isFragile ? [...TEXTS, ...FRAGILE_TEXTS] : TEXTS;
  return Array.from({ length: 24 }, (_, at) => ({
    id: `${isFragile ? "00" : "i"}${10 + at}`,
    memo: texts[at % (texts.length + 1)] ?? null,
    // The first two have the same digits, and the third settles how both columns are read.
    weight: [1.375, 1375, 1234.5][at] ?? (below(4_000_000) - 2_000_000) / 10 ** below(4),
    cents: [1375, -1375, 1234567][at] ?? below(10 ** (1 + below(isFragile ? 14 : 9))),
    active: below(2) === 0,
    ...(at % 5 !== 4 && { due: ["2026-02-01", "2026-03-24"][at] ?? time().slice(0, 10) }),
    createdAt: time().replace("Z", "001Z"),
    tags: Array.from({ length: below(3) }, () => texts[below(texts.length)] ?? ""),
  }));
}

export type Item = ReturnType<typeof itemsOf>[number];
