import { expect, test } from "vitest";
import { z } from "zod";
import { conserves, must } from "../../authoring/combinators.ts";
import type { ContractDefinition, ObjectDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import { secret } from "../../authoring/secret.ts";
import { prepareAcceptance } from "../../engine/acceptance/prepare-acceptance.ts";
import { withPredicates } from "../../engine/constraints/predicates.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { compileContract } from "../definition/compile-contract.ts";
import { withPolicies } from "../definition/describe-policies.ts";
import { withStrength } from "../review/strength.ts";
import { compareContracts } from "./compatibility.ts";
import { lostProtections, openings, openingsOfAbandoned } from "./protections.ts";

const fields = {
  room: z.string().max(20),
  start: z.int(),
  end: z.int(),
  code: z.string(),
  phone: z.string(),
  status: z.enum(["booked", "paid", "cancelled"]),
};
const next = { booked: ["paid", "cancelled"] };
const range = { by: ["room"], range: ["start", "end"] } as const;
const booking: ObjectDefinition = {
  key: "{id}",
  schema: z.strictObject(fields),
  immutable: ["room"],
  transitions: { status: { initial: ["booked"], next } },
  noOverlap: { once: range },
  unique: [["code"]],
  confidential: [{ field: "code", visibleTo: "naming-operations" }],
  sensitive: ["phone"],
};
const refusal = { status: 403, title: "No", detail: "No." };
const own = { object: "booking/{id}", mode: "write", as: "booking" } as const;
const input = { id: z.string(), pin: secret(z.string()), phone: z.string().max(20) };
const cancel: OperationDefinition = {
  title: "Cancel",
  allow: ["user"],
  guard: "staff",
  input: z.object(input),
  output: z.object({}),
  access: [{ ...own, orRefuse: "missing" }],
  sensitive: ["phone"],
  refusals: { late: refusal },
};
const verify = { scheme: "stripe", secret: "payments" } as const;
const route = { method: "POST", path: "/paid" } as const;
const paid = { title: "Paid", input: z.object({}), output: z.object({}), access: [], route: { ...route, verify } };
const accept = must("holds", () => true);
const short = ({ end }: { end: number }) => end < 10;
const isUser = ({ caller }: { caller: string }) => caller === "user";
const policy = { read: true, change: isUser };

interface Changes {
  readonly contract?: Partial<ContractDefinition>;
  readonly booking?: Partial<Record<keyof ObjectDefinition, unknown>>;
  readonly cancel?: Partial<Record<keyof OperationDefinition, unknown>>;
  readonly paid?: Partial<OperationDefinition>;
  readonly tests?: object;
}

function bundled(changes: Changes = {}): ContractJson {
  const compiled = compileContract({
    name: "rooms",
    title: "Rooms",
    version: 1,
    users: {},
    refusals: { missing: refusal, forbidden: refusal },
    guards: { staff: { access: [], refusal: "forbidden" } },
    objects: { booking: { ...booking, ...changes.booking }, note: { key: "{id}", schema: z.string() } },
    operations: { cancel: { ...cancel, ...changes.cancel }, paid: { ...paid, ...changes.paid } },
    ...changes.contract,
  } as ContractDefinition);
  if (!compiled.ok) return expect.fail(JSON.stringify(compiled.error));
  const prepared = prepareAcceptance(compiled.value, {
    cancel: { accept, refusals: { late: () => true } },
    paid: { accept },
    $guards: { staff: ({ user }: { user: string }) => user === "ada" },
    $invariants: { booking: { short } },
    $policies: { booking: policy },
    $across: { hours: conserves("booking", ({ end }: { end: number }) => end) },
    ...changes.tests,
  });
  if (!prepared.ok) return expect.fail(JSON.stringify(prepared.error));
  const { predicates, policies } = prepared.value;
  return withPolicies(withPredicates(withStrength(prepared.value), predicates), policies);
}

const strict = bundled();
const messagesOf = (from: ContractJson, to: ContractJson) => lostProtections(from, to).map(({ message }) => message);

test.each<[string, Changes]>([
  ['the invariant "short" is no longer checked', { tests: { $invariants: {} } }],
  ['the invariant "hours" is no longer checked', { tests: { $across: {} } }],
  ["its policy no longer denies every delete", { tests: { $policies: { booking: { ...policy, delete: isUser } } } }],
  ['"room" is no longer immutable', { booking: { immutable: [] } }],
  ['the transitions of "status" are no longer checked', { booking: { transitions: {} } }],
  ['"status" may also begin with any value', { booking: { transitions: { status: { next } } } }],
  [
    '"status" may also change from cancelled to paid',
    { booking: { transitions: { status: { initial: ["booked"], next: { ...next, cancelled: ["paid"] } } } } },
  ],
  ['the invariant "once" is no longer checked', { booking: { noOverlap: {} } }],
  ['the unique constraint "code" is no longer checked', { booking: { unique: [] } }],
  ['"room" accepts more values', { booking: { schema: z.strictObject({ ...fields, room: z.string().max(30) }) } }],
  ['"code" is no longer confidential', { booking: { confidential: [] } }],
  ['"phone" is no longer sensitive', { booking: { sensitive: [] } }],
  ['"phone" is no longer sensitive', { cancel: { sensitive: [] } }],
  ['"support" may also call it', { cancel: { allow: ["user", "support"] } }],
  ['it no longer refuses with "late"', { cancel: { refusals: {} }, tests: { cancel: { accept } } }],
  ['orRefuse no longer requires "booking"', { cancel: { access: [own] } }],
  [
    "it may also write note objects",
    { cancel: { access: [...cancel.access, { object: "note/{id}", mode: "write" }] } },
  ],
  ['"phone" accepts more values', { cancel: { input: z.object({ ...input, phone: z.string() }) } }],
  [
    "a signature is accepted for 600 seconds instead of 300",
    { paid: { route: { ...route, verify: { ...verify, toleranceSeconds: 600 } } } },
  ],
  ["new tokens last 90000 seconds instead of 86400", { contract: { users: { tokenLifetimeSeconds: 90_000 } } }],
  ["pages of every origin are no longer refused", { contract: { cors: { origins: ["*"] } } }],
])("a weaker version is named, and a stronger one is not: %s", (message, changes) => {
  const weaker = bundled(changes);
  expect(messagesOf(strict, weaker)).toEqual([message]);
  expect(compareContracts(strict, weaker).notes).toContainEqual(expect.objectContaining({ message }));
  expect(messagesOf(weaker, strict)).toEqual([]);
});

test.each<[string, Changes]>([
  ['invariant "short"', { tests: { $invariants: { booking: { short: ({ end }: { end: number }) => end < 20 } } } }],
  ['invariant "once"', { booking: { noOverlap: { once: { ...range, where: { status: "paid" } } } } }],
  [
    'unique constraint "code"',
    { booking: { unique: [{ name: "code", fields: ["code"], where: { status: "paid" } }] } },
  ],
  ['invariant "hours"', { tests: { $across: { hours: conserves("booking", () => 0) } } }],
  ['policy rule "change"', { tests: { $policies: { booking: { ...policy, change: short } } } }],
  ['guard "staff"', { tests: { $guards: { staff: () => true } } }],
])("another definition of the %s is named in both directions", (rule, changes) => {
  const named = [`the ${rule} has another definition, which may allow more`];
  expect([messagesOf(strict, bundled(changes)), messagesOf(bundled(changes), strict)]).toEqual([named, named]);
});

test("a version that no longer keeps a type's history is named", () => {
  const keeping = bundled({ booking: { keepHistory: true } });
  expect(messagesOf(keeping, strict)).toEqual(["deleted objects no longer keep their history"]);
  expect(messagesOf(strict, keeping)).toEqual([]);
});

const withPolicy = (booking: unknown): Changes => ({ tests: { $policies: { booking } } });

test.each<[string, string, Changes]>([
  ["policy:booking", "its policy is no longer checked", { tests: { $policies: {} } }],
  ["policy:booking", "its policy only reports violations", withPolicy({ ...policy, mode: "report" })],
  ["policy:booking", "its policy lets everybody change", withPolicy({ ...policy, change: true })],
  ["policy:booking", "its policy lets everybody change", withPolicy({ ...policy, change: () => true })],
  ["guard:cancel", 'the guard "staff" is no longer checked', { cancel: { guard: undefined } }],
  ["allow:cancel", '"anonymous" may also call it', { cancel: { allow: ["user", "anonymous"] } }],
  ["route:paid", "the signatures of webhooks are no longer verified", { paid: { route } }],
  [
    "input:cancel",
    '"pin" is no longer a secret(), so it may be stored in clear text',
    { cancel: { input: z.object({ ...input, pin: z.string() }) } },
  ],
  ["policy:booking", "its policy lets everybody create, change, delete", withPolicy("open")],
])("an opening needs the consent %s, and closing it needs none: %s", (accept, message, changes) => {
  const weaker = bundled(changes);
  expect(openings(strict, weaker)).toMatchObject([{ accept, message }]);
  expect(compareContracts(strict, weaker).problems).toContainEqual(expect.objectContaining({ accept, message }));
  expect(openings(weaker, strict)).toEqual([]);
});

test("a type that a rollback abandoned cannot come back open without consent", () => {
  const [without, open] = [{ ...strict, objects: {} }, bundled(withPolicy("open"))];
  expect(openingsOfAbandoned([strict, without], open)).toMatchObject([{ accept: "policy:booking" }]);
  expect(openingsOfAbandoned([strict, without], strict)).toEqual([]);
  expect(openingsOfAbandoned([strict, open], open)).toEqual([]);
});

test("a test with fewer checks is named", () => {
  const weaker = bundled({ tests: { paid: { accept: () => undefined } } });
  expect(lostProtections(strict, weaker)).toEqual(
    expect.arrayContaining([
      { where: "operation paid", field: "acceptance", message: 'its "must" checks go from 1 to 0' },
    ]),
  );
});

test("new names, fields and enum values, and removed operations lose nothing", () => {
  const status = z.enum([...fields.status.options, "expired"]);
  const other = bundled({
    booking: {
      schema: z.strictObject({ ...fields, status, memo: z.string().optional() }),
      noOverlap: { "no-double-booking": range },
      unique: [{ name: "one-code", fields: ["code"] }],
    },
    tests: { $invariants: { booking: { brief: short } } },
  });
  expect(messagesOf(strict, other)).toEqual([]);
  expect(messagesOf(strict, { ...strict, operations: {} })).toEqual([]);
});
