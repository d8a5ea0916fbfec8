import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ContractJson, ObjectContract } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { Upgrader } from "./current-values.ts";
import { requireFeatureSupport } from "./loading.ts";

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

test("a server of an older release holds up only a version that uses what it lacks", () => {
  const deploying = (protocolRevision: number, version: ContractJson) => () => {
    const server = { server: "execution-server-1", component: "execution-server", state: "up" };
    requireFeatureSupport(
      { registry: { servers: [{ ...server, health: { counters: { protocolRevision } } }] } } as never,
      version,
    );
  };
  expect(deploying(1, contract)).toThrow("execution-server-1 runs a release without invariants");
  expect(deploying(2, contract)).not.toThrow();
  expect(deploying(1, { ...contract, objects: {} })).not.toThrow();
  const partialUnique = [{ name: "open", fields: ["owner"], where: { isOpen: [true] } }];
  const partial = { ...contract, objects: { account: { ...account, partialUnique } } };
  const mapping = { ...contract, operations: { open: { onConflict: { "account.key": "taken" } } as never } };
  expect(deploying(2, partial)).toThrow("without unique entries that have a where");
  expect(deploying(2, mapping)).toThrow("without onConflict");
  for (const version of [partial, mapping]) expect(deploying(3, version)).not.toThrow();
});
