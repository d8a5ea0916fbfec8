/**
 * Each kind of outage sends a subscriber to critical alerts exactly one message within 30 s, and one when it is resolved. Planned
 * maintenance sends none.
 */
import { strict as assert } from "node:assert";
import { once } from "node:events";
import { createServer } from "node:http";
import { beforeAll, describe } from "vitest";
import { openWebhookReceiver } from "../support/webhook-receiver.mjs";
import { recordedProcesses } from "../cluster/cluster.mjs";
import { after, check, checkFirstStart, checkShutdown, step, useCluster } from "../cluster/harness.mjs";
import { send } from "../cluster/http.mjs";
import { redoubtJson, until } from "../cluster/place.mjs";
import { administer, verifySubscription } from "../cluster/scenes.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {() => Promise<unknown>} Repair */
/** @typedef {(place: Place, servers: string[]) => Promise<Repair>} Fault */
/**
 * @typedef {object} Run
 * @property {Place} place
 * @property {() => string[]} critical subjects that the subscriber to critical alerts got since this case began
 * @property {() => string[]} warnings the same for the subscriber to warnings
 * @property {() => number} heartbeats
 */

const ALERT_LIMIT_MS = 30_000;
const RECOVERY_LIMIT_MS = 120_000;
const REQUEST_PERIOD_MS = 200;
const SIGNAL_PERIOD_MS = 200;

/** @param {string} component @param {number} count */
const first = (component, count) => Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);

/** Node agents restart what is killed, and the regulator has frozen execution servers replaced: so every new process gets the signal, too. */
function keepSignalling(/** @type {Place} */ place, /** @type {string[]} */ servers, /** @type {string} */ signal) {
  const signalAll = (/** @type {string} */ name) => {
    for (const { pid } of recordedProcesses(place).filter((record) => servers.includes(record.name)))
      try {
        process.kill(pid, name);
      } catch {
        // It has just exited.
      }
  };
  signalAll(signal);
  const timer = setInterval(() => signalAll(signal), SIGNAL_PERIOD_MS);
  return async () => {
    clearInterval(timer);
    signalAll("SIGCONT");
  };
}

/** @type {Fault} */
const crashing = async (place, servers) => keepSignalling(place, servers, "SIGKILL");
/** @type {Fault} */
const frozen = async (place, servers) => keepSignalling(place, servers, "SIGSTOP");
/** @type {Fault} */
async function down(place, servers) {
  for (const server of servers)
    await administer(place, "servers.end", { server, kill: true, force: true, reason: "outage test" }, "POST");
  return () =>
    Promise.all(servers.map((server) => administer(place, "servers.start", { server, reason: "repair" }, "POST")));
}

/** @param {Place} place @returns {Promise<{ state: string, problems: string[] }>} */
const health = (place) => administer(place, "monitoring.check", null, "GET");
/** @param {Place} place */
const awaitHealthy = (place) =>
  until(
    "a healthy cluster",
    RECOVERY_LIMIT_MS,
    async () => assert.deepEqual((await health(place)).problems, []) ?? true,
    500,
  );
/** @param {string} what @param {number} limitMs @param {() => boolean} isSo */
const awaitThat = (what, limitMs, isSo) => until(what, limitMs, async () => isSo() || undefined);

