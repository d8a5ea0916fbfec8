import { expect, test } from "vitest";
import { nodeHasher } from "../hasher.test-support.ts";
import { runSeed } from "../scenario.ts";
import { INDEX_BUILD_WORLDS } from "./index-builds.ts";

const TIMEOUT_MS = 60_000;

test.each([
  ["index-build-attacked", "byzantine:S-hide", 1],
  ["index-build-late-switch", "indexSwitchesRefused", 1],
  ["index-build-takeover", "takeovers:gone", 1],
  ["index-build-duplicates", "", undefined],
])(
  "in the world %s the indexes end up right",
  (world, event, switches) => {
    const { violations, faults } = runSeed(1, nodeHasher, { alter: INDEX_BUILD_WORLDS[world] ?? ((plan) => plan) });
    expect(violations).toEqual([]);
    expect(faults.indexSwitches).toBe(switches);
    if (switches) expect(faults[event]).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);
