import { describe, expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { computeRequestId } from "../../digests.ts";
import { type Dispatched, Stage } from "../stage.test-support.ts";

const windowMs = 10 * 60_000;
const INPUT = { object: "a" };

const plainIdOf = ({ ticket: { body } }: Dispatched) =>
  computeRequestId(nodeHasher, "alice", "k", body.operation, body.inputDigest);

test("a request's ID cannot be computed from its client, key and input", () => {
  const request = new Stage().dispatch("alice", INPUT, { key: "k" });
  expect(request.requestId).not.toBe(plainIdOf(request));
});

test("a regulator that cannot read its key admits no request with an idempotency key", () => {
  const stage = new Stage();
  stage.deriveKey = () => undefined;
  stage.restart();
  stage.pass(100);
  expect(stage.status(stage.admit("alice", INPUT, { key: "k" }))).toBe(503);
  expect(stage.dispatches).toEqual([]);
});

describe("a write that is stored under its plain ID", () => {
  function stored(laterReads: number): { stage: Stage; first: Dispatched } {
    const stage = new Stage({}, { windowMs, verifiedInMemoryMax: 1 });
    const { deriveKey } = stage;
    stage.deriveKey = undefined;
    stage.restart();
    stage.pass(100);
    const first = stage.dispatch("alice", INPUT, { key: "k" });
    expect(first.requestId).toBe(plainIdOf(first));
    stage.answerAll(first);
    for (let read = 0; read < laterReads; read++)
      stage.answerAll(stage.dispatch("bob", INPUT, { key: `r${read}`, operation: "get" }));
    stage.deriveKey = deriveKey;
    stage.restart();
    stage.pass(100);
    return { stage, first };
  }

  function report(stage: Stage, request: Dispatched): void {
    const decision = stage.verified(request);
    if (decision.kind !== "verified") throw new Error("unreachable");
    const { change, replyDigest } = decision;
    const outcome = { kind: "verified", change, replyDigest, admittedAt: request.ticket.body.now } as const;
    stage.message("state-master-1", { kind: "outcomes", outcomes: [{ requestId: request.requestId, outcome }] });
  }

  function afterTheWindow(): { stage: Stage; first: Dispatched; retry: string; dispatched: number } {
    const { stage, first } = stored(3);
    stage.now += windowMs + 1_000;
    stage.heartbeat();
    const dispatched = stage.dispatches.length;
    return { stage, first, dispatched, retry: stage.admit("alice", INPUT, { key: "k" }) };
  }

  test("is replayed from L2", () => {
    const { stage } = stored(0);
    const retry = stage.admit("alice", INPUT, { key: "k" });
    expect(stage.responses.get(retry)).toMatchObject({ status: 200, headers: { "idempotent-replayed": "true" } });
  });

  test("is replayed after its reply has left memory", () => {
    const { stage, first } = stored(3);
    const retry = stage.admit("alice", INPUT, { key: "k" });
    report(stage, first);
    stage.answer("state-replica-2", first);
    expect(stage.responses.get(retry)).toMatchObject({ status: 200, headers: { "idempotent-replayed": "true" } });
  });

  test("gets 410 after the window, and does not run again", () => {
    const { stage, first, retry, dispatched } = afterTheWindow();
    report(stage, first);
    expect([stage.status(retry), stage.dispatches.length]).toEqual([410, dispatched]);
  });

  test("runs under a keyed ID if the masters know neither ID", () => {
    const { stage, first, dispatched } = afterTheWindow();
    const keyedId = new Stage().dispatch("alice", INPUT, { key: "k" }).requestId;
    const runs = [first.requestId, keyedId].map((requestId) => {
      stage.message("state-master-1", { kind: "outcomes", outcomes: [{ requestId, outcome: { kind: "unknown" } }] });
      return stage.dispatches.slice(dispatched).map((each) => each.requestId);
    });
    expect(runs).toEqual([[], [keyedId]]);
  });
});
