/**
 * An input makes the acceptance test itself loop (drill A36). The request is closed, no client or server is blamed, and other requests
 * are served meanwhile.
 */
import { expect } from "vitest";
import { call, type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { addTwenty, attributionOf, newCaller } from "./steps.ts";

const CLIENT = "hangs-the-test";
/** Hours of computation. */
const ROUNDS = 1_000_000_000_000;
const LIMIT_MS = 60_000;

export function checkUntestable(cluster: LocalCluster, caller: Caller) {
  check("a request that hangs the acceptance test is closed, and others are served", async () => {
    const client = await newCaller(cluster, CLIENT, "127.9.0.14");
    const right = await callUntilAnswered(
      client,
      "check-slowly",
      { counter: 250, rounds: 1 },
      { deadlineMs: LIMIT_MS },
    );
    expect(right.status, right.text).toBe(200);
    const askedAt = Date.now();
    const withheld = untilWithheld(client);
    await addTwenty(caller, 260, LIMIT_MS);
    const reply = await withheld;
    const closedAfter = Date.now() - askedAt;
    const requestId = reply.headers["redoubt-request-id"] as string;
    const { guilty, servers, check } = await attributionOf(cluster, requestId, LIMIT_MS);
    expect([guilty, servers, check]).toStrictEqual(["acceptance-test", [], "acceptance-test-ended"]);
    const value = await cluster.quarantine();
    const [entry] = value.filter(({ client: who }) => who === CLIENT);
    expect(entry?.operation, JSON.stringify(value)).toBe("check-slowly");
    const ended = (await cluster.events()).filter(
      ({ kind, at }) => ["server.discarded", "host.blocked"].includes(kind) && Date.parse(at) >= askedAt,
    );
    expect(ended).toStrictEqual([]);
    const still = await callUntilAnswered(client, "look", { counter: 250 }, { deadlineMs: LIMIT_MS });
    expect([still.status, still.json.count]).toStrictEqual([200, right.json.count]);
    return `closed after ${closedAfter} ms`;
  });
}

const untilWithheld = (client: Caller) =>
  until("the definite answer", LIMIT_MS, async () => {
    const reply = await call(client, "check-slowly", { counter: 250, rounds: ROUNDS }, "never-tested");
    return reply.status === 503 && reply.json?.type?.endsWith("/withheld") ? reply : undefined;
  });
