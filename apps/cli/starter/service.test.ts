import { attack, requestsOf, TestKit } from "@redoubt/application/test";
import fc from "fast-check";
import { expect, test } from "vitest";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";
import execution from "./execution.ts";

const service = () => new TestKit({ contract, execution, acceptance });

test("credits go from one account to another", async () => {
  const kit = service();
  await kit.run("open", { owner: "ada" });
  const { outcome, reply } = await kit.run("transfer", { from: "house", to: "ada", amount: 30 });
  expect(outcome).toEqual({ pass: true });
  expect(reply).toEqual({ status: 200, body: { from: "house", to: "ada", amount: 30, credits: 999_970 } });
  expect(kit.value("account/ada")).toEqual({ credits: 30 });
});

test("nobody spends more than there is", async () => {
  const kit = service();
  await kit.run("open", { owner: "ada" });
  const { outcome, reply } = await kit.run("transfer", { from: "ada", to: "house", amount: 1 });
  expect(outcome).toEqual({ pass: true });
  expect(reply).toMatchObject({ status: 422, body: { type: "urn:redoubt:starter:too-few-credits" } });
});

test("a compromised server cannot create credits", async () => {
  const kit = service();
  await kit.run("open", { owner: "ada" });
  const honest = await kit.execute("transfer", { from: "house", to: "ada", amount: 30 });
  const forged = honest.writes.map((write) =>
    write.object === "account/ada" ? { ...write, after: { credits: 5_000 } } : write,
  );
  expect(kit.judge({ ...honest, writes: forged })).toMatchObject({ pass: false, check: "conserves" });
});

test("honest results are accepted for any request", { timeout: 60_000 }, async () => {
  const requests = fc.array(requestsOf(service().contract), { maxLength: 10 });
  await fc.assert(
    fc.asyncProperty(requests, async (asked) => {
      const kit = service();
      for (const { operation, input } of asked)
        expect((await kit.run(operation, input)).outcome).toEqual({ pass: true });
    }),
    { seed: 1, numRuns: 50 },
  );
});

test("no forged change of the state is accepted", { timeout: 60_000 }, async () => {
  const { stateChanging } = await attack({ contract, execution, acceptance }, { cases: 20 });
  expect(stateChanging.tried).toBeGreaterThan(0);
  expect(stateChanging.caught).toBe(stateChanging.tried);
});
