import { expect, expectTypeOf, test } from "vitest";
import { z } from "zod";
import { must } from "../../authoring/combinators.ts";
import { ObjectExists } from "../../authoring/conflict-errors.ts";
import { defineAcceptance } from "../../authoring/define-acceptance.ts";
import { defineContract } from "../../authoring/define-contract.ts";
import { defineExecution, type Handler } from "../../authoring/define-execution.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

const refusal = (status: number) => ({ status, title: "Refused", detail: "Refused." });
const input = z.object({ id: z.string() });
const item = z.object({ stock: z.int(), unit: z.string().default("piece") });
const theItem = { object: "item/{id}", mode: "write", as: "item", orRefuse: "missing" } as const;
const me = { object: "user/{$user}", mode: "read", as: "me", orRefuse: "no-account" } as const;

const contract = defineContract({
  name: "store",
  title: "Store",
  version: 1,
  derived: true,
  users: {},
  refusals: { "no-account": refusal(401), forbidden: refusal(403), missing: refusal(404) },
  guards: { staff: { access: [me], refusal: "forbidden" } },
  effects: { sold: { kind: "webhook", payload: z.object({ by: z.string(), count: z.int().default(1) }) } },
  objects: { user: { key: "{id}", schema: z.object({ role: z.string() }) }, item: { key: "{id}", schema: item } },
  operations: {
    add: { title: "Add", guard: "staff", input, output: z.null(), access: [{ object: "item/{id}", mode: "create" }] },
    sell: {
      title: "Sell",
      guard: "staff",
      input,
      output: item,
      access: [theItem, { object: "item/{id}", mode: "delete" }],
      effects: { sold: { max: 1 } },
      refusals: { "sold-out": refusal(409) },
    },
    count: { title: "Count", guard: "staff", derived: false, input, output: z.int(), access: [theItem] },
  },
  genesis: [
    { object: "user/ada", value: { role: "staff" } },
    { object: "user/bob", value: { role: "customer" } },
    { object: "item/pen", value: { stock: 2 } },
  ],
});
type Store = typeof contract;

const acceptance = defineAcceptance<Store>({
  $guards: { staff: ({ data }) => data.me.role === "staff" },
  add: { change: ({ input }) => ({ [`item/${input.id}`]: { stock: 0 } }) },
  sell: {
    refusals: { "sold-out": ({ data }) => data.item.stock === 0 },
    change({ data, nameOf, user }) {
      expectTypeOf(user).toEqualTypeOf<string>();
      data.item.stock -= 1;
      return { [nameOf(data.item)]: data.item, effects: [{ name: "sold", payload: { by: user } }] };
    },
    reply: ({ after, input }) => after.getOrThrow(`item/${input.id}`),
  },
  count: { accept: must("counted", ({ reply, data }) => reply.body === data.item.stock) },
});
const execution = defineExecution<Store>({ count: (_transaction, _input, { data }) => data.item.stock });

const [pen, ada] = [{ id: "pen" }, { user: "ada" }];
const store = (sell: object = {}, handlers: object = {}) =>
  new TestKit({
    contract,
    execution: { ...execution, ...handlers },
    acceptance: { ...acceptance, sell: { ...acceptance.sell, ...sell } },
  });

test("a change writes and emits without a handler, with the schemas' defaults", async () => {
  const kit = store();
  expect(await kit.run("sell", pen, ada)).toMatchObject({
    outcome: { pass: true },
    reply: { body: { stock: 1 } },
    effects: [{ name: "sold", payload: { by: "ada", count: 1 } }],
  });
  expect((await kit.run("add", { id: "ink" }, ada)).reply).toEqual({ status: 200, body: null });
  expect(kit.value("item/ink")).toEqual({ stock: 0, unit: "piece" });
  await expect(kit.run("add", { id: "ink" }, ada)).rejects.toThrow(ObjectExists);
});

test.each([
  [null, 1],
  [{ stock: 2, unit: "piece" }, 0],
])("the value %j makes %i writes", async (value, writes) => {
  const kit = store({ change: () => ({ "item/pen": value }), reply: () => ({ stock: 0 }) });
  const { outcome, record } = await kit.run("sell", pen, ada);
  expect([outcome.pass, record.writes.length, kit.value("item/pen")]).toEqual([true, writes, value]);
});

