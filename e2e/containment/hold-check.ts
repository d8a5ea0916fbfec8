/**
 * Requests held for review (ADR 0021). The sender gets 202, nothing takes effect, and the hold survives a crash of the regulator. A
 * released request runs once. One that is confirmed as an attack, fails again or expires is rejected permanently. Other clients are
 * served throughout.
 */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import { type Caller, callUntilAnswered, type Json, type Reply, send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { Bystanders } from "./bystanders.ts";
import { attributionOf, newCaller } from "./steps.ts";

export type Listed = { requestId: string; client: string; state: string; heldUntil?: string };
export type Held = {
  owner: Caller;
  client: string;
  operation: string;
  counter: number;
  key: string;
  reply: Reply;
  requestId: string;
};

/** The hold time of `add-unless-empty` in the contract. */
const HOLD_MS = 600_000;
const SHORT_HOLD_MS = 4_000;
const ATTEMPTS_MAX = 3;
const LIMIT_MS = 60_000;
/** The allowed delay after a hold expires, while the masters close the request and the manager is notified. */
const LATE_MS = 10_000;
const CLOCKS_MS = 50;

/** No other check on this cluster uses these counters. */
const COUNTERS = { released: 381, confirmed: 382, failing: 383, expiring: 384, filled: 385 };
const BYSTANDERS = [391, 392, 393];

export function checkHold(cluster: LocalCluster, caller: Caller) {
  const bystanders = new Bystanders();
  let first: Held;
  let second: Held;
  const firstHeld = check("hold: a crafted request gets 202 and an ID that only its sender can look up", async () => {
    const owner = await newCaller(cluster, "held-1", "127.9.0.21");
    const beside = await Promise.all(BYSTANDERS.map((counter) => newCaller(cluster, `beside-held-${counter}`)));
    for (const [index, client] of beside.entries()) bystanders.start(client, BYSTANDERS[index] ?? 0);
    // The sender of an operation that has never worked would be blocked.
    const counter = COUNTERS.filled;
    await ask(caller, "add", { counter, amount: 1 });
    for (const operation of ["add-unless-empty", "add-unless-empty-soon"])
      expect((await ask(caller, operation, { counter })).status).toBe(200);
    const startedAt = performance.now();
    first = await sendHeld(owner, "held-1", "add-unless-empty", COUNTERS.released, HOLD_MS);
    const heldAfter = performance.now() - startedAt;
    await checkPrivacy(cluster, caller, first);
    await checkListed(cluster, first);
    return `held after ${heldAfter.toFixed(0)} ms`;
  });
  let expiring: Held;
  const restarted = check("hold: requests are still held after kill -9 of the regulator", [firstHeld], async () => {
    const [owner, other] = await Promise.all([
      newCaller(cluster, "held-2", "127.9.0.22"),
      newCaller(cluster, "held-3", "127.9.0.23"),
    ]);
    [second, expiring] = await Promise.all([
      sendHeld(owner, "held-2", "add-unless-empty", COUNTERS.confirmed, HOLD_MS),
      sendHeld(other, "held-3", "add-unless-empty-soon", COUNTERS.expiring, SHORT_HOLD_MS),
    ]);
    const { name, seconds } = await cluster.killServer(({ component }) => component === "traffic-regulator", LIMIT_MS);
    for (const held of [first, second]) {
      const seen = await lookUp(held.owner, held.requestId);
      expect([seen.status, seen.json]).toStrictEqual([200, held.reply.json]);
      expect((await lookUp(caller, held.requestId)).status).toBe(404);
      expect(await countOf(caller, held.counter)).toBe(0);
    }
    return `${name} back after ${seconds.toFixed(1)} s`;
  });
  check("hold: a request that is not released in time is rejected", [restarted], async () => {
    const { heldUntil } = expiring.reply.json;
    const { state } = await until("it expired", SHORT_HOLD_MS + LATE_MS, async () => {
      const listed = await cluster.api.quarantine.item.query({ requestId: expiring.requestId });
      return listed.state === "new" ? undefined : listed;
    });
    expect(state).toBe("expired");
    await checkRejected(expiring);
    const told = (await cluster.events()).find(
      (event) => event.kind === "quarantine.changed" && event.requestId === expiring.requestId,
    );
    const late = Date.parse(told?.at ?? "") - heldUntil;
    assert.ok(late >= -CLOCKS_MS && late <= LATE_MS, `${late} ms after its time`);
    await refusedDecision(cluster, expiring.requestId, "release");
    expect(await countOf(caller, expiring.counter)).toBe(0);
    return `${late} ms after its time`;
  });
  const released = check("hold: two concurrent releases run the request once", [firstHeld], () =>
    checkReleased(cluster, caller, first),
  );
  const failedAgain = check("hold: a released request that fails again is rejected as a new case", [released], () =>
    checkFailsAgain(cluster, caller, first),
  );
  const confirmed = check("hold: a confirmed attack is rejected and its sender is blocked", [restarted], () =>
    checkConfirmed(cluster, caller, second),
  );
  check("hold: other clients were served throughout", [firstHeld, after([failedAgain, confirmed])], () =>
    bystanders.end(),
  );
}

async function sendHeld(
  owner: Caller,
  client: string,
  operation: string,
  counter: number,
  holdMs: number,
): Promise<Held> {
  const key = `crafted-${counter}`;
  const askedAt = Date.now();
  const reply = await ask(owner, operation, { counter }, key);
  expect(reply.status, reply.text).toBe(202);
  const requestId = reply.headers["redoubt-request-id"] as string;
  expect(reply.headers.location).toBe(`/v1/requests/${requestId}`);
  const { heldUntil, ...told } = reply.json;
  expect(told).toStrictEqual({ requestId, operation, state: "held" });
  assert.ok(heldUntil >= askedAt + holdMs - CLOCKS_MS && heldUntil <= Date.now() + holdMs + CLOCKS_MS, reply.text);
  return { owner, client, operation, counter, key, reply, requestId };
}

/** Only the owner can look up a held request, from any address and repeatedly, and it sees only the state. */
async function checkPrivacy(
  cluster: LocalCluster,
  caller: Caller,
  { owner, operation, counter, key, reply, requestId }: Held,
) {
  const seen = await lookUp(owner, requestId);
  expect([seen.status, seen.json]).toStrictEqual([200, reply.json]);
  const stranger = await lookUp(caller, requestId);
  expect([stranger.status, stranger.json.type.split("/").at(-1)]).toStrictEqual([404, "unknown-request"]);
  const again = await ask(owner, operation, { counter }, key);
  expect([again.status, again.text]).toStrictEqual([202, reply.text]);
  expect((await ask(owner, "look", { counter })).status, "stored data is the cause, not the sender").toBe(200);
  const { guilty, evidence } = await attributionOf(cluster, requestId);
  expect(guilty).toBe("request");
  const processes = new Set(evidence.runs.map(({ server, incarnation }: Json) => `${server} ${incarnation}`));
  assert.ok(processes.size === evidence.runs.length && processes.size <= ATTEMPTS_MAX, JSON.stringify(evidence.runs));
}

async function checkListed(cluster: LocalCluster, { requestId, reply, client }: Held) {
  const listed = await until("it is listed", 10_000, async () => {
    const value = await cluster.redoubt("quarantine", "list");
    return value.find((entry: Listed) => entry.requestId === requestId);
  });
  expect([listed.client, listed.state]).toStrictEqual([client, "new"]);
  expect(Date.parse(listed.heldUntil ?? "")).toBe(reply.json.heldUntil);
}

async function checkReleased(cluster: LocalCluster, caller: Caller, held: Held) {
  const { owner, operation, counter, key, requestId } = held;
  const added = await ask(caller, "add", { counter, amount: 5 });
  expect(added.json.count, "what is held keeps nobody from its object").toBe(5);
  const orders = await Promise.all([decide(cluster, requestId, "release"), decide(cluster, requestId, "release")]);
  expect(orders.map(({ code }) => code === 0).sort(), "a decision is taken once").toStrictEqual([false, true]);
  const releasedAt = performance.now();
  const seen = await until("the outcome", LIMIT_MS, async () => {
    const reply = await lookUp(owner, requestId);
    return reply.json.state === "verified" ? reply : undefined;
  });
  const afterMs = performance.now() - releasedAt;
  const result = { counter, count: 6 };
  expect(seen.json).toStrictEqual({ requestId, operation, state: "verified", status: 200, body: result });
  const again = await ask(owner, operation, { counter }, key);
  expect([again.status, again.json, again.headers["redoubt-request-id"]]).toStrictEqual([200, result, requestId]);
  const seenByOwner = await ask(owner, "look", { counter });
  expect([seenByOwner.status, seenByOwner.json]).toStrictEqual([200, result]);
  const { state, heldUntil } = await cluster.api.quarantine.item.query({ requestId });
  expect([state, heldUntil]).toStrictEqual(["released", null]);
  await refusedDecision(cluster, requestId, "confirm");
  expect((await lookUp(caller, requestId)).status).toBe(404);
  expect(await consequencesOf(cluster, held)).toStrictEqual({ blocked: 0, signatures: 0 });
  return `the reply ${afterMs.toFixed(0)} ms after the order`;
}

/** The same client sends another crafted request, which still fails when it is released. */
async function checkFailsAgain(cluster: LocalCluster, caller: Caller, { owner, client, operation }: Held) {
  const held = await sendHeld(owner, client, operation, COUNTERS.failing, HOLD_MS);
  await until("it is listed", 10_000, () => cluster.api.quarantine.item.query({ requestId: held.requestId }));
  expect((await decide(cluster, held.requestId, "release")).code).toBe(0);
  await checkRejected(held);
  const listed = await until("it is listed anew", 10_000, async () => {
    const now = await cluster.api.quarantine.item.query({ requestId: held.requestId });
    return now.state === "new" ? now : undefined;
  });
  expect([listed.heldUntil, listed.onQuarantine], "held once only").toStrictEqual([null, "reject"]);
  expect((await cluster.api.requests.show.query({ requestId: held.requestId })).log).toBe("L1");
  expect(await consequencesOf(cluster, held)).toStrictEqual({ blocked: 0, signatures: 0 });
  expect(await countOf(caller, held.counter)).toBe(0);
}

async function checkConfirmed(cluster: LocalCluster, caller: Caller, held: Held) {
  const { requestId, counter, owner } = held;
  // The request would now succeed, so the counter would show if it ran.
  await ask(caller, "add", { counter, amount: 5 });
  expect((await decide(cluster, requestId, "confirm")).code).toBe(0);
  await checkRejected(held, true);
  expect((await cluster.api.quarantine.item.query({ requestId })).state).toBe("confirmed");
  await refusedDecision(cluster, requestId, "release");
  assert.ok((await consequencesOf(cluster, held)).blocked > 0);
  expect((await ask(owner, "look", { counter })).status).toBe(403);
  expect(await countOf(caller, counter)).toBe(5);
}

/** Once the masters have closed the request, retries get 403. So do look-ups, if its owner is blocked. */
async function checkRejected({ owner, operation, counter, key, requestId }: Held, isBlocked = false) {
  await until("the definite rejection", LIMIT_MS, async () => {
    const reply = await lookUp(owner, requestId);
    return (isBlocked ? reply.status === 403 : reply.json.state === "rejected") || undefined;
  });
  expect((await ask(owner, operation, { counter }, key)).status).toBe(403);
}

const lookUp = (caller: Caller, requestId: string) =>
  until("an answer to who asks", LIMIT_MS, async () => {
    const reply = await send(caller, `/v1/requests/${requestId}`, { method: "GET" });
    return reply.status < 500 ? reply : undefined;
  });

const ask = (caller: Caller, operation: string, input: unknown, idempotencyKey?: string) =>
  callUntilAnswered(caller, operation, input, {
    deadlineMs: LIMIT_MS,
    idempotencyKey,
  });

const countOf = async (caller: Caller, counter: number) => (await ask(caller, "look", { counter })).json.count;

/** Decides on the command line, as an administrator would. */
const decide = (cluster: LocalCluster, requestId: string, decision: "release" | "confirm") =>
  cluster.command(["quarantine", decision, requestId, "--reason", "looked at it", "--json"]);

async function refusedDecision(cluster: LocalCluster, requestId: string, decision: "release" | "confirm") {
  await assert.rejects(
    cluster.api.quarantine[decision].mutate({ requestId, reason: "looked at it" }),
    /a decision is taken once/,
  );
}

/** @returns the active blocks of its sender, and its signatures */
async function consequencesOf(
  cluster: LocalCluster,
  { client, owner, requestId }: Held,
): Promise<{ blocked: number; signatures: number }> {
  const [hosts, signatures] = [await cluster.api.blocks.list.query(), await cluster.api.signatures.list.query()];
  return {
    blocked: hosts.filter((block) => block.client === client || block.host === owner.localAddress).length,
    signatures: signatures.filter((signature) => signature.requestId === requestId).length,
  };
}
