/**
 * A poison request crashes whatever runs it, among many concurrent good requests. The good ones take effect and are answered. Only the
 * poison request is quarantined, after at most three attempts on different processes.
 */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import { call, type Caller, callUntilAnswered, type Json, type Reply } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, type Need } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { attributionOf, newCaller } from "./steps.ts";

const GOOD = 200;
const CLIENTS = 4;
const LIMIT_MS = 60_000;
const ATTEMPTS_MAX = 3;
const POLL_MS = 5;

export function checkPoison(
  cluster: LocalCluster,
  caller: Caller,
  poison: { operation: string; ends: string; client: string; address: string; counter: number; needs?: Need[] },
) {
  const { operation, ends, client, address, counter, needs = [] } = poison;
  let rejection: Reply;
  let poisonedAt = 0;
  let listedBefore: Json[] = [];
  const poisoned = check(
    `${operation}: ${GOOD} good requests succeed beside one that crashes ${ends}`,
    needs,
    async () => {
      listedBefore = await cluster.quarantine();
      const callers = await goodCallers(cluster, caller, operation);
      const poisoner = await newCaller(cluster, client, address);
      const before = await countsOf(caller);
      const latencies: number[] = [];
      const good = before.map(async (_, index) => {
        const startedAt = performance.now();
        const input = { counter: index + 1, amount: 1 };
        const reply = await callUntilAnswered(callers[index % CLIENTS] as Caller, "add", input, {
          deadlineMs: LIMIT_MS,
        });
        latencies.push(performance.now() - startedAt);
        return reply;
      });
      // The poison arrives among the others.
      await until("the first reply", LIMIT_MS, () => latencies.length > 0, POLL_MS);
      poisonedAt = Date.now();
      const poisonous = callUntilAnswered(poisoner, operation, { counter }, { deadlineMs: LIMIT_MS });
      const replies = await Promise.all(good);
      const goodMs = Math.max(...latencies);
      rejection = await poisonous;
      for (const [index, reply] of replies.entries()) {
        expect(reply.status, reply.text).toBe(200);
        expect(reply.json.count, reply.text).toBe(before[index] + 1);
      }
      const after = await countsOf(caller);
      expect(after).toStrictEqual(before.map((count) => count + 1));
      latencies.sort((left, right) => left - right);
      const p99 = latencies[Math.ceil(GOOD * 0.99) - 1];
      const p50 = latencies[GOOD / 2];
      return `p50 ${p50?.toFixed(0)} ms, p99 ${p99?.toFixed(0)} ms, the last after ${goodMs.toFixed(0)} ms`;
    },
  );
  check(
    `${operation}: it is quarantined after at most ${ATTEMPTS_MAX} attempts on different processes`,
    [poisoned],
    async () => {
      expect(rejection.status, rejection.text).toBe(403);
      const requestId = rejection.headers["redoubt-request-id"] as string;
      const { guilty, check, evidence } = await attributionOf(cluster, requestId);
      expect(guilty).toBe("request");
      expect(check, `it did not end ${ends}`).not.toBe("timeout");
      const { runs } = evidence;
      const processes = runs.map(({ server, incarnation }: Json) => `${server} ${incarnation}`);
      assert.ok(processes.length <= ATTEMPTS_MAX, JSON.stringify(runs));
      expect(new Set(processes).size, processes.join(", ")).toBe(processes.length);
      return `${check}: ${processes.join(", ")}`;
    },
  );
  check(`${operation}: it ends at most ${ATTEMPTS_MAX} execution servers in all`, [poisoned], async () => {
    await cluster.ready();
    const ended = (await cluster.events()).filter(
      (event) =>
        event.kind === "server.state" &&
        event.component === "execution-server" &&
        event.to === "down" &&
        Date.parse(event.at) >= poisonedAt,
    );
    expect(ended.length).toBeGreaterThan(0);
    expect(ended.length, JSON.stringify(ended)).toBeLessThanOrEqual(ATTEMPTS_MAX);
    return `${ended.length} ended`;
  });
  check(`${operation}: no other client is quarantined or blocked`, [poisoned], async () => {
    const value = await cluster.quarantine();
    const known = new Set(listedBefore.map(({ requestId }) => requestId));
    const added = value.filter(({ requestId }) => !known.has(requestId));
    expect(added.map((entry) => [entry.operation, entry.client])).toStrictEqual([[operation, client]]);
    const reply = await call(caller, "look", { counter: 1 });
    expect(reply.status, reply.text).toBe(200);
  });
}

/** Several clients, as good requests come from several. */
async function goodCallers(cluster: LocalCluster, caller: Caller, prefix: string) {
  const callers = [caller];
  while (callers.length < CLIENTS) callers.push(await newCaller(cluster, `good-${prefix}-${callers.length}`));
  return callers;
}

async function countsOf(caller: Caller) {
  const looks = Array.from({ length: GOOD }, (_, index) =>
    callUntilAnswered(caller, "look", { counter: index + 1 }, { deadlineMs: LIMIT_MS }),
  );
  return (await Promise.all(looks)).map(({ json }) => json.count);
}
