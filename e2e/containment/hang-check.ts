/**
 * A handler hangs, and a whole execution server is frozen. The server is detected at the operation's deadline and replaced, and its other
 * requests run elsewhere.
 */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { addTwenty, discardAfter, freezeLeaseHolder, newCaller } from "./steps.ts";

/** The deadline of `hang` in the contract. */
const DEADLINE_MS = 1_000;
const TOLERANCE = 0.1;
/** Time for the node agent to report the process's CPU use, and for the event to reach the feed. */
const REPORTED_MS = 750;
/** The replicas of an idle cluster are probed this long before a missed deadline counts. */
const PROBED_MS = 500;
/** On a busy machine, an inconclusive probe is repeated after half of the elapsed time. */
const SECOND_CHECK = 1.5;

export function checkHang(cluster: LocalCluster, caller: Caller) {
  check(`a hung handler is detected at its deadline of ${DEADLINE_MS} ms`, async () => {
    const hanging = await newCaller(cluster, "hangs", "127.9.0.13");
    const askedAt = Date.now();
    const answer = callUntilAnswered(hanging, "hang", { counter: 398 }, { deadlineMs: 60_000 });
    const event = await discardAfter(cluster, askedAt);
    const reply = await answer;
    expect(reply.status, reply.text).toBe(403);
    const foundAfter = await firstLasted(cluster, reply.headers["redoubt-request-id"] as string);
    assert.ok(foundAfter >= DEADLINE_MS * (1 - TOLERANCE), `found after ${foundAfter} ms`);
    assert.ok(foundAfter <= DEADLINE_MS + REPORTED_MS, `found after ${foundAfter} ms`);
    return `found after ${foundAfter} ms: ${event.cause}`;
  });
  check(
    "a frozen execution server is detected at the deadline and replaced, and its requests are answered",
    async () => {
      const holder = await freezeLeaseHolder(cluster);
      const askedAt = Date.now();
      await addTwenty(caller, 300, 30_000);
      const servedAfter = Date.now() - askedAt;
      const event = await discardAfter(cluster, askedAt);
      const foundAfter = Date.parse(event.at) - askedAt;
      expect(event.server).toBe(holder.name);
      // The timeout adapts to recent latencies, and the cause states its value.
      const [, limitMs] = event.cause.match(/no change within (\d+) ms, and its process was stopped/) ?? [];
      const detail = `found after ${foundAfter} ms: ${event.cause}`;
      assert.ok(
        foundAfter >= Number(limitMs) && foundAfter <= SECOND_CHECK * Number(limitMs) + PROBED_MS + REPORTED_MS,
        detail,
      );
      await holder.replaced(15_000);
      return `found after ${foundAfter} ms, all answered after ${servedAfter} ms`;
    },
  );
}

/** @returns milliseconds from its first dispatch until it was found to have failed */
const firstLasted = (cluster: LocalCluster, requestId: string): Promise<number> =>
  until(
    "the evidence",
    10_000,
    async () => (await cluster.api.requests.show.query({ requestId })).attributions[0]?.evidence.runs[0]?.lastedMs,
  );
