import { canonicalJson, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { expect, test } from "vitest";
import type { PolicyView } from "../../authoring/policy-types.ts";
import { storedBytes } from "../../test-kit/cluster/stored-state.ts";
import { payouts, routines } from "../../test-kit/fixtures/payouts.test-support.ts";
import { deriveRead } from "../execution/derive-read.ts";
import { parseObject } from "../records/parsed-objects.ts";
import { StoredData } from "../requests/stored-data.ts";
import { visibleObjectsOf } from "../scope/scope.ts";
import { prepareAcceptance } from "./prepare-acceptance.ts";

const kit = payouts();
const [ADA, EVE] = [{ user: "ada" }, { user: "eve" }];
const withPolicy = (report: object) => payouts({ ...routines, $policies: { report: { change: true, ...report } } });

test.each(["approve", "show", "pay", "by-predicate", "by-reference", "by-guard", "by-handler"])(
  "%s answers a stranger as if the report were absent, and notes that",
  async (operation) => {
    const absent = await kit.run(operation, { id: "none" }, EVE);
    expect(absent.reply.status).toBeGreaterThan(400);
    expect(absent.unreadable).toBeUndefined();
    for (const id of ["open", "paid", "unfunded"]) {
      const { reply, outcome, unreadable } = await kit.run(operation, { id }, EVE);
      expect([reply, outcome, unreadable]).toEqual([absent.reply, { pass: true }, "report"]);
    }
  },
);

test("a member gets the precise refusal", async () => {
  const { reply, unreadable } = await kit.run("approve", { id: "paid" }, ADA);
  expect([reply.status, unreadable]).toEqual([409, undefined]);
});

test("a server cannot give a stranger the precise refusal, or hide a report from a member", async () => {
  const precise = await kit.execute("approve", { id: "paid" }, ADA);
  const hidden = await kit.execute("approve", { id: "paid" }, EVE);
  const unproved = { check: "refusal-unproved" };
  expect(kit.judge({ ...hidden, reply: precise.reply })).toMatchObject(unproved);
  expect(kit.judge({ ...precise, reply: hidden.reply })).toMatchObject(unproved);
  // It may have been given before there was a policy.
  expect(kit.judge({ ...hidden, reply: precise.reply, isPast: true })).toEqual({ pass: true });
});

test("a replica that answers a read itself hides the report too", () => {
  const { contract } = kit;
  const application = prepareAcceptance(contract, routines);
  const bytesOf = (object: string) => storedBytes(contract, object, kit.value(object));
  const input = canonicalJson({ id: "paid" });
  const ticket = {
    operation: "show",
    principal: "user:eve",
    now: 1,
    seed: "5".repeat(64),
    applicationVersion: "",
    input,
  };
  const resolved = new StoredData(contract).resolve(ticket, input, bytesOf);
  if (!application.ok || resolved.kind === "failed") throw new Error("nothing to read");
  const reads = visibleObjectsOf(resolved.scope).map((object) => ({ object, bytes: bytesOf(object) }));
  expect(deriveRead(application.value, { ...resolved.scope, ...ticket, reads }, parseObject)).toMatchObject({
    text: expect.stringContaining('"status":404'),
    unreadable: "report",
  });
});

test("a refusal that exists to tell of another's object still does", async () => {
  expect((await kit.run("claim", { id: "open" }, EVE)).reply.status).toBe(409);
});

test("a scheduled operation that may not read fails, because a refusal would complete it", async () => {
  const { outcome } = await kit.run("remind", { id: "open" }, { principal: SCHEDULER_PRINCIPAL });
  expect(outcome).toMatchObject({ check: "policy" });
});

test("a policy that only reports hides nothing", async () => {
  const reporting = withPolicy({ read: () => false, mode: "report" });
  expect((await reporting.run("approve", { id: "paid" }, EVE)).reply.status).toBe(409);
});

test("a rule that asks for the request's outcome is decided afterwards", async () => {
  const read = ({ dataAfter }: PolicyView<unknown, { me: unknown }>) => dataAfter.me !== null;
  expect((await withPolicy({ read }).run("approve", { id: "open" }, EVE)).outcome).toMatchObject({ check: "policy" });
});
