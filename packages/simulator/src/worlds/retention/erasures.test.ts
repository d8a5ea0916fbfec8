import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { runSeed } from "../../scenario.ts";
import { ERASURE_WORLDS } from "./erasures.ts";

test.each([
  ["crashes at each step, with a moving horizon", "erasures-crashes", 1, "crashAt:state-replica:erasure:replace"],
  ["a replica that is down, one that is rebuilt and one that lies", "erasures-liars", 1, "wipes"],
  ["a replica that gathers its history from one that never erases", "erasures-joins", 1, "historiesGathered"],
  ["corrupt records", "erasures-corruption", 1, "recordsRepaired"],
  ["forged orders and markers", "erasures-forgers", 1, "refusedByLinks"],
  ["indexes, unique values and effects", "erasures-board", 1, "erasuresPreviewed"],
] as const)(
  "erasures remove what was ordered and nothing else, with %s",
  (_what, world, seed, fault) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: ERASURE_WORLDS[world] });
    expect(violations).toEqual([]);
    expect([faults.erasuresDecided, faults[fault]]).toEqual([expect.any(Number), expect.any(Number)]);
  },
  120_000,
);
