/** Reports that are paid out. The operations check next to nothing, and leave that to the policies. */
import { z } from "zod";
import { resultsIn } from "../../authoring/combinators.ts";
import { defineAcceptance } from "../../authoring/define-acceptance.ts";
import { defineContract } from "../../authoring/define-contract.ts";
import { defineExecution } from "../../authoring/define-execution.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

const id = z.string();
const refusal = (status: number) => ({ status, title: "Refused", detail: "Refused." });
const report = { object: "report/{id}", mode: "write", as: "report" } as const;
const found = { ...report, orRefuse: "missing" } as const;
const budget = { object: "budget/{report.org}", mode: "read", as: "budget", orRefuse: "no-budget" } as const;
const acting = { title: "Act", allow: ["anonymous"], input: z.object({ id }), output: z.null() } as const;
const refusals = { missing: refusal(404), paid: refusal(409) };

export const definition = defineContract({
  name: "payouts",
  title: "Payouts",
  version: 1,
  derived: true,
  users: {},
  refusals: { ...refusals, "no-budget": refusal(422), forbidden: refusal(403) },
  guards: { owner: { access: [{ ...report, mode: "read", as: "guarded" }], refusal: "forbidden" } },
  effects: {
    payout: { kind: "webhook", payload: z.strictObject({ report: id, cents: z.int() }) },
    later: { kind: "operation", operation: "remind" },
    notice: { kind: "mail" },
    audit: { kind: "webhook", payload: z.null() },
  },
  objects: {
    member: { key: "{org}/{user}", schema: z.strictObject({}), linked: true },
    budget: { key: "{org}", schema: z.strictObject({}), linked: true },
    report: {
      key: "{id}",
      schema: z.strictObject({ org: id, owner: id.nullable(), cents: z.int(), isPaid: z.boolean() }),
      linked: true,
      lookups: { me: "member/{org}/{$user}" },
    },
  },
  operations: {
    pay: {
      ...acting,
      input: z.object({ id, extra: z.int().default(0) }),
      access: [found],
      effects: { payout: { max: 1 } },
    },
    approve: { ...acting, access: [found, budget], refusals },
    show: { ...acting, readOnly: true, access: [{ ...found, mode: "read" }], refusals },
    "by-predicate": { ...acting, access: [report], refusals },
    "by-reference": { ...acting, access: [report, budget], refusals },
    "by-guard": { ...acting, guard: "owner", access: [found] },
    "by-handler": { ...acting, derived: false, access: [report], refusals },
    claim: { ...acting, access: [report], refusals: { taken: refusal(409) } },
    snooze: { ...acting, access: [found], effects: { later: { max: 1 } } },
    remind: { ...acting, allow: ["scheduler"], access: [found], effects: { notice: { max: 1 } } },
    close: { ...acting, allow: ["backend"], access: [found], effects: { audit: { max: 1 } } },
  },
});

type Found = { data: { report: { isPaid: boolean } | null } };
const predicates = {
  missing: ({ data }: Found) => data.report === null,
  paid: ({ data }: Found) => data.report?.isPaid === true,
};
const nothing = { refusals: predicates, change: () => ({}) };

export const routines = defineAcceptance<typeof definition>({
  $guards: { owner: ({ data, user }) => data.guarded === null || data.guarded.owner === user },
  $policies: { budget: "open", report: { read: ({ data }) => data.me !== null, change: true } },
  $effects: {
    payout({ payload, before, after }) {
      const [old, next] = [before, after].map((objects) => objects.get(`report/${payload.report}`));
      return old?.isPaid === false && next?.isPaid === true && old.cents === payload.cents;
    },
    later: "open",
    notice: ({ caller }) => caller === "schedule:remind",
  },
  pay: {
    change: ({ input, data: { report } }) => ({
      [`report/${input.id}`]: { ...report, isPaid: true },
      effects: [{ name: "payout", payload: { report: input.id, cents: report.cents + input.extra } }],
    }),
  },
  approve: nothing,
  show: { refusals: predicates },
  "by-predicate": nothing,
  "by-reference": nothing,
  "by-guard": { change: () => ({}) },
  "by-handler": { refusals: predicates, accept: resultsIn(() => ({})) },
  claim: { refusals: { taken: ({ data }) => data.report !== null }, change: () => ({}) },
  snooze: { change: ({ input }) => ({ effects: [{ name: "later", payload: input }] }) },
  remind: { change: () => ({}) },
  close: { change: () => ({}) },
});

export const handlers = defineExecution<typeof definition>({
  "by-handler": (_transaction, _input, { data, refuse }) => refuse(data.report ? "paid" : "missing"),
});

/** Ada belongs to acme, which has a budget, and Eve to no organisation. */
export function payouts(acceptance: unknown = routines): TestKit {
  const kit = new TestKit({ contract: definition, execution: handlers, acceptance });
  kit.put("member/acme/ada", {});
  kit.put("budget/acme", {});
  kit.put("report/open", { org: "acme", owner: "ada", cents: 5, isPaid: false });
  kit.put("report/paid", { org: "acme", owner: "ada", cents: 5, isPaid: true });
  kit.put("report/unfunded", { org: "bolt", owner: "bob", cents: 5, isPaid: false });
  return kit;
}
