import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ContractJson, ObjectContract } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { Upgrader } from "./current-values.ts";

const names = { type: "account", title: "Account", key: "{id}", correlation: "id" };
const account: ObjectContract = { ...names, version: 2, schema: {}, confidential: [], predicates: { covered: "" } };
const contract: ContractJson = {
  format: 1,
  name: "bank",
  title: "Bank",
  version: 2,
  objects: { account },
  operations: {},
  genesis: [],
};

test("the values that a repair restores are upgraded, and then given to the predicates", async () => {
  const bundle = testFolder();
  writeFileSync(
    join(bundle, "acceptance.mjs"),
    `export const upgrades = { account: { 2: ({ euros }) => ({ cents: 100 * euros }) } };
     export default { $invariants: { account: { covered: ({ cents }) => cents >= 0 } } };`,
  );
  const stored = ["null", '{"euros":1}', '2:{"cents":0}', '{"euros":-1}'].map(
    (bytes, id) => [`account/${id}`, bytes] as const,
  );
  const upgrader = new Upgrader(bundle);
  const found = await upgrader.violation(contract, account, stored).finally(() => upgrader.close());
  expect(found).toEqual({ object: "account/3", name: "covered" });
});
