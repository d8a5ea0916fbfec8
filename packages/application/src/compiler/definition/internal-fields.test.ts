import { expect, test } from "vitest";
import { z } from "zod";
import type { AccessDefinition, ContractDefinition } from "../../authoring/define-contract.ts";
import { prepareAcceptance } from "../../engine/acceptance/prepare-acceptance.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { requiredEdits } from "../review/required-edits.ts";
import { openings } from "../versions/protections.ts";
import { compileContract } from "./compile-contract.ts";
import { withPolicies } from "./describe-policies.ts";

const place = { city: z.string(), street: z.string() };
const fields = { id: z.string(), name: z.string(), likes: z.int(), phone: z.string(), home: z.strictObject(place) };
const ANN = { id: "ann", name: "Ann", likes: 1, phone: "555", home: { city: "Oslo", street: "Storgata" } };
const SHOWN = { name: "Ann", likes: 1, home: { city: "Oslo" } };
const internal = ["name", "likes", "home.city"];
const byId = { object: "user/{id}", mode: "read", as: "found", internal } as const;
const $policies = {
  user: { read: ({ value, user }: { value: { id: string }; user: string }) => value.id === user, change: true },
};

function definition(access: readonly AccessDefinition[], more: object = {}, schema: object = fields) {
  const input = z.object({ id: z.string(), cursor: z.string().optional() });
  return {
    name: "people",
    title: "People",
    version: 1,
    derived: true,
    users: {},
    objects: {
      user: {
        key: "{id}",
        schema: z.strictObject(schema as typeof fields),
        sensitive: ["phone"],
        unique: [["id"]],
        indexes: { all: { order: ["phone"], sum: ["likes"] }, byName: { by: ["name"] } },
      },
    },
    operations: { use: { title: "Use", allow: ["anonymous"], input, output: z.unknown(), access, ...more } },
  } as ContractDefinition;
}

type View = {
  data: { found: typeof ANN };
  before: { get(object: string): unknown };
  after: { get(object: string): unknown };
};

async function run(contract: ContractDefinition, use: object, handler?: unknown, user?: string) {
  const kit = new TestKit({ contract, acceptance: { $policies, use }, execution: handler ? { use: handler } : {} });
  kit.put("user/ann", ANN);
  const { outcome, reply } = await kit.run("use", { id: "ann" }, user === undefined ? {} : { user });
  expect(outcome).toEqual({ pass: true });
  return { body: reply.body, stored: kit.value("user/ann") };
}

test.each<[string, AccessDefinition, (view: View) => unknown, unknown]>([
  ["data", byId, ({ data }) => data.found, SHOWN],
  ["before", byId, ({ before }) => before.get("user/ann"), SHOWN],
  ["after", byId, ({ after }) => after.get("user/ann"), SHOWN],
  ["a lookup", { find: "user", where: { id: "{id}" }, as: "found", internal }, ({ data }) => data.found, SHOWN],
  ["a query", { query: "user", as: "found", internal }, ({ data }) => data.found, [SHOWN]],
  ["an empty list", { ...byId, internal: [] }, ({ data }) => data.found, {}],
])("a reply gets only the named fields through %s", async (_, entry, reply, expected) => {
  expect((await run(definition([entry], { readOnly: true }), { reply })).body).toEqual(expected);
});

test("an object that a checked entry names too is seen whole", async () => {
  const contract = definition([byId, { object: "user/{$user}", mode: "read" }], { readOnly: true });
  const use = { reply: ({ data }: View) => data.found };
  expect((await run(contract, use, undefined, "ann")).body).toEqual(ANN);
  expect((await run(contract, use, undefined, "bob")).body).toEqual(SHOWN);
});

const liked = (found: object) => ({
  ...found,
  name: JSON.stringify(Object.keys(found).sort()),
  home: { city: "Rome" },
});
const WRITTEN = { ...ANN, name: '["home","likes","name"]', home: { city: "Rome", street: "Storgata" } };
const writing = definition([{ ...byId, mode: "write" }]);
const change = ({ data }: View) => ({ "user/ann": liked(data.found) });

test("a change sees only the named fields, and keeps the others", async () => {
  const { body, stored } = await run(writing, { change, reply: ({ after }: View) => after.get("user/ann") });
  expect(stored).toEqual(WRITTEN);
  expect(body).toEqual({ name: WRITTEN.name, likes: 1, home: { city: "Rome" } });
});

test("so does a handler", async () => {
  type Transaction = { get(object: string): Promise<object>; set(object: string, value: object): void };
  const fromData = (transaction: Transaction, _: unknown, { data }: View) =>
    transaction.set("user/ann", liked(data.found));
  const fromGet = async (transaction: Transaction) =>
    transaction.set("user/ann", liked(await transaction.get("user/ann")));
  for (const handler of [fromData, fromGet])
    expect((await run(writing, { change, reply: () => null }, handler)).stored).toEqual(WRITTEN);
});

test.each<[AccessDefinition, string]>([
  [{ ...byId, internal: ["nmae"] }, 'user has no field "nmae" outside arrays and records: did you mean "name"?'],
  [{ query: "user", after: "{cursor}", internal }, 'must also name "phone"'],
  [{ query: "user", sum: ["likes"], internal: [] }, 'must also name "likes"'],
  [{ distinct: "user", field: "name", internal: [] }, 'must also name "name"'],
])("bundling refuses an entry that reveals what it does not name (%#)", (entry, message) => {
  expect(compileContract(definition([entry]))).toMatchObject({
    error: [{ message: expect.stringContaining(message) }],
  });
});

function bundled(written: ContractDefinition, policies: object = $policies): ContractJson {
  const compiled = compileContract(written);
  if (!compiled.ok) return expect.fail(JSON.stringify(compiled.error));
  const prepared = prepareAcceptance(compiled.value, {
    $policies: policies,
    use: { change: () => ({}), reply: () => null },
  });
  if (!prepared.ok) return expect.fail(JSON.stringify(prepared.error));
  return { ...withPolicies(compiled.value, prepared.value.policies), acceptanceCode: { asynchronous: [] } };
}

test("internal: true needs an edit where it bypasses a rule, and the message lists the fields", () => {
  const unnamed = definition([{ ...byId, internal: true }]);
  const edit = 'internal: ["id", "name", "likes", "home"] (without "phone"';
  expect(requiredEdits(bundled(unnamed))).toMatchObject([
    { field: "internal", message: expect.stringContaining(edit) },
  ]);
  expect(requiredEdits(bundled(unnamed, { user: "open" }))).toEqual([]);
  expect(requiredEdits(bundled(definition([byId])))).toEqual([]);
});

test("a version that exposes more needs consent, also if a named object only gains a field", () => {
  const named = (list: string[] | true, schema?: object) =>
    bundled(definition([{ ...byId, internal: list }], {}, schema));
  const withFloor = { ...fields, home: z.strictObject({ ...place, floor: z.int().optional() }) };
  const exposing = (path: string) => [
    { accept: "internal:user", message: `no policy checks who reads "${path}" through use` },
  ];
  expect(openings(named(["name"]), named(["name", "phone"]))).toMatchObject(exposing("phone"));
  expect(openings(named(["home"]), named(["home"], withFloor))).toMatchObject(exposing("home.floor"));
  expect(openings(named(["home.city"]), named(["home.city"], withFloor))).toEqual([]);
  expect(openings(bundled(definition([{ ...byId, internal: false }])), named([]))).toMatchObject([
    { message: "no policy checks who reads user/{id} through use" },
  ]);
  expect(openings(named(true), named(["name"]))).toEqual([]);
});
