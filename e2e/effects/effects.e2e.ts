/**
 * Effects (e2e/applications/orders), with an SMTP server and a webhook receiver on loopback. Every process is killed twice while
 * deliveries are in flight.
 */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import type { ConsoleAccess } from "../harness/cluster.ts";
import { call, type Caller, callUntilAnswered, send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, checkShutdown, type Need, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { setMailServer } from "../support/mail-server.ts";
import { EffectReceivers } from "./effect-receivers.ts";
import { useEffectsPage } from "./effects-page-check.ts";

const FLAGS = ["--app", join(projectRoot, "e2e/applications/orders")];
const LIMIT_MS = 120_000;
const HOUR_MS = 3_600_000;
const KILLS = 2;
const ORDERS_PER_KILL = 60;
const CALLERS = 4;
/** Orders from here on are placed by invalid changes. */
const FIRST_INVALID = 9_000;

const cluster = useCluster(FLAGS);
const { caller } = cluster;
const receivers = new EffectReceivers();
const { webhookUrl, smtpPort } = await receivers.open();

const placeOrder = (caller: Caller, operation: string, order: number, remindInMs: number) =>
  callUntilAnswered(
    caller,
    operation,
    { order, email: `buyer${order}@example.org`, remindInMs },
    { deadlineMs: LIMIT_MS },
  );

const awaitCounts = (cluster: LocalCluster, expected: Record<string, [pending: number, failed: number]>) =>
  until(`the counts ${JSON.stringify(expected)}`, LIMIT_MS, async () => {
    const effects = await cluster.api.effects.show.query();
    const counts = Object.fromEntries(effects.map(({ name, pending, failed }) => [name, [pending, failed]]));
    expect(counts, JSON.stringify(effects)).toStrictEqual(expected);
    return true;
  });

/** @returns the effects about which an incident is open */
async function undelivered(cluster: LocalCluster): Promise<string[]> {
  const { events } = await cluster.api.cluster.events.query({ limit: 500 });
  const closed = new Set(
    events.filter((event) => event.kind === "incident.closed").map(({ incidentId }) => incidentId),
  );
  const opened = events
    .filter((event) => event.kind === "incident.opened")
    .filter(({ about, incidentId }) => about === "effects-undelivered" && !closed.has(incidentId));
  return opened.map(({ subject }) => subject).sort();
}

function checkOperators() {
  check("clients can neither see nor call the outbox's operations", async () => {
    const input = { name: "placed", state: "pending", nonce: "" };
    for (const name of ["$outbox-list", "%24outbox-list"]) expect((await call(caller, name, input)).status).toBe(404);
    const document = await send(caller, "/v1/openapi.json", { method: "GET" });
    expect(document.text).toMatch(/place-wrongly/);
    expect(document.text).not.toMatch(/outbox/);
    expect((await call(caller, "remind", { order: 1 })).status).toBe(403);
  });
  const undeliverable = check("without a destination a delivery fails visibly and is kept", async () => {
    for (const order of [1, 2]) expect((await placeOrder(caller, "place", order, HOUR_MS)).status).toBe(200);
    await awaitCounts(cluster, { receipt: [0, 2], placed: [0, 2], reminder: [2, 0] });
    const value = await cluster.redoubt("effect", "deliveries", "receipt");
    expect(value.deliveries[0].error).toMatch(/No mail destination is configured/);
    await until("two incidents", LIMIT_MS, async () => (await undelivered(cluster)).join() === "placed,receipt");
  });
  const mailSet = check("the command line sets a mail destination and retries", [undeliverable], async () => {
    await setMailServer(cluster, smtpPort, "alerts@example.org");
    await cluster.redoubt("effect", "mail", "receipt", "--domains", "example.org", "--from", "shop@example.org");
    expect((await cluster.redoubt("effect", "retry", "receipt")).count).toBe(2);
    await until("two mails", LIMIT_MS, () => receivers.mails.length === 2);
    const first = receivers.mails.find(({ order }) => order === 1);
    expect([first?.from, first?.to]).toStrictEqual(["shop@example.org", ["buyer1@example.org"]]);
  });
  return check("the command line sets a webhook destination, and the incidents close", [mailSet], async () => {
    receivers.secret = (await cluster.redoubt("effect", "webhook", "placed", webhookUrl)).secret;
    await cluster.api.effects.retry.mutate({ name: "placed" });
    await awaitCounts(cluster, { receipt: [0, 0], placed: [0, 0], reminder: [2, 0] });
    expect(receivers.webhooks.map(({ isSigned }) => isSigned)).toStrictEqual([true, true]);
    await until("no incident", LIMIT_MS, async () => (await undelivered(cluster)).length === 0);
  });
}

function checkConsole(access: ConsoleAccess, configured: Need) {
  check("the console sets a webhook destination, discards and retries", [configured], async () => {
    await cluster.api.effects.removeDestination.mutate({ name: "placed" });
    const before = receivers.webhooks.length;
    for (const order of [3, 4]) expect((await placeOrder(caller, "place", order, HOUR_MS)).status).toBe(200);
    await useEffectsPage(cluster, access, receivers, webhookUrl);
    await awaitCounts(cluster, { receipt: [0, 0], placed: [0, 0], reminder: [4, 0] });
    expect(receivers.webhooks.slice(before).map(({ isSigned }) => isSigned)).toStrictEqual([true]);
  });
}

/** Places orders, and one invalid one, and kills everything once both receivers hold a delivery that they have not acknowledged. */
async function killDuringDelivery(orders: number[], round: number) {
  const { key } = await cluster.api.clients.add.mutate({ client: `faulty-${round}`, roles: [] });
  const queue = [...orders].values();
  const placing = Array.from({ length: CALLERS }, async () => {
    for (const order of queue) {
      const reply = await placeOrder(caller, "place", order, 10 * (order % 100));
      expect(reply.status, reply.text).toBe(200);
    }
  });
  const invalid = placeOrder({ ...caller, key }, "place-wrongly", FIRST_INVALID + round, 0);
  const answered = Promise.all([invalid, ...placing]);
  answered.catch(() => undefined);
  await until("a first delivery", LIMIT_MS, () => receivers.webhooks.find(({ order }) => orders.includes(order)));
  receivers.isStalling = true;
  const [mails, webhooks] = [receivers.mails.length, receivers.webhooks.length];
  await until("deliveries in flight", LIMIT_MS, async () => {
    // The orders may all have been delivered before the receivers began to stall.
    if (receivers.mails.length > mails && receivers.webhooks.length > webhooks) return true;
    const order = 1_000 * round + orders.length + 1;
    orders.push(order);
    expect((await placeOrder(caller, "place", order, 0)).status).toBe(200);
    return undefined;
  });
  const restarted = cluster.cutPower().then(() => cluster.start(FLAGS));
  receivers.isStalling = false;
  await restarted;
  const [{ status, text }] = await answered;
  assert.ok(status === 403 || status === 500, text);
}

function checkKills(configured: Need) {
  const placed: number[] = [];
  const killed = check(`every process is killed ${KILLS} times during delivery`, [configured], async () => {
    for (let round = 1; round <= KILLS; round++) {
      const orders = Array.from({ length: ORDERS_PER_KILL }, (_, at) => 1_000 * round + at + 1);
      await killDuringDelivery(orders, round);
      placed.push(...orders);
    }
  });
  const delivered = check(
    "each verified mail and webhook arrives at least once, always with one key",
    [killed],
    async () => {
      const hasAll = (arrivals: { order: number }[]) =>
        placed.every((order) => arrivals.some((each) => each.order === order));
      await until(
        "every arrival",
        LIMIT_MS,
        () => (hasAll(receivers.mails) && hasAll(receivers.webhooks)) || undefined,
      );
      await awaitCounts(cluster, { receipt: [0, 0], placed: [0, 0], reminder: [2, 0] });
      const repeats = [receivers.mails, receivers.webhooks].map((arrivals) => {
        const own = arrivals.filter(({ order }) => placed.includes(order));
        expect(new Set(own.map(({ order, key }) => `${order} ${key}`)).size, "one key for an effect").toBe(
          placed.length,
        );
        expect(new Set(own.map(({ key }) => key)).size, "one effect for a key").toBe(placed.length);
        assert.ok(own.length - placed.length >= KILLS, "what was in flight was sent again");
        return own.length - placed.length;
      });
      expect(receivers.webhooks.every(({ isSigned }) => isSigned)).toBe(true);
      return `${placed.length} orders; ${repeats[0]} mails and ${repeats[1]} webhooks arrived again`;
    },
  );
  check("each scheduled operation ran exactly once, and none before its time", [delivered], async () => {
    const show = async (order: number) => (await callUntilAnswered(caller, "show", { order })).json;
    assert.ok(placed.length > 0);
    for (const order of placed)
      expect(await show(order)).toStrictEqual({ reminders: 1, remindedBy: "system:scheduler" });
    expect((await show(1)).reminders).toBe(0);
  });
  check("no effect of an invalid change arrived", [after([delivered])], async () => {
    const invalid = [...receivers.mails, ...receivers.webhooks].filter(({ order }) => order >= FIRST_INVALID);
    expect(invalid).toStrictEqual([]);
    expect((await callUntilAnswered(caller, "show", { order: FIRST_INVALID + 1 })).json).toBe(null);
  });
}

afterAll(() => receivers.close());

const configured = checkOperators();
checkKills(configured);
checkConsole(cluster.access, configured);
checkShutdown(cluster);
