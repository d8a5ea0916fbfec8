import { expect, test } from "vitest";
import { z } from "zod";
import { defineUpgrades } from "../../authoring/define-upgrades.ts";
import { mustCompile } from "../../test-kit/cluster/must-compile.ts";
import { upgradeProblems, valueNow } from "./upgrades.ts";

const schema = z.strictObject({ name: z.string(), limit: z.int(), currency: z.string() });

function contract(version: number, shape: z.ZodType = schema) {
  return mustCompile({
    name: "bank",
    title: "Bank",
    version,
    objects: { account: { key: "{customer}", version, schema: shape } },
    operations: {
      read: {
        title: "Read",
        input: z.strictObject({ customer: z.int() }),
        output: z.strictObject({}),
        readOnly: true,
        access: [{ object: "account/{customer}", mode: "read" }],
      },
    },
  });
}

const upgrades = defineUpgrades({
  account: {
    2: (account: object) => ({ ...account, limit: 0 }),
    3: (account: object) => ({ ...account, currency: "EUR" }),
  },
});

test("upgrades an old object through every intermediate version without changing the stored value", () => {
  const stored = { schemaVersion: 1, value: { name: "a" } };
  expect(valueNow(contract(3), upgrades, "account/1", stored)).toEqual({ name: "a", limit: 0, currency: "EUR" });
  expect(stored.value).toEqual({ name: "a" });
});

test("leaves current, absent and unknown objects unchanged", () => {
  const value = { name: "a", limit: 1, currency: "EUR" };
  expect(valueNow(contract(3), undefined, "account/1", { schemaVersion: 3, value })).toBe(value);
  expect(valueNow(contract(3), undefined, "account/1", { schemaVersion: 1, value: null })).toBeNull();
  expect(valueNow(contract(3), undefined, "other/1", { schemaVersion: 1, value })).toBe(value);
});

test("an older version reads a newer object without the fields that it does not know", () => {
  const older = contract(1, z.strictObject({ name: z.string() }));
  const stored = { schemaVersion: 3, value: { name: "a", limit: 1, currency: "EUR" } };
  expect(valueNow(older, undefined, "account/1", stored)).toEqual({ name: "a" });
});

test("reports a missing step at bundling, by object and version, and never skips it", () => {
  const incomplete = { account: { 3: (account: object) => account } };
  expect(upgradeProblems(contract(3), incomplete, "acceptance.ts")).toEqual([
    { where: "object account", field: "upgrades", message: "acceptance.ts has no upgrade to version 2" },
  ]);
  expect(upgradeProblems(contract(3), upgrades, "acceptance.ts")).toEqual([]);
  expect(() => valueNow(contract(3), incomplete, "account/1", { schemaVersion: 1, value: {} })).toThrow("version 2");
  expect(() =>
    valueNow(contract(3), { account: { 2: () => undefined } }, "account/1", { schemaVersion: 1, value: {} }),
  ).toThrow("did not return a JSON value");
});
