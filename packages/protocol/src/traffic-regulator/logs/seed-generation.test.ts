import { ZERO_DIGEST } from "@redoubt/shared";
import { expect, test } from "vitest";
import { Stage } from "../stage.test-support.ts";

function dropThrough(stage: Stage, slot: number): void {
  const snapshot = { digest: ZERO_DIGEST, bytes: 1, manifestBytes: 1 };
  stage.decide({ kind: "horizon", horizon: { slot, at: 0, admittedThrough: 0, ...snapshot } });
}

/** The seed that the same request gets from a regulator with this past. */
function seedAfter(past: (stage: Stage) => unknown, key = "k"): string {
  const stage = new Stage();
  for (let slot = 0; slot < 5; slot++) stage.decide();
  past(stage);
  return stage.dispatch("alice", { object: "a" }, { key }).ticket.body.seed;
}

test("a retry gets its seed again from a regulator that has never seen it", () => {
  const seed = seedAfter(() => undefined);
  expect(seedAfter((stage) => stage.answerAll(stage.dispatch("bob", { object: "b" })))).toBe(seed);
  expect(seedAfter(() => undefined, "another")).not.toBe(seed);
});

test("seeds change only when the horizon may have dropped a request that has one of them", () => {
  const second = seedAfter((stage) => dropThrough(stage, 1));
  expect(second).not.toBe(seedAfter(() => undefined));
  expect(seedAfter((stage) => [dropThrough(stage, 1), dropThrough(stage, 2)])).toBe(second);
  expect(seedAfter((stage) => [dropThrough(stage, 1), dropThrough(stage, stage.decide())])).not.toBe(second);
});

test.each([true, false])("the generation survives a restart (from a checkpoint: %s)", (hasCheckpoint) => {
  const restarted = seedAfter((stage) => {
    dropThrough(stage, 1);
    dropThrough(stage, 2);
    stage.decide({ kind: "marked" });
    stage.restart(hasCheckpoint ? stage.checkpoint() : undefined);
  });
  expect(restarted).toBe(seedAfter((stage) => dropThrough(stage, 1)));
});
