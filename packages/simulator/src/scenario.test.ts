import { type SeededAdversaryFactory, wrongReplyRightState } from "@redoubt/adversary";
import { expect, test } from "vitest";
import { nodeHasher } from "./hasher.test-support.ts";
import { runSeed } from "./scenario.ts";
import type { WorldPlan } from "./world-plan.ts";
import { calm, crowd, scripted } from "./worlds/batches/crowds.ts";

test("a seed gives the same run to the last event, another seed another one", {
  timeout: 60_000,
}, () => {
  const once = runSeed(11, nodeHasher, { schedule: true });
  const again = runSeed(11, nodeHasher, { schedule: true });
  const other = runSeed(12, nodeHasher, { schedule: true });
  expect(again).toEqual(once);
  expect(other.history).not.toBe(once.history);
  expect(other.schedule).not.toBe(once.schedule);
  expect(runSeed(11, nodeHasher)).toEqual({ ...once, schedule: undefined });
  expect(once.events).toBeGreaterThan(1_000);
});

/** `npm test` runs more seeds, and checks that every kind of fault happens in them. */
const SEEDS = 5;

test("the first seeds hold all invariants", { timeout: 60_000 }, () => {
  const results = Array.from({ length: SEEDS }, (_, index) => runSeed(1 + index, nodeHasher));
  expect(results.flatMap(({ violations }) => violations)).toEqual([]);
});

test.each([
  [530, "a backup regulator reuses the number of an attempt that failed on another server"],
  [572, "the second server for a diagnosis is being replaced, and the first frames a client"],
  [636, "a retry is admitted after its change has survived, and the regulator restarts"],
  [683, "acceptance test servers fail a bystander before the members have said what it follows"],
  [859, "a bystander's shadow runs begin while an attack's batch is a survivor"],
  [1008, "a regulator behind the horizon runs a genesis request again, without effect"],
  [1012, "the third tester's verdict arrives after each of many shadow runs"],
  [1373, "a bystander's shadow runs read an attack's writes before those have failed their test"],
  [1644, "verdicts on the former primary's shadow run arrive before the claim is granted"],
  [4704, "a backup regulator's journal lacks the end of a request that the horizon has passed"],
])("all invariants hold in seed %i, where %s", (seed) => {
  expect(runSeed(seed, nodeHasher).violations).toEqual([]);
});

test("seeds of composed behaviours hold all invariants, with several active in one process", {
  timeout: 180_000,
}, () => {
  const results = Array.from({ length: 20 }, (_, index) =>
    runSeed(10_001 + index, nodeHasher, { adversaries: "mixed" }),
  );
  const compositions = results.flatMap((result) => Object.keys(result.compositions));
  const captured = results.filter((result) => Object.keys(result.compositions).length > 2);
  expect(results.flatMap(({ violations }) => violations)).toEqual([]);
  expect(compositions.filter((each) => each.split("+").length >= 3).length).toBeGreaterThan(5);
  expect(captured.length).toBeGreaterThan(10);
});

test("a core that throws is a violation of I11, not the end of the simulation", () => {
  const { violations } = runSeed(1, nodeHasher, {
    wrapCore: (core, server) =>
      server === "state-replica-1"
        ? {
            step: () => {
              throw new Error("an assertion failed");
            },
            wakeAt: undefined,
          }
        : core,
  });
  expect(violations).toMatchObject([{ seed: 1, invariant: "I11" }]);
  expect(violations[0]?.detail).toContain("an assertion failed");
});

/** Every process answers the eighth deposit of each client wrongly, in shadow runs too, until three clients are framed. */
function framingThree(plan: WorldPlan): WorldPlan {
  let liesLeft = 9;
  const framing: SeededAdversaryFactory = (tools) => {
    const liar = wrongReplyRightState(tools);
    return {
      ...liar,
      bendExecution: (context, outcome) =>
        (context.input.includes("scripted-7") && liesLeft-- > 0 && liar.bendExecution?.(context, outcome)) || outcome,
    };
  };
  const clients = crowd(3, 9, 0).map((client, index) => ({ ...client, startMs: 400 + index * 1_000 }));
  return {
    ...calm(
      plan,
      scripted(clients, (account) => ["deposit", { account, amount: 1 }]),
    ),
    behavioursOf: (server) => (server.startsWith("execution-server") ? [framing] : []),
    mayFrame: true,
  };
}

test("requests refused after framed clients trip a breaker are answered when it closes", { timeout: 60_000 }, () => {
  const { violations, faults } = runSeed(1, nodeHasher, { alter: framingThree });
  expect(faults).toMatchObject({ "fact:breakerTripped": 1, "fact:breakerClosed": 1 });
  expect(violations).toEqual([]);
});
