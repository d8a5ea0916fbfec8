import { ZERO_DIGEST } from "@redoubt/shared";
import { expect, test } from "vitest";
import { type Dispatched, fails, MEMBERS, PASS, Stage } from "../../stage.test-support.ts";

const READ = { object: "a", number: 1, epoch: 1, c1: ZERO_DIGEST };

/** A request has failed its acceptance test, and its first shadow run has been sent. */
function failing(): { stage: Stage; request: ReturnType<Stage["dispatch"]>; nextRun: () => Dispatched } {
  const stage = new Stage();
  const request = stage.dispatch("alice", { object: "a" });
  stage.answerAll(request, { verdict: fails(), reads: [READ] });
  const nextRun = () => stage.shadowRuns.shift() as Dispatched;
  return { stage, request, nextRun };
}

test("a request that passes on the versions it failed on before confirms the server faulty", () => {
  const { stage, request, nextRun } = failing();
  stage.shadowVerdicts(nextRun(), PASS);
  expect(stage.factsOf("serverConvicted")).toMatchObject([{ server: request.server }]);
});

test.each([
  ["restart again and again", 600, 1],
  ["answer all the time", 0, 2],
])(
  "a shadow run without a result while the replicas %s (pauses of %i ms): %i discarded",
  (_how, pauseMs, discarded) => {
    const stage = new Stage();
    stage.answerAll(stage.dispatch("bob", { object: "b" }));
    stage.answerAll(stage.dispatch("alice", { object: "a" }), { verdict: fails(), reads: [READ] });
    expect(stage.shadowRuns).toHaveLength(1);
    for (let passedMs = 0; passedMs < 6_000; passedMs += 100) {
      stage.decide();
      if (passedMs % 800 >= pauseMs) for (const member of MEMBERS) stage.signOfLife(member);
      stage.pass(100);
    }
    expect(stage.factsOf("discardServer")).toHaveLength(discarded);
  },
);

test("a request that passes only on newer versions is served, and no fault is confirmed", () => {
  const { stage, request, nextRun } = failing();
  stage.executionFailed(nextRun(), "refused");
  stage.pass(150);
  stage.shadowVerdicts(nextRun(), PASS);
  expect(stage.factsOf("serverConvicted")).toEqual([]);
  expect(stage.factsOf("attributed")).toMatchObject([{ guilty: "network", servers: [] }]);
  stage.answerAll(stage.dispatches.at(-1) as Dispatched);
  expect(stage.status(request.exchange)).toBe(200);
});
