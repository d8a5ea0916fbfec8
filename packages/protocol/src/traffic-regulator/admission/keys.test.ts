import { describe, expect, test } from "vitest";
import { type Dispatched, MEMBERS, Stage } from "../stage.test-support.ts";

const windowMs = 10 * 60_000;
const INPUT = { object: "a" };

/** The write with the key "k", whose reply later requests have pushed out of memory. */
function evicted(configuration = {}): { stage: Stage; first: Dispatched } {
  const stage = new Stage({}, { windowMs, verifiedInMemoryMax: 1, ...configuration });
  const first = stage.dispatch("alice", INPUT, { key: "k" });
  stage.answerAll(first);
  for (const key of ["r1", "r2", "r3"]) stage.answerAll(stage.dispatch("bob", INPUT, { key, operation: "get" }));
  return { stage, first };
}

function outcomeOf(stage: Stage, request: Dispatched) {
  const decision = stage.verified(request);
  if (decision.kind !== "verified") throw new Error("unreachable");
  const { change, replyDigest } = decision;
  return { kind: "verified", change, replyDigest, admittedAt: request.ticket.body.now } as const;
}

const reuse = (stage: Stage) => stage.status(stage.admit("alice", { object: "other" }, { key: "k" }));

describe("a write's key whose reply has left memory", () => {
  test("gets 422 with another input, also after a restart from the journal or from a checkpoint", () => {
    const { stage } = evicted();
    expect(reuse(stage)).toBe(422);
    for (const checkpoint of [undefined, stage.checkpoint()]) {
      stage.restart(checkpoint);
      stage.pass(100);
      expect(reuse(stage)).toBe(422);
    }
  });

  test("gets the first reply as a replay, and its window does not start again", () => {
    const { stage, first } = evicted();
    stage.now += 1_000;
    stage.heartbeat();
    const repeat = stage.admit("alice", INPUT, { key: "k" });
    const outcomes = [{ requestId: first.requestId, outcome: outcomeOf(stage, first) }];
    stage.message("state-master-1", { kind: "outcomes", outcomes });
    stage.answer("state-replica-2", first);
    expect(stage.responses.get(repeat)).toMatchObject({ status: 200, headers: { "idempotent-replayed": "true" } });
    stage.now += windowMs - 500;
    expect(stage.status(stage.admit("alice", INPUT, { key: "k" }))).toBe(410);
  });

  test("is free after the window", () => {
    const { stage } = evicted();
    stage.now += windowMs + 1_000;
    stage.heartbeat();
    expect(stage.dispatch("alice", { object: "other" }, { key: "k" }).attempt).toBe(1);
  });

  test("is not dropped for new keys: they are refused at the limit, while reads and retries go on", () => {
    const { stage } = evicted({ keysMax: 1 });
    const refused = stage.responses.get(stage.admit("bob", INPUT, { key: "new" }));
    expect([refused?.status, refused?.headers["retry-after"]]).toEqual([503, "600"]);
    stage.dispatch("bob", INPUT, { key: "read", operation: "get" });
    expect(reuse(stage)).toBe(422);
    expect(stage.status(stage.admit("alice", INPUT, { key: "k" }))).toBeUndefined();
  });
});

test("a checkpoint without key tables opens", () => {
  const { stage } = evicted();
  const { through, parts } = stage.checkpoint();
  stage.restart({ through, parts: parts.slice(0, 2) });
  expect(stage.core.logs.L2).toBe(1);
});

describe("a request that the masters have forgotten", () => {
  test("is replayed when t+1 members report it, but not one", () => {
    const { stage, first } = evicted();
    const { requestId } = first;
    stage.now += 10;
    const repeat = stage.admit("alice", INPUT, { key: "k" });
    stage.message("state-master-1", { kind: "outcomes", outcomes: [{ requestId, outcome: { kind: "unknown" } }] });
    const { change, replyDigest, admittedAt } = outcomeOf(stage, first);
    const earlier = { attempt: 1, changeDigest: change.digest, replyDigest, admittedAt };
    const report = { requestId, attempt: 1, executionServer: first.server, reason: "obsolete-request", detail: "" };
    const states = ["state-replica-1", "state-replica-2"].map((member) => {
      stage.message(member, { kind: "refusalReport", ...report, earlier });
      return stage.core.describe(requestId)?.state;
    });
    expect(states).toEqual(["running", "fetching"]);
    stage.answer("state-replica-2", first);
    expect(stage.responses.get(repeat)).toMatchObject({ status: 200, headers: { "idempotent-replayed": "true" } });
  });

  test("and that the members have fenced is closed again, without discarding a server", () => {
    const stage = new Stage();
    const { requestId } = stage.dispatch("alice", INPUT, { key: "k" });
    for (let round = 0; round < 4; round++) {
      const last = stage.dispatches.at(-1) as Dispatched;
      const report = { requestId, attempt: last.attempt, executionServer: last.server, reason: "fenced", detail: "" };
      for (const member of MEMBERS) stage.message(member, { kind: "refusalReport", ...report });
      stage.executionFailed(last, "refused");
      stage.pass(50);
    }
    expect(stage.core.describe(requestId)?.state).toBe("closing");
    expect(stage.factsOf("discardServer")).toEqual([]);
  });
});
