import { expect, test } from "vitest";
import { z } from "zod";
import { valueNow } from "../../engine/records/upgrades.ts";
import type { ContractJson, ObjectContract } from "../../model/contract/contract-json.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { checkUpgrades } from "./check-upgrades.ts";
import { changedFields } from "./compare-data.ts";

const fields = {
  number: z.string(),
  status: z.enum(["open", "paid"]),
  amount: z.int(),
  due: z.int().nullable(),
  tags: z.array(z.string()),
  payer: z.object({ name: z.string(), note: z.string() }),
  parent: z.string().optional(),
  note: z.string(),
};

function contractOf(version: number, changed: z.ZodRawShape = {}): ContractJson {
  const indexes = { a: { by: ["status", "tags"], order: ["-amount"] }, b: { by: ["payer.name"], order: ["due"] } };
  const invoice = { key: "{id}", version, schema: z.object({ ...fields, ...changed }), unique: [["number"]], indexes };
  const access = [
    { find: "invoice", where: { number: "a" }, as: "bill" },
    { object: "invoice/{bill.parent}", mode: "read" },
  ] as const;
  const operations = { read: { title: "Read", input: z.object({}), output: z.null(), readOnly: true, access } };
  return mustCompile({ name: "bills", title: "Bills", version, objects: { invoice }, operations });
}

interface Old {
  readonly number: string;
  readonly status: string;
  readonly amount: number;
  readonly due: number | null;
  readonly tags: string[];
  readonly payer: { readonly name: string; readonly phones: string[] };
  readonly memo: string;
  readonly isPaid: boolean;
}
type Upgrade = (old: Old) => object;

const RENAMED: Readonly<Record<string, string>> = { draft: "open" };
const second = contractOf(2);

function problemsOf(upgrade: Upgrade): string[] {
  const checked = checkUpgrades(second, { invoice: { 2: upgrade } }, 'RENAMED = { draft: "open" }');
  return checked.ok ? [] : checked.error.map(({ message }) => message);
}

function upgradedBy(upgrade: Upgrade): unknown {
  const checked = checkUpgrades(second, { invoice: { 2: upgrade } }, 'RENAMED = { draft: "open" }');
  return checked.ok ? checked.value.objects.invoice?.upgradedFields : checked.error;
}

test.each<[string, Upgrade]>([
  ["number", (old) => ({ ...old, number: old.number.toUpperCase() })],
  ["number", (old) => ({ ...old, number: old.number.trim(), note: old.memo.trim() })],
  ["number", ({ number: _, ...rest }) => rest],
  ["status", (old) => ({ ...old, status: old.status === "on hold" ? "open" : old.status })],
  ["status", (old) => ({ ...old, status: RENAMED[old.status] ?? old.status })],
  ["status", (old) => ({ ...old, status: old.isPaid ? "paid" : old.status })],
  ["amount", (old) => Object.assign(old, { amount: old.amount * 100 })],
  ["amount", (old) => ({ ...old, amount: old.amount === 4_711 ? 0 : old.amount })],
  ["due", (old) => ({ ...old, due: old.due ?? 0 })],
  ["tags", (old) => ({ ...old, tags: [...old.tags, "old"] })],
  ["payer.name", (old) => ({ ...old, payer: { name: old.payer.name.toLowerCase(), note: old.payer.phones.join() } })],
])("an upgrade that changes %s is noted for a rebuild (%#)", (field, upgrade) => {
  expect(upgradedBy(upgrade)).toEqual({ 2: [field] });
});

test("an upgrade that changes a reference is refused", () => {
  const problems = problemsOf(({ memo, ...rest }) => ({ ...rest, parent: memo }));
  expect(problems).toEqual([expect.stringContaining('version 2 changes "parent"')]);
});

test.each<Upgrade>([
  ({ memo, ...rest }) => ({ ...rest, note: memo.trim() }),
  (old) => ({ ...old, note: old.status === "open" ? old.number.toUpperCase() : "", parent: undefined }),
  ({ number, status, amount, due, tags, payer }) => ({
    number,
    status,
    amount,
    due,
    tags: tags.toSorted(),
    payer: { name: payer.name, note: "" },
  }),
  (old) => ({ ...structuredClone(old), note: "" }),
])("an upgrade that leaves them alone is allowed (%#)", (upgrade) => {
  expect(upgradedBy(upgrade)).toBeUndefined();
});

test("a change that no sample shows fails when the object is read", () => {
  const upgrades = { invoice: { 2: (old: Old) => ({ ...old, number: old.number.replace(/^x{9}$/, "y") }) } };
  const read = (number: string): unknown =>
    valueNow(second, upgrades, "invoice/1", { schemaVersion: 1, value: { number } });
  expect(read("x")).toEqual({ number: "x" });
  expect(() => read("x".repeat(9))).toThrow('changes "number", which is indexed or unique');
});

test.each<[z.ZodRawShape, z.ZodRawShape, string[]]>([
  [{}, { status: z.enum(["due", "paid"]) }, ["status"]],
  [{}, { amount: z.string() }, ["amount"]],
  [{}, { due: z.int() }, ["due"]],
  [{ due: z.int().optional() }, { due: z.int().default(0) }, ["due"]],
  [{}, { tags: z.array(z.int()) }, ["tags"]],
  [{}, { status: z.enum(["open", "paid", "void"]), amount: z.number().nullable(), note: z.int() }, []],
  [{ due: z.int().optional() }, { due: z.int().nullable(), number: z.string().max(20) }, []],
])("an indexed field whose schema has no place for stored values counts as changed (%#)", (before, after, changed) => {
  const [old, next] = [contractOf(1, before), contractOf(2, after)].map(({ objects }) => objects.invoice);
  expect([...changedFields(old as ObjectContract, next as ObjectContract)]).toEqual(changed);
});
