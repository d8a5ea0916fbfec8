import { randomInt } from "node:crypto";
import { expect, test } from "vitest";
import { z } from "zod";
import { all, must, onlyChanges, randomField } from "../../authoring/combinators.ts";
import { type Check, defineAcceptance, type ViewOf } from "../../authoring/define-acceptance.ts";
import { defineContract } from "../../authoring/define-contract.ts";
import { defineExecution } from "../../authoring/define-execution.ts";
import { attack } from "../attack/attack.ts";
import { TestKit } from "../cluster/test-kit.ts";

const contract = defineContract({
  name: "locks",
  title: "Locks",
  version: 1,
  objects: { lock: { key: "{id}", schema: z.strictObject({ code: z.int().nullable(), floor: z.int() }) } },
  operations: {
    draw: {
      title: "Draw a code",
      input: z.object({ id: z.literal("door") }),
      output: z.object({ text: z.string() }),
      access: [{ object: "lock/{id}", mode: "write" }],
    },
  },
  genesis: [{ object: "lock/door", value: { code: null, floor: 3 } }],
});

const execution = defineExecution<typeof contract>({
  async draw(transaction, { id }) {
    const code = randomInt(100_000, 1_000_000);
    transaction.set(`lock/${id}`, { floor: (await transaction.get(`lock/${id}`))?.floor ?? 0, code });
    return { text: `Your code is ${code}` };
  },
});

type LockCheck = Check<ViewOf<typeof contract, "draw">>;
const random: LockCheck = randomField("lock/{id}", "code", (code: number) => code >= 100_000);
const onlyCode: LockCheck = onlyChanges({ "lock/{id}": ["code"] });
const tellsCode: LockCheck = must(
  "tells-code",
  ({ after, reply }) => reply.body.text === `Your code is ${after.get("lock/door")?.code}`,
);
const filesWith = (...checks: LockCheck[]) => ({
  contract,
  execution,
  acceptance: defineAcceptance<typeof contract>({ draw: { accept: all(...checks) } }),
});

async function gapsWith(...checks: LockCheck[]): Promise<string[]> {
  const { survivors } = await attack(filesWith(...checks), { cases: 4 });
  return [...new Set(survivors.filter(({ harm }) => harm === "state").flatMap(({ fields }) => fields))];
}

test("another random value is a gap only while the field is not declared", async () => {
  expect(await gapsWith(onlyCode, tellsCode)).toEqual(["lock.code"]);
  expect(await gapsWith(random, onlyCode, tellsCode)).toEqual([]);
});

test("the declaration excuses no other field, and no reply that has another value", async () => {
  expect(await gapsWith(random, tellsCode)).toContain("lock.floor");
  expect(await gapsWith(random, onlyCode)).toEqual(["lock.code"]);
});

test.each([null, 7])("%j does not have the form", async (code) => {
  const kit = new TestKit(filesWith(random));
  const record = await kit.execute("draw", { id: "door" });
  expect(kit.judge(record)).toEqual({ pass: true });
  const writes = record.writes.map((write) => ({ ...write, after: { floor: 3, code } }));
  expect(kit.judge({ ...record, writes })).toMatchObject({ check: "random-field" });
});
