/** Each request is judged four ways, which must agree: as a result, by a worker, as that worker's report, and as a derived read. */
import { canonicalJson, type FailureEntry, failureReply, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { must } from "../../authoring/combinators.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { withPolicies } from "../../compiler/definition/describe-policies.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { mustPrepare } from "../../test-kit/cluster/must-compile.ts";
import { storedBytes } from "../../test-kit/cluster/stored-state.ts";
import { handlers, routines, TASK, tracker } from "../../test-kit/fixtures/tracker.test-support.ts";
import { runAtWorker } from "../../test-kit/fixtures/worker.test-support.ts";
import { runAcceptance } from "../acceptance/run-acceptance.ts";
import { deriveRead } from "../execution/derive-read.ts";
import { judgeStored } from "../failures/judge-stored.ts";
import { parseObject } from "../records/parsed-objects.ts";
import { StoredData } from "../requests/stored-data.ts";
import { visibleObjectsOf } from "../scope/scope.ts";

const kit = tracker();
function applicationOf(acceptance: unknown) {
  const prepared = mustPrepare(kit.contract, acceptance);
  return { ...prepared, contract: withPolicies(kit.contract, prepared.policies) };
}
const application = applicationOf(routines);
const { contract } = application;
const bytesOf = (object: string) => storedBytes(contract, object, kit.value(object));
const versionsOf = (objects: readonly string[]) => objects.map((object) => ({ object, bytes: bytesOf(object) }));
const ticketOf = (principal: string, operation: string) => ({ operation, principal, now: 1, seed: "5".repeat(64) });

async function atWorker(principal: string, operation: string, input: object, acceptance: unknown = routines) {
  const code = { handlers, routines: acceptance };
  const { failure, wanted, record } = await runAtWorker(kit, code, { principal, operation, input }, contract);
  const judge = (entry: FailureEntry) =>
    judgeStored(application, { ...record, reply: failureReply({ ...entry, wanted }) }, parseObject);
  return { failure, judge };
}

function atReplica(principal: string, operation: string, input: object, tests = application) {
  const ticket = { ...ticketOf(principal, operation), applicationVersion: "", input: canonicalJson(input) };
  const resolved = new StoredData(contract).resolve(ticket, ticket.input, bytesOf);
  if (resolved.kind === "failed") throw new Error(resolved.detail);
  const { results, policy } = structuredClone(resolved.scope);
  const reads = versionsOf(visibleObjectsOf(resolved.scope));
  return deriveRead(tests, { ...ticket, reads, results, policy }, parseObject);
}

const [ADA, EVE] = ["user:ada", "user:eve"];
const NEW = { ...TASK, id: "n" };
const MOVE = { from: "ann", to: "bob", taken: 2, given: 2 };
const COUNT = "may not count or total these task objects (policy task.read)";

/** The last item is the end of the violation's text, or null if the request is allowed. */
const CASES: [string, string, string, object, string | null][] = [
  ["a member reads", ADA, "show", { id: "t" }, null],
  ["another tenant reads", EVE, "get", { id: "t" }, "may not read task/t (policy task.read)"],
  ["an anonymous caller reads", "anonymous:::1", "get", { id: "t" }, "may not read task/t (policy task.read)"],
  ["another tenant is refused", EVE, "show", { id: "t" }, null],
  ["a refusal needs no right", EVE, "show", { id: "none" }, null],
  ["an internal entry", EVE, "exists", { id: "t" }, null],
  ["an object that is also shown", EVE, "both", { id: "t" }, "may not read task/t (policy task.read)"],
  ["a member lists", ADA, "list", { id: "p" }, null],
  ["another tenant lists", EVE, "list", { id: "p" }, "may not read task/t (policy task.read)"],
  ["a member counts", ADA, "of-projects", { ids: ["p", "p2"] }, null],
  ["one group of a count is another's", EVE, "of-projects", { ids: ["q", "p"] }, COUNT],
  ["the filter decides the rule", "user:owner", "of-owner", { id: "owner" }, null],
  ["the filter contradicts the rule", "user:owner", "of-owner", { id: "ada" }, COUNT],
  ["a filter on an array", "user:watcher", "of-watcher", { id: "watcher" }, null],
  [
    "the rule needs another field",
    "user:owner",
    "of-projects",
    { ids: ["p"] },
    `${COUNT}: the rule depends on owner, by which the query does not filter`,
  ],
  [
    "the rule needs a lookup by another field",
    ADA,
    "owners",
    {},
    `${COUNT}: the rule depends on the lookup member, by which the query does not filter`,
  ],
  ["a member creates", ADA, "add", NEW, null],
  ["an import creates", "importer", "add", NEW, null],
  ["another client creates", "backend", "add", NEW, "may not create task/n (policy task.create)"],
  ["another tenant creates", EVE, "add", NEW, "may not create task/n (policy task.create)"],
  [
    "no rule",
    EVE,
    "join-tenant",
    { id: "acme" },
    "may not create member/acme/eve (policy member.create): it has no rule",
  ],
  ...["set", "set-handler"].flatMap((name): typeof CASES => [
    [`${name} by a member`, ADA, name, { ...TASK, points: 4 }, null],
    [
      `${name} to a forbidden value`,
      ADA,
      name,
      { ...TASK, points: -1 },
      "may not change task/t (policy task.change); it changes points",
    ],
    [
      `${name} takes it`,
      EVE,
      name,
      { ...TASK, project: "q" },
      "may not change task/t (policy task.change); it changes project",
    ],
    [
      `${name} gives it away`,
      ADA,
      name,
      { ...TASK, project: "q" },
      "may not change task/t (policy task.change); it changes project",
    ],
    [`${name} moves it`, ADA, name, { ...TASK, project: "p2" }, "may not change task/t in this way (invariant tasks)"],
  ]),
  ["a scheduled operation", SCHEDULER_PRINCIPAL, "tidy", TASK, null],
  ["a provider's event", SCHEDULER_PRINCIPAL, "hook", { ...TASK, points: 9 }, null],
  [
    "an event goes too far",
    SCHEDULER_PRINCIPAL,
    "hook",
    { ...TASK, owner: "x" },
    "may not change task/t (policy task.change); it changes owner",
  ],
  ["a row without its counter", ADA, "add-uncounted", NEW, "may not change task/n in this way (invariant tasks)"],
  ["plain templates", "ann", "move", MOVE, null],
  ["another's purse", "bob", "move", MOVE, "may not change purse/ann (policy purse.change); it changes cents"],
  [
    "money from nowhere",
    "ann",
    "move",
    { ...MOVE, given: 3 },
    "may not change purse/ann, purse/bob in this way (invariant money)",
  ],
];

describe.each(CASES)("%s", (_, principal, operation, input, text) => {
  const violation = text === null ? undefined : { check: "policy", detail: `${principal} ${text}` };

  test("is judged alike everywhere", async () => {
    const outcome = kit.judge(await kit.execute(operation, input, { principal }));
    expect(outcome).toMatchObject(violation ? { pass: false, ...violation } : { pass: true });
    const { failure, judge } = await atWorker(principal, operation, input);
    expect(failure).toEqual(violation && { kind: "bug", ...violation });
    if (failure) expect(judge(failure)).toEqual({ pass: true });
    const invented = judge({ kind: "bug", check: "policy", detail: "user:bob may not read task/t (policy task.read)" });
    expect(invented.pass).toBe(false);
    if (contract.operations[operation]?.readOnly)
      expect(atReplica(principal, operation, input)).toMatchObject(violation ?? { pass: true });
  });
});

test("an operation's code cannot see what a policy looks up", async () => {
  await expect(kit.execute("peek", { id: "t" }, { user: "ada" })).rejects.toThrow(
    "project/p was neither read nor written",
  );
  expect(atReplica(ADA, "peek", { id: "t" })).toMatchObject({ pass: false, check: "thrown" });
});

const withTaskPolicy = (more: object) => {
  const { $policies } = routines as { $policies?: { task: object } };
  return { ...routines, $policies: { ...$policies, task: { ...$policies?.task, ...more } } };
};

test("a handler's result that also fails its own test is left to the testers", async () => {
  const strict = { ...routines, "set-handler": { accept: () => ({ check: "own", detail: "" }) } };
  expect((await atWorker(EVE, "set-handler", { ...TASK, points: 1 }, strict)).failure).toBeUndefined();
});

test("an invariant across objects sees the request's own IDs at a worker too", async () => {
  const expected = factsOfTicket(ticketOf(ADA, "set")).id("$new");
  const own = must("own-id", ({ newId }: AcceptanceView) => newId() === expected);
  const { failure } = await atWorker(ADA, "set", { ...TASK, points: 1 }, { ...routines, $across: { own } });
  expect(failure).toBeUndefined();
});

test("a violation goes before a reply that throws", async () => {
  const careless = { ...routines, get: { reply: () => JSON.parse("{") } };
  expect((await atWorker(EVE, "get", { id: "t" }, careless)).failure).toMatchObject({ check: "policy" });
});

test("a rule that throws denies, and only a replay shows its message", async () => {
  const throwing = tracker(withTaskPolicy({ read: () => JSON.parse("secret") }));
  expect((await throwing.run("get", { id: "t" }, { user: "ada" })).outcome).toMatchObject({
    detail: "user:ada may not read task/t (policy task.read): it throws an error",
    mismatch: { actual: expect.stringContaining("secret") },
  });
});

test("a rule may modify what it sees, and cannot hide that a total does not decide it", async () => {
  const read = ({ value }: { value: typeof TASK }) => {
    try {
      return value.watchers.splice(0).length > 0;
    } catch {
      return true;
    }
  };
  const careless = tracker(withTaskPolicy({ read }));
  expect((await careless.run("show", { id: "t" })).reply.body).toEqual(TASK);
  expect((await careless.run("owners", {})).outcome).toMatchObject({ check: "policy" });
});

test("a count by one item of an array also covers rows with other items", async () => {
  const read = ({ value }: { value: typeof TASK }) => value.watchers.every((each) => each === "watcher");
  expect((await tracker(withTaskPolicy({ read })).run("of-watcher", { id: "watcher" })).outcome).toMatchObject({
    detail: expect.stringContaining("the rule depends on watchers"),
  });
});

describe("a policy that only reports", () => {
  const reporting = withTaskPolicy({ mode: "report" });
  const reported = { rule: "task.change", detail: "user:eve may not change task/t (policy task.change)" };
  const exploit = ["set", { ...TASK, points: 1 }, { user: "eve" }] as const;

  test("lets the request pass, and names the rule", async () => {
    expect((await tracker(reporting).run(...exploit)).outcome).toEqual({ pass: true, reported });
    expect((await atWorker(EVE, exploit[0], exploit[1], reporting)).failure).toBeUndefined();
    const read = atReplica(EVE, "show", { id: "t" }, applicationOf(reporting));
    expect(read).toMatchObject({ pass: true, reported: { rule: "task.read" } });
  });

  test.each(["set", "removed"])(
    "fails a past change of the operation %s, once its lookups are read",
    async (operation) => {
      const past = { ...(await kit.execute(...exploit)), operation, isPast: true };
      const tests = applicationOf(reporting);
      expect(runAcceptance(tests, past)).toEqual({
        pass: false,
        check: "policy",
        detail: `${reported.detail}; it changes points`,
      });
      const reads = past.reads.filter(({ object }) => !object.startsWith("member/"));
      expect(runAcceptance(tests, { ...past, reads })).toMatchObject({ check: "missing-evidence" });
    },
  );
});