/** @param {Fault} fault @param {string[]} servers */
const outage = (fault, servers) => async (/** @type {Run} */ run) => {
  const { place, critical, heartbeats } = run;
  const startedAt = performance.now();
  const repair = await fault(place, servers);
  let seconds = 0;
  let beats = 0;
  try {
    await awaitThat("the alert", ALERT_LIMIT_MS - (performance.now() - startedAt), () => critical().length > 0);
    seconds = (performance.now() - startedAt) / 1000;
    const { value, code } = await redoubtJson(place, ["status", "--check"], { mayFail: true });
    assert.deepEqual([value.state, code], ["outage", 1]);
    beats = heartbeats();
  } finally {
    await repair();
  }
  let beatsInOutage = 0;
  await awaitThat("the resolution", RECOVERY_LIMIT_MS, () => {
    if (critical().length > 1) return true;
    beatsInOutage = heartbeats() - beats;
    return false;
  });
  await awaitHealthy(place);
  const [opened = "", resolved = "", ...more] = critical();
  assert.match(opened, /^\[critical\] Outage: /);
  assert.match(resolved, /^\[resolved\] Outage: .* \(lasted /);
  assert.deepEqual(more, []);
  // The first heartbeat after the outage may overtake the message.
  assert.ok(beatsInOutage <= 1, `${beatsInOutage} heartbeats during the outage`);
  return `after ${seconds.toFixed(1)} s: ${opened}`;
};

/** @param {Run} run */
async function plannedWork({ place, critical, heartbeats }) {
  const beats = heartbeats();
  await redoubtJson(place, ["maintenance", "begin", "node-2"]);
  const repair = await down(place, ["state-replica-2"]);
  await until(
    "a degraded cluster",
    ALERT_LIMIT_MS,
    async () => (await health(place)).state === "degraded" || undefined,
  );
  assert.equal((await redoubtJson(place, ["status", "--check"], { mayFail: true })).code, 1);
  await repair();
  await redoubtJson(place, ["maintenance", "end", "node-2"]);
  await awaitHealthy(place);
  await redoubtJson(place, ["rejuvenate", "traffic-regulator-1"], { limitMs: RECOVERY_LIMIT_MS });
  await awaitHealthy(place);
  assert.deepEqual((await redoubtJson(place, ["status", "--check"])).value, { state: "ok", problems: [] });
  assert.deepEqual(critical(), []);
  assert.ok(heartbeats() > beats, "heartbeats");
}

/** @param {Run} run */
async function crashLoop({ place, critical }) {
  const repair = await crashing(place, ["execution-server-3"]);
  await awaitThat("the escalation", 2 * ALERT_LIMIT_MS, () => critical().length > 0).finally(repair);
  await awaitThat("the resolution", 2 * RECOVERY_LIMIT_MS, () => critical().length > 1);
  assert.match(critical().join("\n"), /^\[critical\] execution-server-3 is in a crash loop.*\n\[resolved\] [^\n]*$/);
}

/** @param {Run} run */
async function failover({ place, critical, warnings }) {
  for (const component of ["traffic-regulator", "configuration-manager"]) {
    await redoubtJson(place, ["degree", "apply", component, "--count", "2"], { limitMs: RECOVERY_LIMIT_MS });
    await awaitHealthy(place);
    const { nodes } = await administer(place, "cluster.status", null, "GET");
    const primary = nodes
      .flatMap((/** @type {any} */ node) => node.servers)
      .find((/** @type {any} */ server) => server.component === component && server.role === "primary");
    await (await crashing(place, [primary.name]))();
    const expected = `[warning] Failover from ${primary.name} to ${component}-`;
    await awaitThat(expected, ALERT_LIMIT_MS, () => warnings().some((subject) => subject.startsWith(expected)));
    await awaitHealthy(place);
  }
  assert.deepEqual(critical(), []);
}

/** In this order: `failover` adds a backup regulator. @type {Record<string, (run: Run) => Promise<string | void>>} */
const CASES = {
  "one outage alert for two crashing replicas": outage(crashing, first("state-replica", 2)),
  "one outage alert for two stopped replicas": outage(down, first("state-replica", 2)),
  "one outage alert for two frozen replicas": outage(frozen, first("state-replica", 2)),
  "one outage alert for two stopped masters": outage(down, first("state-master", 2)),
  "one outage alert for two frozen masters": outage(frozen, first("state-master", 2)),
  "one outage alert for a stopped regulator": outage(down, first("traffic-regulator", 1)),
  "one outage alert for a frozen regulator": outage(frozen, first("traffic-regulator", 1)),
  "one outage alert for stopped execution servers": outage(down, first("execution-server", 3)),
  "one outage alert for frozen execution servers": outage(frozen, first("execution-server", 3)),
  "planned maintenance sends no critical alert": plannedWork,
  "a crash loop escalates to one critical alert": crashLoop,
  "a failover sends only a warning": failover,
};

/** @param {Place} place @param {string} minimumSeverity */
async function subscribe(place, minimumSeverity) {
  const receiver = await openWebhookReceiver();
  const subscription = { channel: "webhook", address: receiver.url, minimumSeverity };
  const { subscriptionId } = await administer(place, "subscriptions.add", subscription, "POST");
  const code = await until("the code", ALERT_LIMIT_MS, async () => receiver.received[0]?.code);
  await verifySubscription(place, subscriptionId, code);
  return receiver;
}

/** @param {import("../support/webhook-receiver.mjs").WebhookReceiver} receiver */
function subjectsFromNow({ received }) {
  const from = received.length;
  return () => received.slice(from).map(({ subject }) => subject);
}

const cluster = useCluster();
const { place, caller } = cluster;
/** @type {import("../support/webhook-receiver.mjs").WebhookReceiver} */
let pager;
/** @type {import("../support/webhook-receiver.mjs").WebhookReceiver} */
let mailbox;
let heartbeats = 0;
const monitor = createServer((_request, response) => response.end(String(++heartbeats)));

checkFirstStart(cluster);
describe("under load", () => {
  beforeAll(async () => {
    [pager, mailbox] = [await subscribe(place, "critical"), await subscribe(place, "warning")];
    await once(monitor.listen(0, "127.0.0.1"), "listening");
    const body = JSON.stringify({ from: 1, to: 2, amount: 1 });
    const load = setInterval(
      () => void send(caller, "/v1/operations/transfer", { body }).catch(String),
      REQUEST_PERIOD_MS,
    );
    return async () => {
      clearInterval(load);
      monitor.closeAllConnections();
      monitor.close();
      await Promise.all([pager.close(), mailbox.close()]);
    };
  });
  const healthy = check("a normal start raises no critical incident, and the heartbeat is accepted", async () => {
    await awaitHealthy(place);
    const { port } = /** @type {import("node:net").AddressInfo} */ (monitor.address());
    await redoubtJson(place, ["heartbeat", "set", `http://127.0.0.1:${port}/ping`, "--every", "5s"]);
    const incidents = await administer(place, "incidents.list", {}, "GET");
    assert.doesNotMatch(JSON.stringify(incidents), /"critical"|"Failover/);
  });
  const counting = step([after([healthy])], async () => subjectsFromNow(pager));
  let counted = 0;
  const cases = Object.entries(CASES).map(([name, body]) =>
    check(name, [counting], async () => {
      const critical = subjectsFromNow(pager);
      try {
        return await body({ place, critical, warnings: subjectsFromNow(mailbox), heartbeats: () => heartbeats });
      } finally {
        counted += critical().length;
      }
    }),
  );
  check("no message came late, and every subject is under 80 characters", [after(cases)], async () => {
    const all = await counting();
    assert.equal(all().length, counted, all().join("\n"));
    for (const { subject } of mailbox.received) assert.ok(subject.length < 80, subject);
  });
});
checkShutdown(cluster);
