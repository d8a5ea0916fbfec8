import { expect, test } from "vitest";
import { z } from "zod";
import type { AccessDefinition, ContractDefinition } from "../../authoring/define-contract.ts";
import { policiesIn } from "../../engine/policies/prepare-policies.ts";
import { compileContract } from "../definition/compile-contract.ts";
import { withPolicies } from "../definition/describe-policies.ts";
import { requiredEdits } from "./required-edits.ts";

const base = { title: "Use", input: z.object({ id: z.string() }), output: z.null(), access: [] };
const byId = { object: "payslip/{id}", mode: "read", as: "slip" } as const;
const note = { object: "note/{id}", mode: "read", as: "note" } as const;

function missingIn(operations: object, more: object = {}, $policies: object = {}): string[] {
  const compiled = compileContract({
    name: "payroll",
    title: "Payroll",
    version: 1,
    derived: true,
    users: {},
    objects: {
      payslip: {
        key: "{id}",
        schema: z.strictObject({ owner: z.string(), number: z.string() }),
        unique: [["number"]],
        indexes: { byOwner: { by: ["owner"] } },
      },
      note: { key: "{id}", schema: z.strictObject({ about: z.string() }), linked: true },
    },
    operations,
    ...more,
  } as ContractDefinition);
  if (!compiled.ok) return expect.fail(JSON.stringify(compiled.error));
  const contract = withPolicies(compiled.value, policiesIn({ $policies: { note: "open", ...$policies } }));
  return requiredEdits({ ...contract, strength: { use: { combinators: {}, refusals: 0 } } })
    .filter(({ where }) => !where.startsWith("effect "))
    .map(({ where, message }) => `${where}: ${message}`);
}

const MISSING = [expect.stringMatching(/^object payslip: end users reach it .*\$policies: \{ payslip: "open" \}/)];

test.each<[string, AccessDefinition[]]>([
  ["its name", [byId]],
  ["a write", [{ ...byId, mode: "create" }]],
  ["an internal entry", [{ ...byId, internal: [] }]],
  ["a lookup", [{ find: "payslip", where: { number: "{id}" } }]],
  ["a count", [{ query: "payslip", where: { owner: "{id}" }, limit: 0, count: true }]],
  ["distinct", [{ distinct: "payslip", field: "owner" }]],
  ["a reference", [note, { object: "payslip/{note.about}", mode: "read" }]],
])("a type that end users reach through %s needs a policy", (_, access) => {
  for (const role of ["user", "anonymous"]) {
    const operations = { use: { ...base, allow: [role], access } };
    expect(missingIn(operations)).toEqual(MISSING);
    expect(missingIn(operations, {}, { payslip: "open" })).toEqual([]);
  }
});

test("so does one that they reach through a guard", () => {
  const refusals = { no: { status: 403, title: "No", detail: "No." } };
  const guards = { paid: { access: [byId], refusal: "no" } };
  expect(missingIn({ use: { ...base, guard: "paid" } }, { refusals, guards })).toEqual(MISSING);
});

test("or through a chain of scheduled operations", () => {
  const effects = { first: { kind: "operation", operation: "a" }, second: { kind: "operation", operation: "b" } };
  const chain = (allow: string[]) => ({
    use: { ...base, allow, effects: { first: { max: 1 } } },
    a: { ...base, allow: ["scheduler"], effects: { second: { max: 1 } } },
    b: { ...base, allow: ["scheduler"], access: [byId] },
  });
  expect(missingIn(chain(["user"]), { effects })).toEqual(MISSING);
  expect(missingIn(chain(["support"]), { effects })).toEqual([]);
});

test("a type that only clients with a key reach needs none", () => {
  expect(missingIn({ use: { ...base, access: [byId] } })).toEqual([]);
  expect(missingIn({ use: { ...base, allow: ["user"], access: [byId] } }, { users: undefined })).toEqual([]);
});

test("an operation by which end users disable an account needs more than a lookup that refuses", () => {
  const refusals = { no: { status: 404, title: "No", detail: "No." } };
  const more = { refusals, guards: { staff: { access: [], refusal: "no" } } };
  const account = { action: "disable", user: "{id}" };
  const use = { ...base, output: z.object({}), allow: ["user"], access: [{ ...note, orRefuse: "no" }], account };
  expect(missingIn({ use }, more)).toEqual([
    expect.stringContaining("disable any account. In contract.ts, add a guard"),
  ]);
  expect(missingIn({ use: { ...use, guard: "staff" } }, more)).toEqual([]);
  expect(missingIn({ use: { ...use, allow: ["support"] } }, more)).toEqual([]);
});
