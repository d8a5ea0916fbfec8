/** What a version stores when it rewrites an object of a later one. */
import { expect, test } from "vitest";
import { z } from "zod";
import { prepareAcceptance } from "../../engine/acceptance/prepare-acceptance.ts";
import { runAcceptance } from "../../engine/acceptance/run-acceptance.ts";
import { storedOutput } from "../../engine/execution/stored-output.ts";
import { recordOfResult } from "../../test-kit/cluster/stored-state.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

const part = z.strictObject({ n: z.int() });
const schema = part.extend({
  part: part.nullish(),
  byName: z.record(z.string(), part).optional(),
  items: z.array(part).optional(),
});
const access = [{ object: "item/a", mode: "write", as: "item" }] as const;
const operations = { put: { title: "Put", input: schema, output: z.null(), access } };
const objects = { item: { key: "{id}", schema } };
const acceptance = { put: { change: ({ input }: { input: object }) => ({ "item/a": input }) } };
const kit = new TestKit({
  contract: { name: "store", title: "Store", version: 1, derived: true, objects, operations },
  acceptance,
});

test.each<[string, object, object, object]>([
  ["at the top", { n: 1, note: "a" }, { n: 2 }, { n: 2, note: "a" }],
  ["nested", { n: 1, part: { n: 1, note: "a" } }, { n: 1, part: { n: 2 } }, { n: 1, part: { n: 2, note: "a" } }],
  ["unless its object is removed", { n: 1, part: { n: 1, note: "a" } }, { n: 1, part: null }, { n: 1, part: null }],
  [
    "in a record",
    { n: 1, byName: { a: { n: 1, note: "a" }, b: { n: 1, note: "b" } } },
    { n: 1, byName: { a: { n: 2 }, c: { n: 1 } } },
    { n: 1, byName: { a: { n: 2, note: "a" }, c: { n: 1 } } },
  ],
  [
    "in items that only move",
    {
      n: 1,
      items: [
        { n: 1, note: "a" },
        { n: 1, note: "b" },
      ],
    },
    { n: 1, items: [{ n: 0 }, { n: 1 }, { n: 1 }] },
    { n: 1, items: [{ n: 0 }, { n: 1, note: "a" }, { n: 1, note: "b" }] },
  ],
])("an unknown field is kept: %s", async (_, stored, input, expected) => {
  kit.put("item/a", stored);
  const { outcome } = await kit.run("put", input);
  expect([outcome, kit.value("item/a")]).toEqual([{ pass: true }, expected]);
});

test.each([{ n: 2 }, { n: 2, note: "forged" }, { n: 2, note: "a", more: 1 }])(
  "an execution server cannot store %j instead",
  async (after) => {
    kit.put("item/a", { n: 1, note: "a" });
    const { record } = await kit.run("put", { n: 2 });
    const writes = record.writes.map((write) => ({ ...write, after }));
    expect(kit.judge({ ...record, writes })).toMatchObject({ check: "object-schema" });
  },
);

const result = {
  reply: { status: 200, body: null },
  reads: ["item/a"],
  writes: [{ object: "item/a", value: { n: 2 } }],
};

test.each([
  ['2:{"limit":500,"n":1}', '2:{"limit":500,"n":2}'],
  ['2:{"n":1}', '{"n":2}'],
])("an object of a later schema, %s, becomes %s", (stored, expected) => {
  expect(storedOutput(kit.contract, "put", result, () => stored).writes[0]?.value).toBe(expected);
  const facts = { operation: "put", applicationVersion: "", input: { n: 2 }, principal: "client", now: 0, seed: "" };
  const record = recordOfResult(kit.contract, facts, result, () => stored);
  const prepared = prepareAcceptance(kit.contract, acceptance);
  const judge = (given: typeof record) => prepared.ok && runAcceptance(prepared.value, given);
  expect(judge(record)).toEqual({ pass: true });
  const writes = record.writes.map((write) => ({ ...write, afterSchema: write.afterSchema ? 1 : 2 }));
  expect(judge({ ...record, writes })).toMatchObject({ check: "object-schema" });
});
