/** examples/billing on a real cluster with its mock provider: payments, bad webhooks, outages, version 2, and the drills C11 to C13. */
import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import Stripe from "stripe";
import { afterAll, expect, expectTypeOf } from "vitest";
import type { z } from "zod";
import type contract from "../../examples/billing/contract.ts";
import { MockProvider, stripeSignature } from "../../examples/billing/provider/mock.mjs";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { call, callUntilAnswered, send } from "../harness/http.ts";
import { check, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const LIMIT_MS = 120_000;
const AMOUNT = 500;
const PAID = { status: "paid", charges: 1, received: AMOUNT };

const app = join(projectRoot, "examples/billing");
const cluster = useCluster(["--app", app, "--drills", "--degree", "configuration-manager=2"]);
const { caller } = cluster;
const provider = new MockProvider({
  apiKey: `sk_${randomUUID()}`,
  signingSecret: `whsec_${randomUUID()}`,
  webhookUrl: "",
});
let providerUrl = "";
afterAll(() => provider.close());

/** Runs an `effects` command whose last flag names a file with this secret. */
async function withSecret(secret: string, ...words: string[]) {
  const file = join(cluster.data, "secrets", "given");
  writeFileSync(file, secret, { mode: 0o600 });
  return cluster.redoubt("effect", ...words, file).finally(() => rmSync(file));
}

async function run(key: string | undefined, operation: string, input: object) {
  const reply = await callUntilAnswered({ url: caller.url, key: key as string }, operation, input, {
    deadlineMs: LIMIT_MS,
  });
  expect(reply.status, reply.text).toBe(200);
  return reply.json;
}

const shop = step(async () => {
  provider.settings.webhookUrl = `${caller.url}/webhooks/payments`;
  providerUrl = await provider.listen(cluster.portBase + 99);
  await withSecret(`Bearer ${provider.settings.apiKey}`, "call", "charge", providerUrl, "--credential-file");
  await withSecret(provider.settings.signingSecret, "secret", "payments", "--secret-file");
  const register = (email: string) => run(undefined, "register", { email, password: randomUUID() });
  const [staff, customer] = [await register("sam@example.org"), await register("ada@example.org")];
  const { id: tenant } = await run(staff.token, "create-tenant", { name: "Acme" });
  await run(staff.token, "add-member", { tenant, email: customer.email, role: "customer" });
  return { staff, customer, tenant };
});

async function issue() {
  const { staff, customer, tenant } = await shop();
  const number = randomUUID().slice(0, 18);
  const { id } = await run(staff.token, "issue", { tenant, customer: customer.id, number, amount: AMOUNT });
  return {
    id,
    pay: (card = "pm_card_visa") => run(customer.token, "pay", { tenant, id, card }),
    /** Compares once the outbox is empty, so that nothing can still run a second time. */
    async endsAs(expected: typeof PAID) {
      await until(`the invoice ${JSON.stringify(expected)}`, LIMIT_MS, async () => {
        for (const name of ["charge", "payments"])
          expect((await cluster.api.effects.deliveries.query({ name, state: "pending" })).total).toBe(0);
        const { status, charges, received } = await run(staff.token, "show", { tenant, id });
        expect({ status, charges, received }).toStrictEqual(expected);
        return true;
      });
    },
  };
}

function eventFor(invoice: string, id = randomUUID(), more = {}) {
  const object = {
    amount_received: AMOUNT,
    currency: "eur",
    metadata: { invoice },
    ...more,
  } satisfies Partial<Stripe.PaymentIntent>;
  return JSON.stringify({ id, type: "payment_intent.succeeded" satisfies Stripe.Event.Type, data: { object } });
}
const post = async (body: string, signature = stripeSignature(provider.settings.signingSecret, body)) =>
  (await send(caller, "/webhooks/payments", { body, headers: { "stripe-signature": signature } })).status;

check("a payment runs end to end, and a declined card leaves the invoice open", async () => {
  const invoice = await issue();
  await invoice.pay("pm_card_chargeDeclined");
  await invoice.endsAs({ status: "open", charges: 1, received: 0 });
  await invoice.pay();
  await invoice.endsAs({ ...PAID, charges: 2 });
});

check("requests, responses and events have the shapes of Stripe's own library", async () => {
  type Kept = NonNullable<z.input<(typeof contract.operations)["payment-event"]["input"]>["data"]["object"]>;
  expectTypeOf<Pick<Stripe.PaymentIntent, keyof Kept>>().toExtend<Kept>();
  // Without `object`, TypeScript would require one field in common.
  expectTypeOf<Stripe.Event["data"]["object"]>().toExtend<Kept & { object: string }>();
  expectTypeOf<Stripe.PaymentIntent>().toExtend<z.input<typeof contract.effects.charge.response>>();

  const invoice = await issue();
  await invoice.pay("pm_card_chargeDeclined");
  await invoice.endsAs({ status: "open", charges: 1, received: 0 });
  const ours = provider.lastRequest;
  const { apiKey, signingSecret: secret } = provider.settings;
  const { hostname: host, port } = new URL(providerUrl);
  const stripe = new Stripe(apiKey, { host, port, protocol: "http", telemetry: false });
  const theirs = stripe.paymentIntents.create({
    amount: AMOUNT,
    currency: "eur",
    payment_method: "pm_card_chargeDeclined",
    allowed_payment_method_types: ["card"],
    confirm: true,
    error_on_requires_action: true,
    metadata: { invoice: invoice.id },
  });
  await expect(theirs).rejects.toBeInstanceOf(Stripe.errors.StripeCardError);
  expect(ours).toStrictEqual(provider.lastRequest);

  const payload = eventFor(invoice.id);
  expect(await post(payload, stripe.webhooks.generateTestHeaderString({ payload, secret }))).toBe(200);
  await invoice.endsAs(PAID);
});

check("forged and stale webhooks get 401, and replayed and retried ones do not run again", async () => {
  const invoice = await issue();
  const { signingSecret } = provider.settings;
  const id = randomUUID();
  const body = eventFor(invoice.id, id);
  const signature = stripeSignature(signingSecret, body);
  for (let count = 0; count < 50; count++) expect(await post(body, stripeSignature(`guess ${count}`, body))).toBe(401);
  expect(await post(body.replace("500", "900"), signature)).toBe(401);
  expect(await post(body, stripeSignature(signingSecret, body, Date.now() - 360_000))).toBe(401);
  for (const key of [caller.key, (await shop()).staff.token])
    for (const operation of ["payment-event", "charged"])
      expect((await call({ url: caller.url, key }, operation, JSON.parse(body))).status).toBe(403);
  await invoice.endsAs({ status: "open", charges: 0, received: 0 });
  expect(await Promise.all([1, 2, 3].map(() => post(body, signature)))).toStrictEqual([200, 200, 200]);
  await invoice.endsAs({ ...PAID, charges: 0 });
  const changed = eventFor(invoice.id, id, { amount_received: 1 });
  expect([await post(body, signature), await post(changed)]).toStrictEqual([200, 200]);
  await invoice.endsAs({ ...PAID, charges: 0 });
});

check("a webhook of 20 MB runs, and other routes keep their limit", async () => {
  const invoice = await issue();
  const body = eventFor(invoice.id, randomUUID(), { lines: Array(200_000).fill("x".repeat(97)) });
  expect(await post(body)).toBe(200);
  await invoice.endsAs({ ...PAID, charges: 0 });
  expect((await send(caller, "/users", { body: body.slice(0, 300_000) })).status).toBe(413);
});

check("a call whose repeat is refused waits until an operator resolves it", async () => {
  const file = join(cluster.data, "response.json");
  writeFileSync(file, '{"id":"pi_found"}');
  for (const [card, flags, expected] of [
    ["pm_card_visa", ["--response-file", file], PAID],
    ["pm_card_visa", ["--resend"], PAID],
    ["pm_card_chargeDeclined", ["--rejected"], { status: "open", charges: 1, received: 0 }],
  ] as const) {
    const invoice = await issue();
    const statuses = [504, 422];
    provider.beforeResponse = async () => statuses.shift();
    await invoice.pay(card);
    const { id } = await until("the unknown outcome", LIMIT_MS, async () => {
      const { deliveries } = await cluster.api.effects.deliveries.query({ name: "charge", state: "failed" });
      return deliveries.find((each) => each.isOutcomeUnknown);
    });
    expect(await cluster.api.effects.retry.mutate({ name: "charge" })).toMatchObject({ count: 0, unknown: 1 });
    await expect(cluster.api.effects.retry.mutate({ name: "charge", id })).rejects.toThrow("effect resolve");
    await invoice.endsAs({ ...expected, charges: 0, status: expected === PAID ? "paid" : "charging" });
    expect(
      (await cluster.command(["state", "value", `$effect/${id}`, "--unmask", "--reason", "test"])).stdout,
    ).toContain(invoice.id);
    await cluster.redoubt("effect", "resolve", "charge", id, ...flags, "--reason", "test");
    await invoice.endsAs(expected);
  }
});

check("a replaced secret is valid during the overlap only", [shop], async () => {
  const body = JSON.stringify({ id: "evt_other", type: "other", data: {} });
  const old = stripeSignature(provider.settings.signingSecret, body);
  provider.settings.signingSecret = `whsec_${randomUUID()}`;
  for (const [overlap, status] of [
    ["1h", 200],
    ["none", 401],
  ] as const) {
    await withSecret(provider.settings.signingSecret, "secret", "payments", "--overlap", overlap, "--secret-file");
    await until(`status ${status}`, LIMIT_MS, async () => (await post(body, old)) === status);
    expect(await post(body)).toBe(200);
  }
});

const killManager = async () => process.kill((await cluster.primary("configuration-manager")).pid, "SIGKILL");

check("the follow-up runs once when the manager is killed while the provider is slow", async () => {
  const invoice = await issue();
  let requests = 0;
  provider.beforeResponse = async () => (++requests === 1 ? new Promise(() => undefined) : undefined);
  await invoice.pay();
  await until("the request", LIMIT_MS, () => requests > 0);
  await killManager();
  await invoice.endsAs(PAID);
  assert.ok(requests > 1);
  expect([...provider.payments.values()].filter(({ charge }) => charge.invoice === invoice.id).length).toBe(1);
  return `${requests} requests, one charge`;
});

check("the follow-up runs once when the manager is killed while the provider is down", async () => {
  const invoice = await issue();
  await provider.close();
  await invoice.pay();
  await until("a failed attempt", LIMIT_MS, async () => {
    const { deliveries } = await cluster.api.effects.deliveries.query({ name: "charge", state: "pending" });
    return Number(deliveries[0]?.attempts) > 0;
  });
  await killManager();
  await provider.listen(Number(new URL(providerUrl).port));
  await invoice.endsAs(PAID);
});

check("a discarded call reports its failure to the follow-up", async () => {
  const invoice = await issue();
  await cluster.redoubt("effect", "unset", "charge");
  await invoice.pay();
  const failed = () => cluster.api.effects.deliveries.query({ name: "charge", state: "failed" });
  await until("the failure", LIMIT_MS, async () => (await failed()).total === 1);
  await cluster.redoubt("effect", "discard", "charge", "--reason", "test");
  await withSecret(`Bearer ${provider.settings.apiKey}`, "call", "charge", providerUrl, "--credential-file");
  await invoice.endsAs({ status: "unconfirmed", charges: 1, received: 0 });
});

check("no log, journal or answer contains a secret", [shop], async () => {
  const secrets = [provider.settings.apiKey, provider.settings.signingSecret];
  const { stdout } = spawnSync("grep", ["-rlF", ...secrets.flatMap((each) => ["-e", each]), cluster.data]);
  const files = stdout.toString().trim().split("\n");
  assert.ok(files.includes(join(cluster.data, "secrets/effects.json")));
  // The manager's database hands the file to its backup.
  expect(
    files.filter((file) => !/effects\.json$|manager/.test(file.slice(cluster.data.length)) || /\/logs\//.test(file)),
  ).toStrictEqual([]);
  const shown = JSON.stringify([
    await cluster.api.effects.show.query(),
    await cluster.api.audit.list.query({ limit: 100 }),
  ]);
  assert.ok(shown.includes("effects.setSecret") && !secrets.some((secret) => shown.includes(secret)));
});

check("the next version totals the earlier invoices, refuses their numbers, and takes payments", async () => {
  const { staff, customer, tenant } = await shop();
  const old = await issue();
  const folder = join(cluster.data, "version-2");
  for (const file of ["contract.ts", "acceptance.ts"]) cpSync(join(app, file), join(folder, file));
  const env = { ...process.env, GIT_CEILING_DIRECTORIES: cluster.data };
  expect(spawnSync("git", ["apply", join(app, "version-2.patch")], { cwd: folder, env }).status).toBe(0);
  await cluster.redoubt("app", "deploy", folder);
  await old.pay();
  await old.endsAs(PAID);
  const { invoices }: { invoices: { status: string; number: string }[] } = await run(staff.token, "list", { tenant });
  const paid = invoices.filter(({ status }) => status === "paid").length;
  expect(await run(staff.token, "total", { tenant, status: "paid" })).toStrictEqual({ amount: paid * AMOUNT });
  const asStaff = { url: caller.url, key: staff.token };
  const again = { tenant, customer: customer.id, number: invoices[0]?.number, amount: 1 };
  expect((await call(asStaff, "issue", again)).status).toBe(409);
  const { text } = await send(asStaff, `/tenants/${tenant}/invoices.csv`, { method: "GET" });
  expect(text.trim().split("\n").length).toBe(invoices.length + 1);
  expect(await run(undefined, "forgot-password", { email: customer.email })).toStrictEqual({});
});

check("a compromised execution server can neither forge a response or webhook nor read a secret", [shop], async () => {
  const { stdout } = await cluster.command(["test", "drill", "all", "--json"]);
  const value = JSON.parse(stdout.trim().split("\n").at(-1) ?? "");
  const drills: { drill: string; verdict: string; detectedInMs: number; evidence?: { measured?: string } }[] =
    value.drills;
  const verdicts = drills?.map(({ drill, verdict }) => `${drill} ${verdict}`);
  expect(verdicts, JSON.stringify(value)).toStrictEqual(["C11 detected", "C12 detected", "C13 detected"]);
  return drills
    .map(({ drill, detectedInMs, evidence }) => `${drill}: ${evidence?.measured ?? `${detectedInMs} ms`}`)
    .join("; ");
});
