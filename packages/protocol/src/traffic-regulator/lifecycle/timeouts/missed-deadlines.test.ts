import { describe, expect, test } from "vitest";
import { MEMBERS, PASS, Stage } from "../../stage.test-support.ts";

const [FIRST = "", SECOND = ""] = MEMBERS;

/** Time passes while the masters and these members answer. */
function pass(stage: Stage, ms: number, members: readonly string[]): void {
  for (let passed = 0; passed < ms; passed += 50) {
    stage.decide();
    for (const member of members) stage.signOfLife(member);
    stage.pass(50);
  }
}

/** A healthy cluster with one request under way. */
function start() {
  const stage = new Stage();
  stage.answerAll(stage.dispatch("alice", { object: "a" }));
  pass(stage, 1_000, MEMBERS);
  return { stage, request: stage.dispatch("alice", { object: "b" }) };
}

describe("a change that only one replica holds", () => {
  test("counts against the server if another replica was reachable throughout", () => {
    const { stage, request } = start();
    stage.answer(FIRST, request, { verdict: PASS });
    pass(stage, 3_000, [FIRST, SECOND]);
    expect(stage.factsOf("discardServer")).toMatchObject([{ server: request.server, check: "incomplete-change" }]);
  });

  test("does not count while the other replicas are up only for moments", () => {
    const { stage, request } = start();
    stage.answer(FIRST, request, { verdict: PASS });
    for (let crashes = 0; crashes < 8; crashes++) {
      pass(stage, 200, MEMBERS);
      pass(stage, 600, [FIRST]);
    }
    expect(stage.factsOf("discardServer")).toEqual([]);
  });

  test("is given up without blame after a long outage", () => {
    const { stage, request } = start();
    stage.answer(FIRST, request, { verdict: PASS });
    pass(stage, 40_000, [FIRST]);
    const epochs = stage.sentOf("requestEpoch").length;
    pass(stage, 1_000, MEMBERS);
    expect(stage.sentOf("requestEpoch").length).toBeGreaterThan(epochs);
    expect(stage.factsOf("discardServer")).toEqual([]);
  });
});

describe("the time for which requests are stalled", () => {
  test("grows while an ordinary request is overdue, and is 0 after a release", () => {
    const { stage, request } = start();
    pass(stage, 10_000, []);
    expect(stage.core.stalledMs).toBeGreaterThan(5_000);
    stage.answerAll(request);
    expect(stage.core.stalledMs).toBe(0);
  });

  test("leaves out a request that is under attribution", () => {
    const { stage, request } = start();
    stage.executionFailed(request, "timeout");
    pass(stage, 10_000, []);
    expect([stage.core.logs.L3, stage.core.stalledMs]).toEqual([1, 0]);
  });
});
