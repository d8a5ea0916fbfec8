import { expect, test } from "vitest";
import { z } from "zod";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { compareContracts } from "./compatibility.ts";

const account = z.strictObject({ holder: z.string(), balance: z.int().min(0) });

const first: ContractDefinition = {
  name: "bank",
  title: "Bank",
  version: 1,
  objects: { account: { key: "{customer}", schema: account } },
  operations: {
    deposit: {
      title: "Deposit {amount} for {customer}",
      input: z.strictObject({
        customer: z.int().min(1),
        amount: z.int().min(1).max(1_000),
        note: z.string().optional(),
      }),
      output: z.strictObject({ balance: z.int() }),
      access: [{ object: "account/{customer}", mode: "write", complete: true }],
      route: { method: "POST", path: "/deposits" },
    },
  },
};

function compiled(changes: (contract: ContractDefinition) => Partial<ContractDefinition> = () => ({})): ContractJson {
  return mustCompile({ ...first, version: 2, ...changes(first) });
}

const deposit = first.operations.deposit as NonNullable<ContractDefinition["operations"]["deposit"]>;
const withDeposit = (changes: Partial<typeof deposit>) =>
  compiled(() => ({ operations: { deposit: { ...deposit, ...changes } } }));
const withAccount = (changes: Partial<ContractDefinition["objects"]["account"]>) =>
  compiled(() => ({ objects: { account: { key: "{customer}", schema: account, ...changes } } }));

const before = (() => {
  return mustCompile(first);
})();

const amount = (schema: z.ZodType) =>
  z.strictObject({ customer: z.int().min(1), amount: schema, note: z.string().optional() });

test.each<[string, ContractJson, string, string]>([
  ["another application", compiled(() => ({ name: "shop" })), "contract", "name"],
  ["no larger version", compiled(() => ({ version: 1 })), "contract", "version"],
  [
    "a removed operation",
    compiled(() => ({ operations: { other: { ...deposit, route: { method: "POST", path: "/other" } } } })),
    "operation deposit",
    "",
  ],
  ["a larger minimum", withDeposit({ input: amount(z.int().min(10).max(1_000)) }), "operation deposit", "input"],
  ["a smaller maximum", withDeposit({ input: amount(z.int().min(1).max(10)) }), "operation deposit", "input"],
  ["another type of a field", withDeposit({ input: amount(z.string()) }), "operation deposit", "input"],
  [
    "a field that is required now",
    withDeposit({
      input: z.strictObject({ customer: z.int().min(1), amount: z.int().min(1).max(1_000), note: z.string() }),
    }),
    "operation deposit",
    "input",
  ],
  [
    "a field that is not allowed any more",
    withDeposit({ input: z.strictObject({ customer: z.int().min(1), amount: z.int().min(1).max(1_000) }) }),
    "operation deposit",
    "input",
  ],
  ["a reply without a field", withDeposit({ output: z.strictObject({}) }), "operation deposit", "output"],
  ["fewer roles", withDeposit({ allow: ["teller"] }), "operation deposit", "allow"],
  ["another route", withDeposit({ route: { method: "POST", path: "/paid" } }), "operation deposit", "route"],
  ["another home", withDeposit({ home: "account/{customer}" }), "operation deposit", "home"],
  [
    "a removed object type",
    compiled(() => ({
      objects: { other: { key: "{customer}", schema: account } },
      operations: { deposit: { ...deposit, access: [{ object: "other/{customer}", mode: "write" }] } },
    })),
    "object account",
    "",
  ],
  [
    "a schema changed without a version",
    withAccount({ schema: z.strictObject({ holder: z.string(), balance: z.int(), limit: z.int() }) }),
    "object account",
    "schema",
  ],
])("%s is refused, naming operation or object and field", (_name, after, where, field) => {
  const { problems } = compareContracts(before, after);
  expect(problems.map((problem) => `${problem.where} ${problem.field}`)).toContain(`${where} ${field}`);
});

