/**
 * Application versions under load. A version with a wrong acceptance test opens the circuit breaker; no block or signature remains, one
 * rollback restores service, and other operations are unaffected. Then a correct version with a new object schema is deployed, rolled
 * back and deployed again.
 */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { beforeAll } from "vitest";
import { ask, soon } from "../torture/administration.mjs";
import { ApplicationFolders, WITH_UPGRADE, WRONG_TEST } from "../applications/application-folders.mjs";
import { assertAnswered, deposited, Load, sumOfBalances } from "../load/bank.mjs";
import { after, check, checkFirstStart, checkShutdown, step, useCluster } from "../cluster/harness.mjs";
import { call, callUntilAnswered } from "../cluster/http.mjs";
import { redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */

const NAMES = ["ann", "ben", "cat", "dan"];
const LOADED = { first: 801, last: 840 };
const TRIP_LIMIT_MS = 45_000;
const DEPLOY_LIMIT_MS = 60_000;
const RATE = 15;

/** @param {Place} place @param {string[]} words */
const app = async (place, words) => (await redoubtJson(place, ["app", ...words], { limitMs: DEPLOY_LIMIT_MS })).value;

/** @param {Place} place @param {Caller} caller */
async function addClients(place, caller) {
  /** @type {Caller[]} */
  const clients = [];
  for (const [index, name] of NAMES.entries()) {
    const { value } = await redoubtJson(place, ["client", "add", name]);
    clients.push({ ...caller, key: value.key, localAddress: `127.9.0.${31 + index}` });
  }
  return clients;
}

/** @param {number} index @param {number} amount */
const transferOf = (index, amount) => ({ from: 901 + index, to: 951 + index, amount });

/** @typedef {{ client: Caller, index: number, amount: number, key: string }} Asked */

/**
 * Sends a transfer once, with its own idempotency key.
 * @param {Asked} asked
 */
const transfer = ({ client, index, amount, key }) => call(client, "transfer", transferOf(index, amount), key);

/**
 * @param {Place} place
 * @param {Caller[]} clients
 * @param {string} folder
 * @param {string} first hash of the version before
 * @param {Asked[]} undone collects the requests that were not executed
 */
async function tripBreaker(place, clients, folder, first, undone) {
  const deployed = await app(place, ["deploy", folder]);
  assert.equal(deployed.state, "current");
  const startedAt = performance.now();
  const answers = clients.map(async (client, index) => {
    const asked = { client, index, amount: 2, key: randomUUID() };
    const reply = await transfer(asked).catch(() => undefined);
    if (reply?.status !== 403) undone.push(asked);
    return reply?.status ?? 0;
  });
  const breaker = await soon("the breaker trips", TRIP_LIMIT_MS, async () => {
    const { breakers } = await app(place, ["versions"]);
    return breakers.find((/** @type {any} */ { state }) => state === "open");
  });
  const ms = Math.round(performance.now() - startedAt);
  const circuit = [breaker.operation, breaker.check, breaker.applicationVersion];
  assert.deepEqual(circuit, ["transfer", "amount-moved", deployed.hash]);
  const statuses = await Promise.all(answers);
  const [incident] = await soon("its incident", 5_000, async () => {
    const open = await ask(place, "incidents.list", { limit: 50, openOnly: true });
    const found = open.filter((/** @type {any} */ { title }) => title.startsWith("Acceptance test suspect"));
    return found.length > 0 ? found : undefined;
  });
  const text = JSON.stringify(incident.timeline);
  assert.match(text, new RegExp(`redoubt app rollback .to version ${first.slice(0, 12)}`));
  return `tripped after ${ms} ms; answers ${statuses.join(", ")}`;
}

/**
 * @param {Place} place
 * @param {Caller[]} clients
 */
async function assertNobodyHarmed(place, clients) {
  await soon("blocks and signatures taken back", 5_000, async () => {
    assert.deepEqual(await ask(place, "hosts.list", {}), []);
    assert.deepEqual(await ask(place, "signatures.list", {}), []);
    return true;
  });
  for (const [index, client] of clients.entries()) {
    const input = { customer: 901 + index, account: "checking", amount: 1 };
    const { status } = await callUntilAnswered(client, "deposit", input);
    assert.equal(status, 200, `deposit of ${NAMES[index]}`);
  }
}

/**
 * Requests that waited for the rollback succeed with their original key. Those that were closed before the circuit
 * opened report this, and succeed with a new key.
 * @param {Asked[]} undone
 */
async function assertDone(undone) {
  let anew = 0;
  for (const asked of undone) {
    const reply = await soon(`the answer to ${NAMES[asked.index]}`, 30_000, async () => {
      const { status, text } = await transfer(asked);
      return status === 200 || status === 403 || text.includes("Retry with a new key") ? { status, text } : undefined;
    });
    if (reply.status === 200) continue;
    anew++;
    const again = { ...asked, key: randomUUID() };
    await soon("the same under another key", 30_000, async () =>
      (await transfer(again)).status === 200 ? true : undefined,
    );
  }
  return `${undone.length - anew} done under their old keys, ${anew} under new ones`;
}

/**
 * @param {Place} place
 * @param {Caller} caller
 * @param {() => string} folder
 */
function checkWrongTest(place, caller, folder) {
  /** @type {Caller[]} */
  let clients = [];
  /** @type {Load} */
  let load;
  let before = 0;
  let first = "";
  /** @type {Asked[]} */
  const undone = [];
  const loaded = step(async () => {
    clients = await addClients(place, caller);
    for (const [index, client] of clients.entries())
      assert.equal((await callUntilAnswered(client, "transfer", transferOf(index, 1))).status, 200);
    before = await sumOfBalances(caller, LOADED.first, LOADED.last);
    load = new Load(caller, { ...LOADED, ratePerSecond: RATE, depositsOnly: true });
    first = (await app(place, ["versions"])).current;
    await load.answers(RATE);
  });
  const opened = check("a wrong acceptance test opens the circuit breaker, which suggests a rollback", [loaded], () =>
    tripBreaker(place, clients, folder(), first, undone),
  );
  check("no block or signature remains", [opened], () => assertNobodyHarmed(place, clients));
  check("an open circuit returns 503 and discards no server", [opened], async () => {
    const discarded = await discards(place);
    const asked = { client: /** @type {Caller} */ (clients[3]), index: 3, amount: 3, key: randomUUID() };
    const { status, text } = await transfer(asked);
    assert.equal(status, 503, text);
    assert.match(text, /problems\/withheld/);
    undone.push(asked);
    assert.equal(await discards(place), discarded);
  });
  const rolledBack = check("after a rollback transfers succeed and no request is lost", [opened], async () => {
    const startedAt = performance.now();
    const restored = await app(place, ["rollback"]);
    const ms = Math.round(performance.now() - startedAt);
    assert.equal(restored.hash, first);
    for (const [index, client] of clients.entries()) {
      const { status, text } = await callUntilAnswered(client, "transfer", transferOf(index, 4));
      assert.equal(status, 200, text);
    }
    return `${ms} ms; ${await assertDone(undone)}`;
  });
  return check("deposits were unaffected: all answered, none lost or duplicated", [after([rolledBack])], async () => {
    const asked = await load.finish();
    assertAnswered(asked);
    const sum = await sumOfBalances(caller, LOADED.first, LOADED.last);
    assert.equal(sum - before, deposited(asked));
    const repeated = asked.filter(({ reply }) => (reply?.attempts ?? 1) > 1).length;
    return `${asked.length} deposits, ${repeated} answered when they were repeated`;
  });
}

/** @param {Place} place */
const discards = async (place) =>
  (await ask(place, "cluster.events", { limit: 500 })).events.filter(
    (/** @type {any} */ { kind, verdict }) => kind === "server.discarded" && verdict === "suspected",
  ).length;

/**
 * @param {Place} place
 * @param {Caller} caller
 * @param {() => string} makeFolder
 * @param {import("../cluster/harness.mjs").Need} rolledBack the earlier deployment and rollback, which the audit log must show too
 */
function checkUpgrade(place, caller, makeFolder, rolledBack) {
  let first = "";
  const upgraded = check(
    "a version with a new schema is deployed, rolled back and deployed again under load",
    async () => {
      const folder = makeFolder();
      const before = await sumOfBalances(caller, LOADED.first, LOADED.last);
      first = (await app(place, ["versions"])).current;
      const load = new Load(caller, { ...LOADED, ratePerSecond: RATE });
      await load.answers(RATE);
      const report = await app(place, ["check", folder]);
      assert.deepEqual(report.problems, []);
      assert.match(report.rollback.sentence, /account\/bookings/);
      const times = [];
      for (const direction of ["forward", "back", "forward"]) {
        const startedAt = performance.now();
        const { hash } = direction === "back" ? await app(place, ["rollback"]) : await app(place, ["deploy", folder]);
        times.push(`${direction} ${Math.round(performance.now() - startedAt)} ms`);
        assert.equal(hash === first, direction === "back");
        await load.answers(2 * RATE);
      }
      const asked = await load.finish();
      assertAnswered(asked);
      const sum = await sumOfBalances(caller, LOADED.first, LOADED.last);
      assert.equal(sum - before, deposited(asked));
      return `${asked.length} requests, none failed, lost or doubled; ${times.join(", ")}`;
    },
  );
  check("the audit log has every deployment and rollback", [after([rolledBack]), upgraded], async () => {
    const { entries } = await ask(place, "audit.list", { limit: 50 });
    const actions = entries.map((/** @type {any} */ { action }) => action);
    assert.equal(actions.filter((/** @type {string} */ action) => action === "applications.deploy").length, 3);
    assert.equal(actions.filter((/** @type {string} */ action) => action === "applications.rollback").length, 2);
    const { current, versions } = await app(place, ["versions"]);
    assert.notEqual(current, first);
    assert.equal(versions.length, 3);
  });
}

/** @type {ApplicationFolders} */
let folders;
beforeAll(() => {
  folders = new ApplicationFolders();
  return () => folders.remove();
});
const cluster = useCluster();
const { place, caller } = cluster;

checkFirstStart(cluster);
const rolledBack = checkWrongTest(place, caller, () => folders.make(2, WRONG_TEST));
checkUpgrade(place, caller, () => folders.make(3, WITH_UPGRADE), rolledBack);
checkShutdown(cluster);
