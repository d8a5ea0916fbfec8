import { expect, test, vi } from "vitest";
import { contract, Site } from "./gate.test-support.ts";

const ANN = { name: "ann", password: "correct horse" };
const { $logout: _, ...operations } = contract.operations;

test.each([
  ["with", contract],
  ["without", { ...contract, operations }],
])("an administrator logs a user out of an application %s a logout of its own", async (_how, served) => {
  const site = new Site({ current: () => ({ contract: served, version: "1" }) });
  const { token } = (await site.call("register", ANN)).body;
  expect((await site.as(token)).status).toBe(200);
  const answer = await site.logOutByAdministrator("ann");
  expect(answer).toMatchObject({ status: 200, bodyText: expect.not.stringContaining("scrypt") });
  expect(site.admitted.filter(({ operation }) => !(operation in served.operations))).toEqual([]);
  expect((await site.as(token)).status).toBe(401);
  expect((await site.as((await site.call("login", ANN)).body.token)).status).toBe(200);
});

test("a logout that was not stored is no success", async () => {
  const site = new Site();
  expect((await site.logOutByAdministrator("ann")).status).toBe(403);
  await site.call("register", ANN);
  vi.spyOn(site.verifiers, "set").mockReturnThis();
  expect((await site.logOutByAdministrator("ann")).bodyText).toContain("could not be confirmed");
});
