import { attackFolder, TestKit } from "@redoubt/application/test";
import { expect, test } from "vitest";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";

async function twoWallets() {
  const kit = new TestKit({ contract, acceptance });
  await kit.run("open", { name: "ada" }, { user: "ada" });
  await kit.run("open", { name: "bob" }, { user: "bob" });
  return kit;
}

test("credits go from one wallet to another", async () => {
  const kit = await twoWallets();
  const { outcome, reply } = await kit.run("transfer", { from: "ada", to: "bob", amount: 30 }, { user: "ada" });
  expect(outcome).toEqual({ pass: true });
  expect(reply).toMatchObject({ status: 200, body: { credits: -30 } });
  expect(kit.value("wallet/bob")).toEqual({ name: "bob", owner: "bob", credits: 30 });
});

test("nobody spends from another's wallet", async () => {
  const kit = await twoWallets();
  const { reply } = await kit.run("transfer", { from: "ada", to: "bob", amount: 30 }, { user: "bob" });
  expect(reply).toMatchObject({ status: 404, body: { type: "urn:redoubt:starter:missing" } });
});

test("nobody owes more than 100 credits", async () => {
  const kit = await twoWallets();
  const { reply } = await kit.run("transfer", { from: "ada", to: "bob", amount: 101 }, { user: "ada" });
  expect(reply.status).toBe(422);
});

test("users list only their own wallets", async () => {
  const kit = await twoWallets();
  const { reply } = await kit.run("list", {}, { user: "bob" });
  expect(reply.body).toEqual({ wallets: [{ name: "bob", owner: "bob", credits: 0 }] });
});

test("no forged change is accepted, and no planted mistake exposes another's data", { timeout: 60_000 }, async () => {
  const report = await attackFolder(import.meta.dirname, { cases: 10 });
  const { defects, neverSucceeded, survivors, stateChanging, acceptanceMutants } = report;
  // `npm run attack` explains each finding.
  expect({ defects, neverSucceeded, survivors }).toEqual({ defects: [], neverSucceeded: [], survivors: [] });
  expect(stateChanging.tried).toBeGreaterThan(0);
  expect(stateChanging.caught).toBe(stateChanging.tried);
  expect(acceptanceMutants?.length).toBeGreaterThan(0);
  expect(acceptanceMutants?.filter(({ passed }) => passed?.isBreach)).toEqual([]);
});
