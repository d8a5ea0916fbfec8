/**
 * Application versions under load. A version with a wrong acceptance test opens the circuit breaker; no block or signature remains, one
 * rollback restores service, and other operations are unaffected. Then a correct version with a new object schema is deployed, rolled
 * back and deployed again.
 */
import { randomUUID } from "node:crypto";
import { afterAll, expect } from "vitest";
import { ApplicationFolders, WITH_UPGRADE, WRONG_TEST } from "../applications/application-folders.ts";
import { call, type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, checkShutdown, type Need, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { assertAnswered, deposited, Load, sumOfBalances, repeatedCount } from "../load/bank.ts";

const NAMES = ["ann", "ben", "cat", "dan"];
const LOADED = { first: 801, last: 840 };
const TRIP_LIMIT_MS = 45_000;
const RATE = 15;

const transferOf = (index: number, amount: number) => ({ from: 901 + index, to: 951 + index, amount });

type Asked = { client: Caller; index: number; amount: number; key: string };

/** Sends a transfer once, with its own idempotency key. */
const transfer = ({ client, index, amount, key }: Asked) => call(client, "transfer", transferOf(index, amount), key);

/**
 * @param first hash of the version before
 * @param undone collects the requests that were not executed
 */
async function tripBreaker(cluster: LocalCluster, clients: Caller[], folder: string, first: string, undone: Asked[]) {
  const deployed = await cluster.redoubt("app", "deploy", folder);
  expect(deployed.state).toBe("current");
  const startedAt = performance.now();
  const answers = clients.map(async (client, index) => {
    const asked = { client, index, amount: 2, key: randomUUID() };
    const reply = await transfer(asked).catch(() => undefined);
    if (reply?.status !== 403) undone.push(asked);
    return reply?.status ?? 0;
  });
  const breaker = await until("the breaker trips", TRIP_LIMIT_MS, async () => {
    const { breakers } = await cluster.api.applications.status.query();
    return breakers.find(({ state }) => state === "open");
  });
  const ms = Math.round(performance.now() - startedAt);
  const circuit = [breaker.operation, breaker.check, breaker.applicationVersion];
  expect(circuit).toStrictEqual(["transfer", "amount-moved", deployed.hash]);
  const statuses = await Promise.all(answers);
  const [incident] = await until("its incident", 5_000, async () => {
    const open = await cluster.api.incidents.list.query({ limit: 50, openOnly: true });
    const found = open.filter(({ title }) => title.startsWith("Acceptance test suspect"));
    return found.length > 0 ? found : undefined;
  });
  const text = JSON.stringify(incident?.timeline);
  expect(text).toMatch(new RegExp(`redoubt app rollback .to version ${first.slice(0, 12)}`));
  return `tripped after ${ms} ms; answers ${statuses.join(", ")}`;
}

async function assertNobodyHarmed(cluster: LocalCluster, clients: Caller[]) {
  await until("blocks and signatures taken back", 5_000, async () => {
    expect(await cluster.api.blocks.list.query()).toStrictEqual([]);
    expect(await cluster.api.signatures.list.query()).toStrictEqual([]);
    return true;
  });
  for (const [index, client] of clients.entries()) {
    const input = { customer: 901 + index, account: "checking", amount: 1 };
    const { status } = await callUntilAnswered(client, "deposit", input);
    expect(status, `deposit of ${NAMES[index]}`).toBe(200);
  }
}

/**
 * Requests that waited for the rollback succeed with their original key. Those that were closed before the circuit
 * opened report this, and succeed with a new key.
 */
async function assertDone(undone: Asked[]) {
  let anew = 0;
  for (const asked of undone) {
    const reply = await until(`the answer to ${NAMES[asked.index]}`, 30_000, async () => {
      const { status, text } = await transfer(asked);
      return status === 200 || status === 403 || text.includes("Retry with a new key") ? { status, text } : undefined;
    });
    if (reply.status === 200) continue;
    anew++;
    const again = { ...asked, key: randomUUID() };
    await until("the same under another key", 30_000, async () => (await transfer(again)).status === 200);
  }
  return `${undone.length - anew} done under their old keys, ${anew} under new ones`;
}

function checkWrongTest(cluster: LocalCluster, caller: Caller, folder: () => string) {
  const clients: Caller[] = [];
  let load: Load;
  let before = 0;
  let first = "";
  const undone: Asked[] = [];
  const loaded = step(async () => {
    for (const [index, name] of NAMES.entries()) clients.push(await cluster.addClient(name, `127.9.0.${31 + index}`));
    for (const [index, client] of clients.entries())
      expect((await callUntilAnswered(client, "transfer", transferOf(index, 1))).status).toBe(200);
    before = await sumOfBalances(caller, LOADED.first, LOADED.last);
    load = new Load(caller, { ...LOADED, ratePerSecond: RATE, depositsOnly: true });
    first = (await cluster.redoubt("app", "versions")).current;
    await load.answers(RATE);
  });
  const opened = check("a wrong acceptance test opens the circuit breaker, which suggests a rollback", [loaded], () =>
    tripBreaker(cluster, clients, folder(), first, undone),
  );
  check("no block or signature remains", [opened], () => assertNobodyHarmed(cluster, clients));
  check("an open circuit returns 503 and discards no server", [opened], async () => {
    const discarded = await discards(cluster);
    const asked = { client: clients[3] as Caller, index: 3, amount: 3, key: randomUUID() };
    const { status, text } = await transfer(asked);
    expect(status, text).toBe(503);
    expect(text).toMatch(/problems\/withheld/);
    undone.push(asked);
    expect(await discards(cluster)).toBe(discarded);
  });
  const rolledBack = check("after a rollback transfers succeed and no request is lost", [opened], async () => {
    const startedAt = performance.now();
    const restored = await cluster.redoubt("app", "rollback");
    const ms = Math.round(performance.now() - startedAt);
    expect(restored.hash).toBe(first);
    for (const [index, client] of clients.entries()) {
      const { status, text } = await callUntilAnswered(client, "transfer", transferOf(index, 4));
      expect(status, text).toBe(200);
    }
    return `${ms} ms; ${await assertDone(undone)}`;
  });
  return check("deposits were unaffected: all answered, none lost or duplicated", [after([rolledBack])], async () => {
    const asked = await load.finish();
    assertAnswered(asked);
    const sum = await sumOfBalances(caller, LOADED.first, LOADED.last);
    expect(sum - before).toBe(deposited(asked));

    return `${asked.length} deposits, ${repeatedCount(asked)} answered when they were repeated`;
  });
}

const discards = async (cluster: LocalCluster) =>
  (await cluster.api.cluster.events.query({ limit: 500 })).events.filter(
    (event) => event.kind === "server.discarded" && event.verdict === "suspected",
  ).length;

/** @param rolledBack the earlier deployment and rollback, which the audit log must show too */
function checkUpgrade(cluster: LocalCluster, caller: Caller, makeFolder: () => string, rolledBack: Need) {
  let first = "";
  const upgraded = check(
    "a version with a new schema is deployed, rolled back and deployed again under load",
    async () => {
      const folder = makeFolder();
      const before = await sumOfBalances(caller, LOADED.first, LOADED.last);
      first = (await cluster.redoubt("app", "versions")).current;
      const load = new Load(caller, { ...LOADED, ratePerSecond: RATE });
      await load.answers(RATE);
      const report = await cluster.redoubt("app", "check", folder);
      expect(report.problems).toStrictEqual([]);
      expect(report.rollback.sentence).toMatch(/account\/bookings/);
      const times = [];
      for (const direction of ["forward", "back", "forward"]) {
        const startedAt = performance.now();
        const { hash } =
          direction === "back"
            ? await cluster.redoubt("app", "rollback")
            : await cluster.redoubt("app", "deploy", folder);
        times.push(`${direction} ${Math.round(performance.now() - startedAt)} ms`);
        expect(hash === first).toBe(direction === "back");
        await load.answers(2 * RATE);
      }
      const asked = await load.finish();
      assertAnswered(asked);
      const sum = await sumOfBalances(caller, LOADED.first, LOADED.last);
      expect(sum - before).toBe(deposited(asked));
      return `${asked.length} requests, none failed, lost or doubled; ${times.join(", ")}`;
    },
  );
  check("the audit log has every deployment and rollback", [after([rolledBack]), upgraded], async () => {
    const { entries } = await cluster.api.audit.list.query({ limit: 50 });
    const actions = entries.map(({ action }) => action);
    expect(actions.filter((action: string) => action === "applications.deploy").length).toBe(3);
    expect(actions.filter((action: string) => action === "applications.rollback").length).toBe(2);
    const { current, versions } = await cluster.redoubt("app", "versions");
    expect(current).not.toBe(first);
    expect(versions.length).toBe(3);
  });
}

const folders = new ApplicationFolders();
afterAll(() => folders.remove());
const cluster = useCluster();
const { caller } = cluster;

const rolledBack = checkWrongTest(cluster, caller, () => folders.make(2, WRONG_TEST));
checkUpgrade(cluster, caller, () => folders.make(3, WITH_UPGRADE), rolledBack);
checkShutdown(cluster);
