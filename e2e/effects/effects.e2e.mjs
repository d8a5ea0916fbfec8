/**
 * Effects (e2e/applications/orders), with an SMTP server and a webhook receiver on loopback. Every process is killed twice while
 * deliveries are in flight.
 */
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { afterAll } from "vitest";
import { ask, order as command, soon } from "../torture/administration.mjs";
import { cutPower } from "../torture/faults.mjs";
import { useEffectsPage } from "./effects-page-check.mjs";
import { EffectReceivers } from "./effect-receivers.mjs";
import { after, check, checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { call, callUntilAnswered, send } from "../cluster/http.mjs";
import { projectRoot, redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {{ place: Place, caller: import("../cluster/http.mjs").Caller }} Run */

const FLAGS = ["--app", join(projectRoot, "e2e/applications/orders")];
const LIMIT_MS = 120_000;
const HOUR_MS = 3_600_000;
const KILLS = 2;
const ORDERS_PER_KILL = 60;
const CALLERS = 4;
/** Orders from here on are placed by invalid changes. */
const FIRST_INVALID = 9_000;

const receivers = new EffectReceivers();
const { webhookUrl, smtpPort } = await receivers.open();

/** @param {Run["caller"]} caller @param {string} operation @param {number} order @param {number} remindInMs */
const placeOrder = (caller, operation, order, remindInMs) =>
  callUntilAnswered(
    caller,
    operation,
    { order, email: `buyer${order}@example.org`, remindInMs },
    { deadlineMs: LIMIT_MS },
  );

/** @param {Place} place @param {Record<string, [pending: number, failed: number]>} expected */
const awaitCounts = (place, expected) =>
  soon(`the counts ${JSON.stringify(expected)}`, LIMIT_MS, async () => {
    const effects = await ask(place, "effects.show");
    const counts = Object.fromEntries(effects.map(({ name, pending, failed }) => [name, [pending, failed]]));
    assert.deepEqual(counts, expected, JSON.stringify(effects));
    return true;
  });

/** @param {Place} place @returns {Promise<string[]>} the effects about which an incident is open */
async function undelivered(place) {
  const { events } = await ask(place, "cluster.events", { limit: 500 });
  const closed = new Set(events.filter(({ kind }) => kind === "incident.closed").map(({ incidentId }) => incidentId));
  const opened = events.filter(({ about, incidentId }) => about === "effects-undelivered" && !closed.has(incidentId));
  return opened.map(({ subject }) => subject).sort();
}

/** @param {Run} run */
function checkOperators({ place, caller }) {
  check("clients can neither see nor call the outbox's operations", async () => {
    const input = { name: "placed", state: "pending", nonce: "" };
    for (const name of ["$outbox-list", "%24outbox-list"]) assert.equal((await call(caller, name, input)).status, 404);
    const document = await send(caller, "/v1/openapi.json", { method: "GET" });
    assert.match(document.text, /place-wrongly/);
    assert.doesNotMatch(document.text, /outbox/);
    assert.equal((await call(caller, "remind", { order: 1 })).status, 403);
  });
  const undeliverable = check("without a destination a delivery fails visibly and is kept", async () => {
    for (const order of [1, 2]) assert.equal((await placeOrder(caller, "place", order, HOUR_MS)).status, 200);
    await awaitCounts(place, { receipt: [0, 2], placed: [0, 2], reminder: [2, 0] });
    const { value } = await redoubtJson(place, ["effects", "deliveries", "receipt"]);
    assert.match(value.deliveries[0].error, /No mail destination is configured/);
    await soon(
      "two incidents",
      LIMIT_MS,
      async () => (await undelivered(place)).join() === "placed,receipt" || undefined,
    );
  });
  const mailSet = check("the command line sets a mail destination and retries", [undeliverable], async () => {
    const server = { host: "127.0.0.1", port: smtpPort, security: "offered", user: null, authorityPem: null };
    await command(place, "senders.setMail", { ...server, from: "alerts@example.org" });
    await redoubtJson(place, ["effects", "mail", "receipt", "--domains", "example.org", "--from", "shop@example.org"]);
    assert.equal((await redoubtJson(place, ["effects", "retry", "receipt"])).value.count, 2);
    await soon("two mails", LIMIT_MS, async () => receivers.mails.length === 2 || undefined);
    const first = receivers.mails.find(({ order }) => order === 1);
    assert.deepEqual([first?.from, first?.to], ["shop@example.org", ["buyer1@example.org"]]);
  });
  return check("the command line sets a webhook destination, and the incidents close", [mailSet], async () => {
    receivers.secret = (await redoubtJson(place, ["effects", "webhook", "placed", webhookUrl])).value.secret;
    await command(place, "effects.retry", { name: "placed" });
    await awaitCounts(place, { receipt: [0, 0], placed: [0, 0], reminder: [2, 0] });
    assert.deepEqual(
      receivers.webhooks.map(({ isSigned }) => isSigned),
      [true, true],
    );
    await soon("no incident", LIMIT_MS, async () => (await undelivered(place)).length === 0 || undefined);
  });
}

/** @param {Run} run @param {import("../support/log-in.mjs").ConsoleAccess} access @param {import("../cluster/harness.mjs").Need} configured */
function checkConsole({ place, caller }, access, configured) {
  check("the console sets a webhook destination, discards and retries", [configured], async () => {
    await command(place, "effects.removeDestination", { name: "placed" });
    const before = receivers.webhooks.length;
    for (const order of [3, 4]) assert.equal((await placeOrder(caller, "place", order, HOUR_MS)).status, 200);
    await useEffectsPage(place, access, receivers, webhookUrl);
    await awaitCounts(place, { receipt: [0, 0], placed: [0, 0], reminder: [4, 0] });
    assert.deepEqual(
      receivers.webhooks.slice(before).map(({ isSigned }) => isSigned),
      [true],
    );
  });
}

/**
 * Places orders, and one invalid one, and kills everything once both receivers hold a delivery that they have not acknowledged.
 * @param {Run} run
 * @param {number[]} orders
 * @param {number} round
 */
async function killDuringDelivery({ place, caller }, orders, round) {
  const { key } = await command(place, "clients.add", { client: `faulty-${round}`, roles: [] });
  const queue = [...orders].values();
  const placing = Array.from({ length: CALLERS }, async () => {
    for (const order of queue) {
      const reply = await placeOrder(caller, "place", order, 10 * (order % 100));
      assert.equal(reply.status, 200, reply.text);
    }
  });
  const invalid = placeOrder({ ...caller, key }, "place-wrongly", FIRST_INVALID + round, 0);
  const answered = Promise.all([invalid, ...placing]);
  answered.catch(() => undefined);
  await soon("a first delivery", LIMIT_MS, async () => receivers.webhooks.find(({ order }) => orders.includes(order)));
  receivers.isStalling = true;
  const [mails, webhooks] = [receivers.mails.length, receivers.webhooks.length];
  await soon("deliveries in flight", LIMIT_MS, async () => {
    // The orders may all have been delivered before the receivers began to stall.
    if (receivers.mails.length > mails && receivers.webhooks.length > webhooks) return true;
    const order = 1_000 * round + orders.length + 1;
    orders.push(order);
    assert.equal((await placeOrder(caller, "place", order, 0)).status, 200);
    return undefined;
  });
  const restarted = cutPower(place, FLAGS);
  receivers.isStalling = false;
  await restarted;
  const [{ status, text }] = await answered;
  assert.ok(status === 403 || status === 500, text);
}

/** @param {Run} run @param {import("../cluster/harness.mjs").Need} configured */
function checkKills(run, configured) {
  const { place, caller } = run;
  /** @type {number[]} */
  const placed = [];
  const killed = check(`every process is killed ${KILLS} times during delivery`, [configured], async () => {
    for (let round = 1; round <= KILLS; round++) {
      const orders = Array.from({ length: ORDERS_PER_KILL }, (_, at) => 1_000 * round + at + 1);
      await killDuringDelivery(run, orders, round);
      placed.push(...orders);
    }
  });
  const delivered = check(
    "each verified mail and webhook arrives at least once, always with one key",
    [killed],
    async () => {
      const hasAll = (arrivals) => placed.every((order) => arrivals.some((each) => each.order === order));
      await soon(
        "every arrival",
        LIMIT_MS,
        async () => (hasAll(receivers.mails) && hasAll(receivers.webhooks)) || undefined,
      );
      await awaitCounts(place, { receipt: [0, 0], placed: [0, 0], reminder: [2, 0] });
      const repeats = [receivers.mails, receivers.webhooks].map((arrivals) => {
        const own = arrivals.filter(({ order }) => placed.includes(order));
        assert.equal(
          new Set(own.map(({ order, key }) => `${order} ${key}`)).size,
          placed.length,
          "one key for an effect",
        );
        assert.equal(new Set(own.map(({ key }) => key)).size, placed.length, "one effect for a key");
        assert.ok(own.length - placed.length >= KILLS, "what was in flight was sent again");
        return own.length - placed.length;
      });
      assert.ok(receivers.webhooks.every(({ isSigned }) => isSigned));
      return `${placed.length} orders; ${repeats[0]} mails and ${repeats[1]} webhooks arrived again`;
    },
  );
  check("each scheduled operation ran exactly once, and none before its time", [delivered], async () => {
    const show = async (order) => (await callUntilAnswered(caller, "show", { order })).json;
    assert.ok(placed.length > 0);
    for (const order of placed) assert.deepEqual(await show(order), { reminders: 1, remindedBy: "system:scheduler" });
    assert.equal((await show(1)).reminders, 0);
  });
  check("no effect of an invalid change arrived", [after([delivered])], async () => {
    const invalid = [...receivers.mails, ...receivers.webhooks].filter(({ order }) => order >= FIRST_INVALID);
    assert.deepEqual(invalid, []);
    assert.equal((await callUntilAnswered(caller, "show", { order: FIRST_INVALID + 1 })).json, null);
  });
}

afterAll(() => receivers.close());
const cluster = useCluster(FLAGS);

checkFirstStart(cluster);
const configured = checkOperators(cluster);
checkKills(cluster, configured);
checkConsole(cluster, cluster.access, configured);
checkShutdown(cluster);
