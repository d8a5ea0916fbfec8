import { hasWork, indexLayoutOf, planIndexChange, storedTypes } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { Accounts } from "../data-export/accounts.test-support.ts";
import { objectsOf } from "../history/value-pages.ts";
import { StoredSchemas } from "./stored-schemas.ts";

const CENTS = "balance: old.balance * 100";
const text = z.string();
const FIELDS = { balance: z.int(), name: text, kind: z.enum(["giro", "loan"]), pots: z.record(text, z.int()) };

function bank() {
  const accounts = new Accounts(testFolder());
  const version = (added: z.ZodRawShape, ...steps: string[]) =>
    accounts.version({ schema: z.strictObject({ ...FIELDS, ...added }) }, steps);
  const schemas = new StoredSchemas(accounts.bundles, (type) => objectsOf(type, accounts.history));
  const judge = async (...given: Parameters<StoredSchemas["judge"]>): Promise<string> => {
    const { problems, notes } = await schemas.judge(...given);
    return [...problems.map(({ message }) => `refused: ${message}`), ...notes.map(({ message }) => message)].join();
  };
  return { stored: accounts.stored, first: version({}), version, schemas, judge };
}

test.each([
  [CENTS, /^refused.*converts account\/balance,/],
  ["balance: old.note ? old.balance : old.balance * 100", /^refused.*balance/],
  ['balance: old.kind === "loan" ? -old.balance : old.balance', /^refused.*balance/],
  ["pots: Object.fromEntries(Object.entries(old.pots).map(([k, v]) => [k, v * 100]))", /^refused.*pots/],
  ["name: old.name.toLowerCase()", /^refused.*to keep note.*account\/name/],
  ["", /^$/],
])("a rollback past the upgrade {%s}", async (step, expected) => {
  const { first, version, judge } = bank();
  expect(await judge(first, [first, version({ note: text }, `note: "new", ${step}`)])).toMatch(expected);
});

test("a rollback past an upgrade that only normalises is allowed", async () => {
  const { first, version, judge } = bank();
  const second = version({}, "name: old.name.toLowerCase()");
  expect(await judge(first, [first, second])).toMatch(/^The upgrade of version 2 changes account\/name,/);
});

test("no rollback keeps an object in a schema that does not allow what it writes", async () => {
  const { first, version, judge, schemas } = bank();
  const second = version({ note: text, name: text.max(5) }, 'note: ""');
  expect(await judge(first, [first, second])).toMatch(/^refused.*keep the field note in schema 2/);
  expect(await schemas.converted(first, second)).toEqual(["account"]);
});

test("a field in the items of an array prevents a rollback once an object has it", async () => {
  const { stored, version, judge } = bank();
  const cards = (more: z.ZodRawShape) => version({ cards: z.array(z.strictObject({ id: text, ...more })) });
  const [first, second] = [cards({}), cards({ pin: text.optional() })];
  stored.set("account/a", '{"cards":[{"id":"a"}]}');
  expect(await judge(first, [first, second], [second.hash])).toBe("");
  stored.set("account/b", '{"cards":[{"id":"a","pin":"1"}]}');
  expect(await judge(first, [first, second])).toMatch(/^refused.*account\/b with the field cards\/\*\/pin/);
});

test("an upgrade does not drop a field that was rolled back without saying so", async () => {
  const { stored, first, version, judge } = bank();
  const second = version({ note: text.optional() });
  stored.set("account/a", '{"note":"text"}');
  expect(await judge(version({ iban: text }, 'iban: ""'), [second, first])).toMatch(/^refused.*note.*would drop/);
  expect(await judge(version({ iban: text, note: text.optional() }, 'iban: ""'), [second, first])).toBe("");
  expect(await judge(version({ iban: text }, 'iban: ""'), [first, second])).toBe("");
});

test("a schema number cannot be used again while an object is stored in it", async () => {
  const { stored, first, version, judge } = bank();
  const [second, third] = [version({ note: text }, 'note: ""'), version({ iban: text }, 'iban: ""')];
  stored.set("account/a", "{}");
  expect(await judge(third, [second, first])).toBe("");
  expect(await judge(third, [second, first], [second.hash])).toMatch(/^refused/);
  stored.set("account/b", "2:{}");
  expect(await judge(third, [second, first])).toMatch(/^refused: Version 2 has stored account\/b in schema 2/);
});

test.each([
  ["the same schema", { note: text }, ['note: "other"'], /^$/],
  ["the old schema", {}, [], /^$/],
  ["a schema that follows it", { iban: text }, ['note: ""', 'note: undefined, iban: ""'], /^$/],
  ["a schema that skips it", { iban: text }, ['iban: ""', ""], /^refused.*account\/iban, account\/note/],
  ["another meaning", { note: text }, [`note: "", ${CENTS}`], /^refused.*balance/],
])("after a schema was rolled back, a version with %s", async (_, added, steps, expected) => {
  const { stored, first, version, judge } = bank();
  const second = version({ note: text }, 'note: ""');
  stored.set("account/a", "2:{}");
  expect(await judge(version(added, ...steps), [second, first])).toMatch(expected);
});

test("the active version's upgrade may be corrected", async () => {
  const { first, version, judge } = bank();
  const wrong = version({}, "balance: 0");
  expect(await judge(version({}, CENTS), [first, wrong])).toMatch(/^The upgrade of version 2 gives account\/balance/);
});

test("a version that converts values never runs beside its predecessor, but does beside its successor", async () => {
  const { first, version, schemas } = bank();
  const [second, third] = [version({}, CENTS), version({}, CENTS)];
  const converted = await schemas.converted(first, second);
  const change = planIndexChange(storedTypes([first.contract]), second.contract, 1, { converted });
  const next = planIndexChange(storedTypes([change.contract]), third.contract, 2);
  expect([hasWork(change), hasWork(next), await schemas.converted(second, third)]).toEqual([true, false, []]);
  expect(indexLayoutOf(change.contract)).not.toEqual(indexLayoutOf(first.contract));
  expect(indexLayoutOf(change.contract)).toEqual(indexLayoutOf(next.contract));
});

test("an optional field that was rolled back keeps its type while an object has it", async () => {
  const { stored, first: keeping, version, judge, schemas } = bank();
  const [second, other] = [version({ note: text.optional() }), version({ note: z.int().optional() })];
  stored.set("account/a", "{}");
  expect(await judge(other, [second, keeping])).toBe("");
  stored.set("account/b", '{"note":"text"}');
  expect(await judge(keeping, [keeping, second])).toBe("");
  expect(await judge(second, [second, keeping])).toBe("");
  expect(await judge(other, [second, keeping])).toMatch(
    /^refused: Version 2 has stored account\/b with the field note/,
  );
  expect(await schemas.converted(keeping, second)).toEqual([]);
});
