/**
 * An execution server floods the state replicas with valid-looking requests. It is shut down within five seconds, and other clients' p99
 * latency stays below three times its former value or half a second.
 */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, type Need } from "../harness/suite.ts";
import { pause } from "../harness/wait.ts";
import { discardAfter, newCaller } from "./steps.ts";

/** Long enough for a p99 over 500 requests, a few of which overlap with the flood. */
const PERIOD_MS = 10_000;
const EVERY_MS = 20;
const SHUT_DOWN_MS = 5_000;
const FACTOR = 3;
/** The replacement server competes with requests for CPU while it starts, which can take this long. */
const BEARABLE_MS = 500;
const LIMIT_MS = 30_000;

/** @param escapable installs execution servers that can flood */
export function checkFlood(cluster: LocalCluster, caller: Caller, escapable: Need) {
  check(`a flooding lease holder is shut down within ${SHUT_DOWN_MS} ms`, [escapable], async () => {
    const flooding = await newCaller(cluster, "floods", "127.9.0.14");
    const askedAt = Date.now();
    const answer = callUntilAnswered(flooding, "flood", { counter: 397 }, { deadlineMs: LIMIT_MS });
    const [reply, shutDownMs] = await Promise.all([answer, shutDownAfter(cluster, askedAt)]);
    expect(reply.status, reply.text).toBe(200);
    return `shut down after ${shutDownMs} ms`;
  });
  check(
    `a flooding spare is shut down within ${SHUT_DOWN_MS} ms, and p99 stays below ${FACTOR} times its former value or ${BEARABLE_MS} ms`,
    [escapable],
    async () => {
      const first = await floodBySpare(cluster, caller);
      if (first.isBearable) return first.figures;
      // Five of 500 requests determine the p99, so other work on the machine can spoil one measurement. The check fails
      // only if two of three floods exceed the limit.
      const more = [await floodBySpare(cluster, caller), await floodBySpare(cluster, caller)];
      const figures = [first, ...more].map((flood) => flood.figures).join("; ");
      assert.ok(
        more.every(({ isBearable }) => isBearable),
        figures,
      );
      return figures;
    },
  );
}

async function floodBySpare(cluster: LocalCluster, caller: Caller): Promise<{ isBearable: boolean; figures: string }> {
  const spare = await cluster.server(
    ({ component, role }) => component === "execution-server" && role !== "lease holder",
    20_000,
  );
  await latencies(caller, PERIOD_MS / 2);
  const before = p99(await latencies(caller, PERIOD_MS));
  const load = latencies(caller, PERIOD_MS);
  const askedAt = Date.now();
  process.kill(spare.pid, "SIGUSR2");
  const [during, shutDownMs] = await Promise.all([load, shutDownAfter(cluster, askedAt)]);
  const worst = p99(during);
  return {
    isBearable: worst < Math.max(FACTOR * before, BEARABLE_MS),
    figures: `shut down after ${shutDownMs} ms, p99 ${before.toFixed(0)} ms before, ${worst.toFixed(0)} ms during`,
  };
}

/**
 * @param since milliseconds since 1970
 * @returns milliseconds until a server was discarded for a flood
 */
async function shutDownAfter(cluster: LocalCluster, since: number): Promise<number> {
  const event = await discardAfter(cluster, since);
  expect(event.cause).toMatch(/flood/);
  const shutDownMs = Date.parse(event.at) - since;
  assert.ok(shutDownMs <= SHUT_DOWN_MS, `${shutDownMs} ms`);
  return shutDownMs;
}

/**
 * Sends requests at a steady rate, without waiting for earlier replies.
 * @returns milliseconds, ascending
 */
async function latencies(caller: Caller, durationMs: number): Promise<number[]> {
  const asked = [];
  const until = performance.now() + durationMs;
  for (let index = 0; performance.now() < until; index++) {
    const startedAt = performance.now();
    const input = { counter: (index % 100) + 200, amount: 1 };
    asked.push(
      callUntilAnswered(caller, "add", input, { deadlineMs: LIMIT_MS }).then(() => performance.now() - startedAt),
    );
    await pause(EVERY_MS);
  }
  return (await Promise.all(asked)).sort((left, right) => left - right);
}

const p99 = (ascending: number[]) => ascending[Math.ceil(ascending.length * 0.99) - 1] as number;
