import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { runSeed } from "../../scenario.ts";
import { FAILURE_WORLDS } from "./failures.ts";

const run = (world: string, seed: number) =>
  runSeed(seed, nodeHasher, { alter: (plan) => FAILURE_WORLDS[world]?.(plan) ?? plan });

test("fresh accounts are all rejected, and cost few servers", () => {
  const { violations, faults } = run("fresh-accounts", 1);
  expect(violations).toEqual([]);
  expect(faults["fact:quarantined"]).toBeGreaterThanOrEqual(6);
  expect(faults["fact:discardServer"]).toBeLessThanOrEqual(3);
});

test("a server that makes ordinary inputs pass on poisoned data frames nobody", () => {
  const results = [2, 4, 6].map((seed) => run("framed-victims", seed));
  expect(results.flatMap(({ violations }) => violations)).toEqual([]);
  expect(results.some(({ faults }) => faults["byzantine:S1"])).toBe(true);
});
