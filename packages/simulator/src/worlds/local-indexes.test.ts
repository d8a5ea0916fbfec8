import { expect, test } from "vitest";
import type { Stage } from "../faults/faults.ts";
import { nodeHasher } from "../hasher.test-support.ts";
import { CALM } from "../runtime/network.ts";
import { runSeed } from "../scenario.ts";
import type { WorldPlan } from "../world-plan.ts";
import { LOCAL_INDEX_WORLDS } from "./local-indexes.ts";

function run(world: string): Readonly<Record<string, number>> {
  const { violations, faults } = runSeed(1, nodeHasher, { alter: LOCAL_INDEX_WORLDS[world] });
  expect(violations).toEqual([]);
  return faults;
}

const options = { timeout: 120_000 };

test.each([
  ["local-aborts", "byzantine:S-boast"],
  ["local-attacked", "byzantine:C1"],
  ["local-basic", "byzantine:R-forged-pin"],
  ["local-fallback", "byzantine:R-forged-pin"],
  ["local-old-names", "byzantine:S-old-names"],
  ["local-rebuilds", "derivedReads"],
  ["local-reindexed", "indexSwitches"],
  ["local-repair", "derivedReads"],
  ["local-restarts", "restarts"],
  ["local-to-objects", "indexSwitches"],
])("%s: queries give the model's rows, with %s", options, (world, event) => {
  expect(run(world)[event]).toBeGreaterThan(0);
});

test("a correct replica with a wrong page is outvoted, builds the index again, and is not convicted", options, () => {
  const faults = run("local-damage");
  expect(faults["fact:misbehaviour"]).toBeGreaterThan(0);
  expect([faults.convictions, faults.indexesFound, faults.indexesRepaired]).toEqual([undefined, 2, 2]);
});

test("the scrub finds a wrong page that no derived read meets", options, () => {
  const faults = run("local-damage-scrubbed");
  expect([faults.indexesFound, faults.indexesRepaired]).toEqual([2, 2]);
});

test("a replica that keeps forging the results of queries is convicted", options, () => {
  expect(run("local-liar").convictions).toBeGreaterThan(0);
});

test("a read gets 503 while the members pin nothing, and its retry is served", options, () => {
  const { violations, faults } = runSeed(1, nodeHasher, {
    alter(plan) {
      const usual = LOCAL_INDEX_WORLDS["local-basic"]?.(plan) as WorldPlan;
      const run = (stage: Stage): void => stage.later(7_000, stage.lose("pinned"));
      const clients = usual.clients
        .slice(-1)
        .map((client) => ({ ...client, operations: 1, script: client.script?.slice(0, 1) }));
      const events = [{ kind: "script", atMs: 1, lastsMs: 0, run } as const];
      return { ...usual, clients, safetyPhaseMs: 8_000, faults: { network: CALM, events } };
    },
  });
  expect(violations).toEqual([]);
  expect(faults.toldUnpinned).toBe(1);
});
