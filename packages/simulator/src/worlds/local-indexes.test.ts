import { expect, test } from "vitest";
import { nodeHasher } from "../hasher.test-support.ts";
import { runSeed } from "../scenario.ts";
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
  ["local-phantoms", "byzantine:C4"],
  ["local-reindexed", "indexSwitches"],
  ["local-repair", "derivedReads"],
  ["local-restarts", "restarts"],
  ["local-to-objects", "indexSwitches"],
])("%s: queries give the model's rows, with %s", options, (world, event) => {
  expect(run(world)[event]).toBeGreaterThan(0);
});
