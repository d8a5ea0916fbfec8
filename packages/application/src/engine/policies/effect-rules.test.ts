import { failureReply } from "@redoubt/shared";
import { expect, test } from "vitest";
import type { EffectRuleView } from "../../authoring/policy-types.ts";
import { withPolicies } from "../../compiler/definition/describe-policies.ts";
import { requiredEdits } from "../../compiler/review/required-edits.ts";
import { withoutSecondCheck } from "../../compiler/review/second-checks.ts";
import { lostProtections, openings } from "../../compiler/versions/protections.ts";
import { mustPrepare } from "../../test-kit/cluster/must-compile.ts";
import { handlers, payouts, routines } from "../../test-kit/fixtures/payouts.test-support.ts";
import { runAtWorker } from "../../test-kit/fixtures/worker.test-support.ts";
import { judgeStored } from "../failures/judge-stored.ts";
import { parseObject } from "../records/parsed-objects.ts";
import { policiesIn } from "./prepare-policies.ts";

const ADA = { user: "ada" };
const DENIED = { check: "policy", detail: 'user:ada may not cause the effect "payout" (policy $effects.payout)' };
const { contract } = payouts();
const withRules = ($effects: object) => ({ ...routines, $effects });
const bundled = (acceptance: unknown) => withPolicies(contract, policiesIn(acceptance));

test("an operation that forgets its state check pays once", async () => {
  const kit = payouts();
  expect((await kit.run("pay", { id: "open", extra: 1 }, ADA)).outcome).toEqual({ pass: false, ...DENIED });
  expect((await kit.run("pay", { id: "open" }, ADA)).outcome).toEqual({ pass: true });
  expect((await kit.run("pay", { id: "open" }, ADA)).outcome).toEqual({ pass: false, ...DENIED });
  expect(kit.effects()).toMatchObject([{ name: "payout", payload: { cents: 5 } }]);
});

test("a worker reports the violation, and a tester verifies it", async () => {
  const request = { principal: "user:ada", operation: "pay", input: { id: "paid", extra: 0 } };
  const { failure, record } = await runAtWorker(payouts(), { handlers, routines }, request);
  expect(failure).toMatchObject({ kind: "bug", ...DENIED });
  if (!failure) throw new Error("nothing to verify");
  const reported = { ...record, reply: failureReply(failure) };
  expect(judgeStored(mustPrepare(contract, routines), reported, parseObject)).toEqual({ pass: true });
});

test("a rule sees the payload, the caller, the change and the lookups", async () => {
  const seen: unknown[] = [];
  const payout = ({ before, after: _, ...view }: EffectRuleView) =>
    seen.push({ ...view, me: before.get("member/acme/ada") }) > 0;
  await payouts(withRules({ payout })).run("pay", { id: "open" }, { ...ADA, now: 7 });
  const effect = { payload: { report: "open", cents: 5 }, at: 7 };
  expect(seen[0]).toEqual({
    caller: "user",
    user: "ada",
    principal: "user:ada",
    now: 7,
    ...effect,
    written: ["report/open"],
    effects: [{ name: "payout", ...effect }],
    me: {},
  });
});

test.each<[string, (view: EffectRuleView) => unknown]>([
  ["it needs report/other, which no lookup or entry names", ({ before }) => before.get("report/other") === null],
  [
    "it holds only because user and object.owner are both empty",
    ({ before, user }) => (before.get("report/open") as { owner: unknown }).owner === user,
  ],
])("a rule denies if %s", async (reason, payout) => {
  const kit = payouts({ ...withRules({ payout }), $policies: {} });
  kit.put("report/open", { org: "acme", owner: null, cents: 5, isPaid: false });
  expect((await kit.run("pay", { id: "open" })).outcome).toMatchObject({ detail: expect.stringContaining(reason) });
});

test("an effect needs a policy if end users can cause it, also through a scheduled operation", () => {
  const editsOf = (acceptance: unknown) =>
    requiredEdits(bundled(acceptance)).filter(({ where }) => where.startsWith("effect "));
  expect(editsOf(routines)).toEqual([]);
  expect(editsOf(withRules({}))).toMatchObject([
    { where: "effect payout", message: expect.stringMatching(/through pay, .* \$effects: \{ payout: "open" \}/) },
    { where: "effect later" },
    { where: "effect notice", message: expect.stringContaining("through remind,") },
  ]);
});

test("an effect that only clients with a key can cause is listed as lacking a second check", () => {
  const { operations } = withoutSecondCheck({ ...bundled(routines), withoutHandler: Object.keys(contract.operations) });
  expect(operations.filter(({ emits }) => emits)).toMatchObject([{ operation: "close", emits: ["audit"] }]);
});

test("removing or opening a rule needs consent, and changing it is noted", () => {
  const from = bundled(withRules({ audit: () => true }));
  for (const rules of [{}, { audit: "open" }])
    expect(openings(from, bundled(withRules(rules)))).toMatchObject([{ accept: "policy:audit" }]);
  const changed = bundled(withRules({ audit: () => false }));
  expect(openings(from, changed)).toEqual([]);
  expect(lostProtections(from, changed)).toMatchObject([{ field: "$effects" }]);
  expect(lostProtections(from, from)).toEqual([]);
});

test.each([
  [{ payouts: "open" }, "the contract has no such effect"],
  [{ payout: true }, 'expected a function, or "open"'],
])("%j is refused", (rules, problem) => {
  expect(() => payouts(withRules(rules))).toThrow(problem);
});
