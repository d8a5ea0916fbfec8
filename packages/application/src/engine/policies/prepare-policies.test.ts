import { expect, test } from "vitest";
import { counts } from "../../authoring/combinators.ts";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import { withPolicies } from "../../compiler/definition/describe-policies.ts";
import { withoutSecondCheck } from "../../compiler/review/second-checks.ts";
import { withStrength } from "../../compiler/review/strength.ts";
import { problemText } from "../../test-kit/cluster/must-compile.ts";
import { definition, routines, tracker } from "../../test-kit/fixtures/tracker.test-support.ts";
import { prepareAcceptance } from "../acceptance/prepare-acceptance.ts";

const { contract } = tracker();

function problemsOf(lookups: Record<string, string>, more: object = {}): string {
  const objects = { ...definition.objects, task: { ...definition.objects.task, lookups } };
  const compiled = compileContract({ ...definition, objects, ...more });
  return compiled.ok ? "" : problemText(compiled.error);
}

test.each([
  ["nothing/{id}", "does not name an object type"],
  ["$credential/{$user}", "does not name an object type"],
  ["purse/{owner}", "needs linked: true on the object type purse"],
  ["member/{$user}", "must have the key {tenant}/{user}"],
  ["project/{projekt}", "expected $user, a part of the key, a field, or a field of an earlier lookup"],
  ["project/{$new}", "expected $user"],
  ["project/{watchers[]}", "cannot have []"],
  ["project/{watchers}", "must be a string or an integer"],
])("the lookup %s is refused", (template, problem) => {
  expect(problemsOf({ other: template })).toContain(problem);
});

test("an operation that creates an object says where the fields of its lookups come from", () => {
  const { lookups } = definition.objects.task;
  const withEntry = (entry: object) => {
    const copy = {
      ...definition.operations["join-tenant"],
      access: [{ object: "task/{$new}", mode: "create", ...entry }],
    };
    return problemsOf(lookups, { operations: { ...definition.operations, copy } });
  };
  expect(withEntry({})).toContain('the lookups of task use "project": say where its value comes from');
  expect(withEntry({ sets: { project: "{id}" } })).toBe("");
  expect(withEntry({ sets: { project: "{id}", owner: "{id}" } })).toContain('no lookup of task uses a field "owner"');
  expect(withEntry({ sets: { project: "{typo}" } })).toContain("sets.project");
});

test.each([
  [{ $policies: { tasks: {} } }, "the contract has no such object type"],
  [{ $policies: { task: { update: true } } }, '"update" is unknown'],
  [{ $policies: { task: { read: false } } }, "leave it out to deny it"],
  [{ $policies: { task: { mode: "log" } } }, 'mode must be "enforce" or "report"'],
  [{ $across: { sum: true } }, "must be a check"],
  [
    { $across: { sum: counts("task", { in: "projects/{project}", field: "tasks" }) } },
    "names the object type projects",
  ],
])("%j is refused", (wrong, problem) => {
  const prepared = prepareAcceptance(contract, { ...routines, ...wrong });
  expect(prepared.ok ? "" : problemText(prepared.error)).toContain(problem);
});

function uncheckedWith(more: object) {
  const prepared = prepareAcceptance(contract, { ...routines, ...more });
  if (!prepared.ok) throw new Error(problemText(prepared.error));
  const withoutHandler = Object.keys(contract.operations).filter((name) => !["set-handler", "move"].includes(name));
  return withoutSecondCheck({ ...withPolicies(withStrength(prepared.value), prepared.value.policies), withoutHandler });
}

test("what has neither a policy nor a test of its own is listed", () => {
  expect(uncheckedWith({})).toEqual({
    operations: ["add", "tidy"].map((operation) => ({ operation, writes: ["project"], reads: [] })),
    types: ["project"],
  });
  const { operations, types } = uncheckedWith({ $policies: { task: { mode: "report" } } });
  expect(types).toEqual(["member", "project", "task"]);
  expect(operations).toContainEqual({ operation: "show", writes: [], reads: ["task"] });
  expect(operations).toContainEqual({ operation: "set", writes: ["task"], reads: [] });
  const names = operations.map(({ operation }) => operation);
  for (const checked of ["exists", "set-handler", "move"]) expect(names).not.toContain(checked);
});
