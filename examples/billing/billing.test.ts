import { TestKit } from "@redoubt/application/test";
import { expect, test } from "vitest";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";

/** A tenant whose staff member sam has issued an invoice to the customer ada. Bob is another customer. */
async function billing() {
  const kit = new TestKit({ contract, acceptance });
  const call = async (user: string, operation: string, input: object) => {
    const { outcome, reply } = await kit.run(operation, input, { user });
    expect(outcome).toEqual({ pass: true });
    return reply as { status: number; body: { id: string; total: number } };
  };
  const tenant = (await call("sam", "create-tenant", { name: "Acme" })).body.id;
  for (const id of ["ada", "bob"]) {
    kit.put(`user/${id}`, { id, email: `${id}@example.org` });
    await call("sam", "add-member", { tenant, email: `${id}@example.org`, role: "customer" });
  }
  const { id } = (await call("sam", "issue", { tenant, customer: "ada", number: "1", amount: 500 })).body;
  const pay = () => call("ada", "pay", { tenant, id, card: "pm_card_visa" });
  const object = { amount_received: 500, currency: "eur", metadata: { invoice: id } };
  const event = { type: "payment_intent.succeeded", data: { object } };
  return { kit, call, tenant, id, pay, event, invoice: () => kit.value(`invoice/${id}`) };
}

test("an invoice is visible only to its customer and its tenant's staff", async () => {
  const { call, tenant, id } = await billing();
  const other = (await call("eve", "create-tenant", { name: "Other" })).body.id;
  for (const [user, status] of [
    ["sam", 200],
    ["ada", 200],
    ["bob", 404],
    ["eve", 404],
  ] as const)
    expect((await call(user, "show", { tenant, id })).status).toBe(status);
  expect((await call("eve", "show", { tenant: other, id })).status).toBe(404);
  expect((await call("ada", "list", { tenant })).status).toBe(403);
  expect((await call("ada", "list-mine", { tenant })).body.total).toBe(1);
  expect((await call("bob", "list-mine", { tenant })).body.total).toBe(0);
});

test.each(["response", "webhook"])("a payment is counted once when the %s comes first", async (first) => {
  const { kit, pay, event, invoice } = await billing();
  await pay();
  expect(await kit.runScheduled(1)).toEqual([]);
  const respond = () => kit.answerCall("charge", { response: { id: "pay_1" } });
  const notify = () => kit.receiveWebhook("payment-event", event, { id: "evt_1" });
  for (const step of first === "response" ? [respond, notify] : [notify, respond]) await step();
  expect(await notify()).toBeNull();
  expect(invoice()).toMatchObject({ status: "paid", charges: 1, received: 500 });
  expect(kit.effects()).toEqual([]);
});

test.each([
  [{ failure: { reason: "rejected" } }, "open", 200],
  [{ failure: { reason: "unavailable" } }, "unconfirmed", 409],
  [{ response: { id: 7 } }, "unconfirmed", 409],
] as const)("after %j the invoice is %s", async (answer, status, again) => {
  const { kit, pay, invoice } = await billing();
  await pay();
  await kit.answerCall("charge", answer);
  expect(invoice()).toMatchObject({ status });
  expect((await pay()).status).toBe(again);
});

test("other events, currencies and payments leave the invoice open", async () => {
  const { kit, event, invoice } = await billing();
  const about = (fields: object) => ({ ...event, data: { object: { ...event.data.object, ...fields } } });
  for (const [other, status] of [
    [{ ...event, type: "charge.succeeded" }, 422],
    [{ ...about({ metadata: null, currency: null }), type: "checkout.session.completed" }, 404],
    [about({ currency: null }), 422],
    [about({ currency: "jpy" }), 422],
    [about({ metadata: {} }), 404],
  ] as const)
    expect(await kit.receiveWebhook("payment-event", other)).toMatchObject({
      outcome: { pass: true },
      reply: { status },
    });
  expect(invoice()).toMatchObject({ status: "open", received: 0 });
});

test("no user or client can report a payment", async () => {
  const { kit, event, id } = await billing();
  const result = { request: { invoice: id, amount: 500, card: "tok" }, response: { id: "pay_1" }, failure: null };
  for (const caller of [{ user: "sam" }, { principal: "client" }, { principal: "client", roles: ["$scheduler"] }]) {
    expect((await kit.run("payment-event", event, caller)).outcome).toMatchObject({ check: "allow" });
    expect((await kit.run("charged", result, caller)).outcome).toMatchObject({ check: "allow" });
  }
});
