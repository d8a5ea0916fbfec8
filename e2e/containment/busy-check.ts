/** On a busy machine honest requests and servers are slow and must not be blamed. Real faults are still detected, only later. */
import { loadavg } from "node:os";
import { expect } from "vitest";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { addTwenty, freezeLeaseHolder, newCaller } from "./steps.ts";

const CLIENTS = 20;
const COUNTERS = 100;
/** Even on a slow machine, a client that retries gets its reply within this time. */
const ANSWERED_MS = 180_000;
const FOUND_MS = 180_000;

export function checkHonestLoad(cluster: LocalCluster, caller: Caller, requests: number) {
  const loaded = check(`${requests} requests from ${CLIENTS} clients each take effect once`, async () => {
    const callers = await Promise.all(
      Array.from({ length: CLIENTS }, (_, index) => newCaller(cluster, `busy-${requests}-${index + 1}`)),
    );
    const before = await sumOfCounts(caller);
    const startedAt = performance.now();
    const latencies: number[] = [];
    let later = 0;
    let next = 0;
    const work = callers.map(async (each) => {
      for (let number = next++; number < requests; number = next++) {
        const askedAt = performance.now();
        const input = { counter: 1 + (number % COUNTERS), amount: 1 };
        const reply = await callUntilAnswered(each, "add", input, { deadlineMs: ANSWERED_MS });
        expect(reply.status, reply.text).toBe(200);
        later += reply.attempts - 1;
        latencies.push(performance.now() - askedAt);
      }
    });
    await Promise.all(work);
    const seconds = (performance.now() - startedAt) / 1_000;
    expect((await sumOfCounts(caller)) - before).toBe(requests);
    latencies.sort((left, right) => left - right);
    const at = (share: number) => Math.round(latencies[Math.ceil(requests * share) - 1] ?? 0);
    return `${(requests / seconds).toFixed(0)} a second, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, the longest ${at(1)} ms, ${later} retries, load ${loadavg()[0]?.toFixed(0)}`;
  });
  check("the load causes no block, signature, quarantine or discarded server", [loaded], async () => {
    const [hosts, signatures] = [await cluster.api.blocks.list.query(), await cluster.api.signatures.list.query()];
    const quarantine = await cluster.quarantine();
    const discarded = await discards(cluster);
    expect({ hosts, signatures, quarantine, discarded }).toStrictEqual(NOBODY);
    return (await cluster.incidents()).map(({ title }) => title).join("; ") || "no incident";
  });
}

async function sumOfCounts(caller: Caller) {
  const looks = Array.from({ length: COUNTERS }, (_, index) =>
    callUntilAnswered(caller, "look", { counter: index + 1 }, { deadlineMs: ANSWERED_MS }),
  );
  return (await Promise.all(looks)).reduce((sum, { json }) => sum + json.count, 0);
}

const NOBODY = { hosts: [], signatures: [], quarantine: [], discarded: [] };

/** Titles of the incidents about servers that were discarded. */
const discards = async (cluster: LocalCluster): Promise<string[]> =>
  (await cluster.incidents()).map(({ title }) => title).filter((title) => / was discarded/.test(title));

export function checkStoppedServer(cluster: LocalCluster, caller: Caller) {
  check("a frozen execution server is replaced and its requests are answered", async () => {
    const holder = await freezeLeaseHolder(cluster);
    const stoppedAt = performance.now();
    await addTwenty(caller, 300, ANSWERED_MS);
    const answeredMs = performance.now() - stoppedAt;
    await holder.replaced(FOUND_MS);
    expect((await discards(cluster)).length).toBe(1);
    return `all answered after ${answeredMs.toFixed(0)} ms`;
  });
}

export function checkTrueLoop(cluster: LocalCluster, caller: Caller) {
  check("an endless loop is quarantined while other requests are answered", async () => {
    const looping = await newCaller(cluster, "loops");
    const startedAt = performance.now();
    const spin = callUntilAnswered(looping, "spin", { counter: 399 }, { deadlineMs: FOUND_MS });
    await addTwenty(caller, 300, ANSWERED_MS);
    const reply = await spin;
    const foundMs = performance.now() - startedAt;
    expect(reply.status, reply.text).toBe(403);
    // The regulator answers its client without waiting for the manager's database.
    const quarantine = await until("an entry in the manager's list", FOUND_MS, async () => {
      const entries = await cluster.quarantine();
      return entries.length > 0 ? entries : undefined;
    });
    expect(quarantine.map((entry) => [entry.operation, entry.client])).toStrictEqual([["spin", "loops"]]);
    return `found after ${foundMs.toFixed(0)} ms`;
  });
}
