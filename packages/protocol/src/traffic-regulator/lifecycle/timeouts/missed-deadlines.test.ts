import { describe, expect, test } from "vitest";
import { MEMBERS, PASS, Stage, starving } from "../../stage.test-support.ts";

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

describe("a request that waits behind a large one opens no epoch, which would abort the large one,", () => {
  const epochsOf = (stage: Stage): number => stage.sentOf("requestEpoch").length;

  test("when the replicas were silent for a while", () => {
    const { stage, request } = start();
    const before = epochsOf(stage);
    pass(stage, 3_000, []);
    pass(stage, 800, MEMBERS);
    stage.answerAll(request);
    expect([stage.core.describe(request.requestId)?.log, epochsOf(stage)]).toEqual(["L2", before]);
  });

  test("while its server lacks CPU after that, but does once the server has stopped", () => {
    const { stage } = start();
    const before = epochsOf(stage);
    stage.processor = starving;
    pass(stage, 3_000, []);
    pass(stage, 30_000, MEMBERS);
    expect(epochsOf(stage)).toBe(before);
    const last = starving(stage.now);
    stage.processor = () => last;
    pass(stage, 5_000, MEMBERS);
    expect(epochsOf(stage)).toBeGreaterThan(before);
  });

  test("when its change arrives late and is still being tested", () => {
    const { stage, request } = start();
    const before = epochsOf(stage);
    stage.processor = starving;
    pass(stage, 8_000, MEMBERS);
    for (const member of MEMBERS) stage.answer(member, request);
    pass(stage, 4_900, MEMBERS);
    stage.answerAll(request);
    expect([stage.core.describe(request.requestId)?.log, epochsOf(stage)]).toEqual(["L2", before]);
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
