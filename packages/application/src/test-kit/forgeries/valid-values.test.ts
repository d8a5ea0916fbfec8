import { describe, expect, it } from "vitest";
import { z } from "zod";
import { must, resultsIn } from "../../authoring/combinators.ts";
import { defineAcceptance } from "../../authoring/define-acceptance.ts";
import { defineContract } from "../../authoring/define-contract.ts";
import { defineExecution } from "../../authoring/define-execution.ts";
import { attack } from "../attack/attack.ts";
import type { AttackReport } from "../cases/types.ts";

/** Attacks an operation that stores `value` in a field that its test does not look at. */
function attackUnchecked(field: z.ZodType, value: unknown): Promise<AttackReport> {
  const contract = defineContract({
    name: "members",
    title: "Members",
    version: 1,
    derived: true,
    objects: { member: { key: "{id}", schema: z.strictObject({ field }), linked: true } },
    operations: {
      join: {
        title: "Join",
        input: z.object({}),
        output: z.null(),
        access: [{ object: "member/{$new}", mode: "create" }],
      },
    },
  });
  const execution = defineExecution<typeof contract>({
    join: (transaction, _input, { newId }) => transaction.create(`member/${newId()}`, { field: value }),
  });
  const acceptance = defineAcceptance<typeof contract>({
    join: { accept: must("exists", ({ after, newId }) => after.get(`member/${newId()}`) !== null), reply: () => null },
  });
  return attack({ contract, execution, acceptance }, { cases: 4 });
}

it("what an exact test rejects too counts as caught, even if it also spoils the derived reply", async () => {
  const member = z.strictObject({ role: z.enum(["customer", "staff"]) });
  const contract = defineContract({
    name: "members",
    title: "Members",
    version: 1,
    derived: true,
    objects: { member: { key: "{id}", schema: member, linked: true } },
    operations: {
      join: {
        title: "Join",
        input: z.object({}),
        output: member,
        access: [{ object: "member/{$new}", mode: "create" }],
      },
    },
  });
  const execution = defineExecution<typeof contract>({
    join: (transaction, _input, { newId }) => transaction.create(`member/${newId()}`, { role: "customer" }),
  });
  const acceptance = defineAcceptance<typeof contract>({
    join: {
      accept: resultsIn(({ newId }) => ({ [`member/${newId()}`]: { role: "customer" } })),
      reply: ({ after, newId }) => after.get(`member/${newId()}`) as z.infer<typeof member>,
    },
  });
  const report = await attack({ contract, execution, acceptance }, { cases: 4 });
  expect([report.survivors, report.stoppedBySchema]).toEqual([[], []]);
});

describe("a field that no test looks at", () => {
  const OTHER = "member.field = another valid value";
  const role = z.enum(["customer", "staff"]);
  const card = z.strictObject({ kind: z.literal("card"), last: z.int() });

  it.each<[string, z.ZodType, unknown, string]>([
    ["an enum", role, "customer", 'member.field = "staff"'],
    ["listed numbers", z.literal([10, 50]), 10, "member.field = 50"],
    ["an absent field", role.optional(), undefined, 'member.field = "staff"'],
    ["an empty list", z.array(role), [], 'member.field[] = "staff"'],
    ["an empty record", z.record(z.string(), role), {}, 'member.field.forged = "staff"'],
    ["null", z.iso.date().nullable(), null, OTHER],
    ["a date", z.iso.date(), "2026-03-01", OTHER],
    ["a UUID", z.uuid(), "0b7e3c1a-52f4-4c8e-9d36-7a1f0e9b2c45", OTHER],
    [
      "a pattern of fixed length",
      z
        .string()
        .regex(/^[0-9a-f]+$/)
        .length(64),
      "c".repeat(64),
      OTHER,
    ],
    ["a multiple", z.int().min(100).max(150).multipleOf(25), 100, OTHER],
    [
      "a union",
      z.discriminatedUnion("kind", [z.strictObject({ kind: z.literal("cash") }), card]),
      { kind: "cash" },
      OTHER,
    ],
  ])("is forged with a value that its schema accepts: %s", async (_name, field, value, what) => {
    const { survivors } = await attackUnchecked(field, value);
    expect(survivors.map((survivor) => survivor.what)).toContain(what);
  });

  it("does not count as caught what only its schema rejects", async () => {
    const { stoppedBySchema, behaviours } = await attackUnchecked(role, "customer");
    expect(stoppedBySchema).toContainEqual({
      operation: "join",
      behaviour: "wrong-state",
      what: "member.field with more text",
      harm: "state",
      count: 4,
    });
    expect(behaviours.flatMap(({ caughtBy }) => Object.keys(caughtBy))).not.toContain("object-schema");
  });
});
