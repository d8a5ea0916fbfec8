import { describe, expect, test } from "vitest";
import { PASS, Stage } from "../../stage.test-support.ts";
import { STALLED_MS } from "./quorum.ts";

const MORE_THAN_STALLED_MS = STALLED_MS + 600;

/** Releases a write, so that the regulator has a request with which to probe silent members. */
function stageAtWork(): Stage {
  const stage = new Stage();
  const first = stage.dispatch("alice", { object: "a" });
  stage.answerAll(first);
  expect(stage.status(first.exchange)).toBe(200);
  return stage;
}

/** Lets time pass while these members send heartbeats and the masters optionally decide. */
function passWith(stage: Stage, ms: number, members: readonly string[], mastersDecide: boolean): void {
  for (let passed = 0; passed < ms; passed += 100) {
    if (mastersDecide) stage.decide();
    for (const member of members) stage.signOfLife(member);
    stage.pass(100);
  }
}

describe("when quorum is lost", () => {
  test("more than t silent members: waiting clients get 503 before the deadline; the request stays in L3", () => {
    const stage = stageAtWork();
    const waiting = stage.dispatch("alice", { object: "a" }, { key: "k" });
    stage.answer("state-replica-1", waiting, { verdict: PASS });
    passWith(stage, MORE_THAN_STALLED_MS, ["state-replica-1"], true);
    const response = stage.responses.get(waiting.exchange);
    expect(response?.status).toBe(503);
    expect(response?.headers["retry-after"]).toBe("2");
    expect(response?.bodyText).toContain("below-quorum");
    expect(response?.bodyText).toContain("same Idempotency-Key");
    expect(stage.core.isBelowQuorum).toBe(true);
    expect(stage.core.logs.L3).toBe(1);
  });

  test("members that fall silent over a large request get 30 s", () => {
    const stage = stageAtWork();
    stage.dispatch("alice", { object: "a", rows: "x".repeat(60_000) });
    passWith(stage, 29_000, [], true);
    expect(stage.core.isBelowQuorum).toBe(false);
    passWith(stage, 2_000, [], true);
    expect(stage.core.isBelowQuorum).toBe(true);
  });

  test("new requests get 503 at once and are not admitted; a retry of an admitted one gets 503 too", () => {
    const stage = stageAtWork();
    stage.dispatch("alice", { object: "a" }, { key: "k" });
    passWith(stage, MORE_THAN_STALLED_MS, [], true);
    const admitted = stage.journal.filter(({ kind }) => kind === "admitted").length;
    const fresh = stage.admit("alice", { object: "b" });
    expect(stage.status(fresh)).toBe(503);
    expect(stage.responses.get(fresh)?.bodyText).toContain("not admitted");
    expect(stage.journal.filter(({ kind }) => kind === "admitted")).toHaveLength(admitted);
    const repeat = stage.admit("alice", { object: "a" }, { key: "k" });
    expect(stage.status(repeat)).toBe(503);
  });

  test("when the members return, a retry gets the reply and new requests are admitted", () => {
    const stage = stageAtWork();
    const waiting = stage.dispatch("alice", { object: "a" }, { key: "k" });
    passWith(stage, MORE_THAN_STALLED_MS, [], true);
    expect(stage.status(waiting.exchange)).toBe(503);
    stage.answerAll(waiting);
    expect(stage.core.isBelowQuorum).toBe(false);
    expect(stage.status(stage.admit("alice", { object: "a" }, { key: "k" }))).toBe(200);
    const next = stage.dispatch("alice", { object: "b" });
    stage.answerAll(next);
    expect(stage.status(next.exchange)).toBe(200);
  });

  test("no execution server is blamed for members that crashed just as it was given a request", () => {
    const stage = stageAtWork();
    stage.dispatch("alice", { object: "a" });
    passWith(stage, MORE_THAN_STALLED_MS, [], true);
    expect(stage.factsOf("discardServer")).toEqual([]);
  });

  test("t members missing and no majority of the masters: 503, until the masters decide again", () => {
    const stage = stageAtWork();
    const two = ["state-replica-1", "state-replica-2"];
    const waiting = stage.dispatch("alice", { object: "a" }, { key: "k" });
    for (const member of two) stage.answer(member, waiting, { verdict: PASS });
    passWith(stage, MORE_THAN_STALLED_MS, two, false);
    expect(stage.status(waiting.exchange)).toBe(503);
    stage.decide(stage.verified(waiting));
    expect(stage.status(stage.admit("alice", { object: "a" }, { key: "k" }))).toBe(200);
    expect(stage.core.isBelowQuorum).toBe(false);
  });

  test("an epoch stays unsettled while t members are silent: those are named", () => {
    const stage = stageAtWork();
    stage.dispatch("alice", { object: "a" });
    stage.open("execution-server-2");
    expect(stage.core.neededReplicas).toEqual([]);
    passWith(stage, MORE_THAN_STALLED_MS, ["state-replica-1", "state-replica-3"], true);
    expect([stage.core.isBelowQuorum, stage.core.neededReplicas]).toEqual([true, ["state-replica-2"]]);
  });
});

describe("quorum is not lost with", () => {
  test("t members missing while the masters decide, however long it takes", () => {
    const stage = stageAtWork();
    const two = ["state-replica-1", "state-replica-2"];
    const waiting = stage.dispatch("alice", { object: "a" });
    for (const member of two) stage.answer(member, waiting, { verdict: PASS });
    passWith(stage, 2 * STALLED_MS, two, true);
    expect(stage.responses.get(waiting.exchange)).toBeUndefined();
    expect(stage.core.isBelowQuorum).toBe(false);
  });

  test("masters down while all members are up: replies are released without them", () => {
    const stage = stageAtWork();
    passWith(stage, MORE_THAN_STALLED_MS, ["state-replica-1", "state-replica-2", "state-replica-3"], false);
    const request = stage.dispatch("alice", { object: "a" });
    stage.answerAll(request);
    expect(stage.status(request.exchange)).toBe(200);
  });

  test("a pause of the regulator itself, in which it could hear nobody", () => {
    const stage = stageAtWork();
    const waiting = stage.dispatch("alice", { object: "a" });
    stage.now += MORE_THAN_STALLED_MS;
    stage.input({ kind: "tick" });
    expect(stage.core.isBelowQuorum).toBe(false);
    expect(stage.responses.get(waiting.exchange)).toBeUndefined();
    passWith(stage, STALLED_MS, [], true);
    expect(stage.status(waiting.exchange)).toBe(503);
  });

  test.each([true, false])("a slow settlement with all members up, if the masters decide (%s)", (mastersDecide) => {
    const stage = stageAtWork();
    stage.dispatch("alice", { object: "a" });
    stage.open("execution-server-2");
    passWith(stage, MORE_THAN_STALLED_MS, ["state-replica-1", "state-replica-2", "state-replica-3"], mastersDecide);
    expect(stage.core.isBelowQuorum).toBe(!mastersDecide);
  });

  test("an idle hour without any requests", () => {
    const stage = stageAtWork();
    stage.pass(10 * STALLED_MS);
    expect(stage.core.isBelowQuorum).toBe(false);
    expect(stage.dispatch("alice", { object: "a" }).attempt).toBe(1);
  });
});