test("another key or correlation is refused: objects keep their names and their clusters", () => {
  const branches = { key: "{branch}/{customer}", correlation: "branch", schema: account };
  const access = [{ object: "account/{customer}/{customer}", mode: "write" as const }];
  const operations = { deposit: { ...deposit, access } };
  const objects = (changes: object) =>
    compiled(() => ({ objects: { account: { ...branches, ...changes } }, operations }));
  const { problems } = compareContracts(objects({}), { ...objects({ correlation: "customer" }), version: 3 });
  expect(problems.map(({ field }) => field)).toEqual(["correlation"]);
  expect(compareContracts(before, objects({})).problems.map(({ field }) => field)).toContain("key");
});

test("accepts a wider input, an extended reply and a new operation", () => {
  const after = compiled(() => ({
    operations: {
      deposit: {
        ...deposit,
        input: z.strictObject({
          customer: z.int(),
          amount: z.number().min(0),
          note: z.string().optional(),
          currency: z.string().optional(),
        }),
        output: z.strictObject({ balance: z.int(), at: z.int() }),
      },
      close: { ...deposit, route: { method: "POST", path: "/close" } },
    },
  }));
  expect(compareContracts(before, after).problems).toEqual([]);
});

test("only notes the removal of an operation that was not called recently", () => {
  const after = compiled(() => ({ operations: { close: { ...deposit, route: { method: "POST", path: "/close" } } } }));
  const { problems, notes } = compareContracts(before, after, { isInUse: () => false });
  expect(problems).toEqual([]);
  expect(notes).toMatchObject([{ where: "operation deposit" }]);
});

test("an added field can be rolled back, with a note on what is lost; a changed field cannot", () => {
  const added = withAccount({ version: 2, schema: account.extend({ limit: z.int() }) });
  expect(compareContracts(before, added)).toMatchObject({
    problems: [],
    rollback: { isPossible: true, sentence: expect.stringContaining("account/limit") },
  });
  const changed = withAccount({ version: 2, schema: z.strictObject({ holder: z.string(), balance: z.string() }) });
  expect(compareContracts(before, changed)).toMatchObject({ problems: [], rollback: { isPossible: false } });
});

test.each<[z.ZodType, z.ZodType, string]>([
  [z.object({ fee: z.int() }), z.object({}), "fee: was removed"],
  [z.strictObject({ fee: z.int() }), z.strictObject({}), "fee: was removed"],
  [z.object({ fee: z.int() }), z.object({ fee: z.int().optional() }), "fee: is now optional"],
  [z.enum(["open"]), z.enum(["open", "paid"]), 'can now be "paid"'],
  [z.string().max(5), z.string().max(9), "maxLength 5 became 9"],
  [z.string().max(5), z.string(), "maxLength 5 was removed"],
  [z.boolean(), z.string(), "boolean became string"],
])("a changed reply is described from the old version to the new one (%#)", (older, newer, message) => {
  const { problems } = compareContracts(
    { ...withDeposit({ output: older }), version: 1 },
    withDeposit({ output: newer }),
  );
  expect(problems).toMatchObject([{ where: "operation deposit", field: "output", message }]);
});

test.each<[string | undefined, ContractJson]>([
  ["input:deposit", withDeposit({ input: amount(z.int().min(10).max(1_000)) })],
  ["output:deposit", withDeposit({ output: z.strictObject({}) })],
  ["allow:deposit", withDeposit({ allow: ["teller"] })],
  ["route:deposit", withDeposit({ route: { method: "POST", path: "/paid" } })],
  ["operation:deposit", { ...compiled(), operations: {} }],
  [undefined, withDeposit({ home: "account/{customer}" })],
  [undefined, withAccount({ schema: account.extend({ balance: z.int() }) })],
])("what only breaks clients can be accepted, and what endangers data cannot: %s", (accept, after) => {
  const { problems } = compareContracts(before, after);
  expect(problems.map((problem) => ("accept" in problem ? problem.accept : undefined))).toEqual([accept]);
});

test("a built-in operation that changed with the release does not stop a deployment", () => {
  const withBuiltIn = (contract: ContractJson, source: ContractJson): ContractJson => ({
    ...contract,
    operations: {
      ...contract.operations,
      "$outbox-read": { ...source.operations.deposit, name: "$outbox-read" } as never,
    },
  });
  const changed = withDeposit({ output: z.string() });
  expect(compareContracts(before, changed).problems).not.toEqual([]);
  expect(compareContracts(withBuiltIn(before, before), withBuiltIn(compiled(), changed)).problems).toEqual([]);
});