test.each([
  [1, "ada", { pass: true }],
  [0, "ada", { check: "results-in" }],
  [undefined, "ada", { check: "results-in" }],
  [1, "bob", { check: "emits" }],
  [1, undefined, { check: "emits" }],
])("a handler that stores %s and reports %s is judged by the change: %j", async (stock, by, outcome) => {
  const sell: Handler<Store, "sell"> = (transaction) => {
    if (stock !== undefined) transaction.set("item/pen", { stock, unit: "piece" });
    if (by !== undefined) transaction.emit("sold", { by });
  };
  expect((await store({}, { sell }).run("sell", pen, ada)).outcome).toMatchObject(outcome);
});

test("accept is a second check of a change", async () => {
  const kit = store({ accept: must("never", () => false) });
  expect((await kit.run("sell", pen, ada)).outcome).toMatchObject({ check: "never" });
});

test.each([
  ["cannot be async", async () => ({})],
  ["must return new values", () => undefined],
  ["writes item/ink, which its access list does not name", () => ({ "item/ink": null })],
  ["may not replace user/ada", () => ({ "user/ada": { role: "owner" } })],
  ["item/pen must be a JSON value", () => ({ "item/pen": undefined })],
  ["item/pen must be a JSON value, but is NaN", () => ({ "item/pen": Number.NaN })],
  ["its effects as a list", () => ({ effects: { name: "sold" } })],
  ['does not declare the effect "other"', () => ({ effects: [{ name: "other", payload: {} }] })],
])("a wrong change is reported: %s", async (message, change) => {
  await expect(store({ change }).run("sell", pen, ada)).rejects.toThrow(message);
});

test.each(["sell", "count"])("%s tests its guard before its lookup, and a server can skip neither", async (name) => {
  const kit = store();
  const cases = [
    ["eve", "ink", 401],
    ["bob", "ink", 403],
    ["bob", "pen", 403],
    ["ada", "ink", 404],
  ] as const;
  const served = await kit.execute(name, pen, ada);
  expect([served.reply.status, kit.judge(served)]).toEqual([200, { pass: true }]);
  for (const [user, id, status] of cases) {
    const { reply, outcome, record } = await kit.run(name, { id }, { user });
    expect([reply.status, outcome]).toEqual([status, { pass: true }]);
    expect(kit.judge({ ...record, reply: served.reply })).toMatchObject({ check: "refusal-missed" });
    const reads = served.reads.filter(({ object }) => !/^\$(index|count)/.test(object));
    expect(kit.judge({ ...served, reads, writes: [], reply })).toMatchObject({ check: "refusal-unproved" });
  }
  expect((await kit.run(name, pen)).outcome).toMatchObject({ check: "allow" });
});

test("a guard admits only on true", async () => {
  const kit = new TestKit({ contract, acceptance: { ...acceptance, $guards: { staff: async () => false } } });
  expect((await kit.run("sell", pen, ada)).reply.status).toBe(403);
});

test.each([
  ['"staf" is not declared: did you mean "staff"?', { guard: "staf" }, {}],
  ['"mising" is not declared', { access: [{ ...theItem, orRefuse: "mising" }] }, {}],
  ["orRefuse needs a name", { access: [{ ...theItem, as: undefined }] }, {}],
  ["names a list", { access: [{ ...theItem, object: "item/{ids[]}" }] }, {}],
  ["when or unless", { access: [{ ...theItem, when: "{id}" }] }, {}],
  ["mode cannot be create", { access: [{ ...theItem, mode: "create" }] }, {}],
  ["a change function needs derived: true", { derived: false }, {}],
  ["change: the operation is read-only", { readOnly: true, access: [] }, {}],
  ['guard "staff" has no predicate', {}, { $guards: {} }],
  ['"missing" has a predicate, but', {}, { add: { ...acceptance.add, refusals: { missing: () => true } } }],
])("an application is refused: %s", (message, add: object, routines) => {
  const operations = { ...contract.operations, add: { ...contract.operations.add, ...add } };
  const files = { contract: { ...contract, operations }, acceptance: { ...acceptance, ...routines } };
  expect(() => new TestKit(files)).toThrow(message);
});
