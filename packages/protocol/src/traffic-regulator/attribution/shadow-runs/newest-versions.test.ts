/** A shadow run without a failed attempt's reads sees the newest versions, which may be those of an attack. */
import { expect, test } from "vitest";
import { type Dispatched, fails, Stage } from "../../stage.test-support.ts";

/** Bob's request crashes its worker, so that its shadow runs use the newest versions. */
function crashed(stage: Stage): Dispatched {
  const request = stage.dispatch("bob", { object: "a" });
  stage.executionFailed(request, "crash");
  return request;
}

test("a run waits until the survivors of a settlement are verified", () => {
  const stage = new Stage();
  const survivor = stage.dispatch("alice", { object: "a" });
  stage.mastersAnswer = false;
  const { requestId } = crashed(stage);
  stage.settle("execution-server-2", undefined, [survivor]);
  stage.pass(100);
  expect(stage.shadowRuns).toEqual([]);
  stage.decide(stage.verified(survivor));
  expect(stage.shadowRuns).toMatchObject([{ requestId }]);
});

test("failed tests do not count if the epoch has ended since the run began", () => {
  const stage = new Stage();
  crashed(stage);
  for (let round = 0; round < 4; round++) {
    const run = stage.shadowRuns.shift() as Dispatched;
    stage.settle("execution-server-2");
    stage.shadowVerdicts(run, fails());
  }
  expect(stage.shadowRuns).toHaveLength(1);
  expect(stage.sentOf("close")).toEqual([]);
});

test("a failed test counts once the writes that were under way have passed theirs", () => {
  const stage = new Stage();
  crashed(stage);
  const write = stage.dispatch("alice", { object: "a" });
  stage.shadowVerdicts(stage.shadowRuns.shift() as Dispatched, fails());
  stage.pass(150);
  expect(stage.shadowRuns).toEqual([]);
  stage.answerAll(write);
  stage.pass(150);
  expect(stage.shadowRuns).toMatchObject([{ attempt: 3 }]);
});
