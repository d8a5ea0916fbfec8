import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { runSeed } from "../../scenario.ts";
import { reruns } from "./held.ts";

test.each([
  ["takeovers:unaware", 1],
  ["crashes", 2],
])(
  "clients learn of the runs of their rejected requests, despite %s of the regulator",
  (fault, seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: reruns });
    expect(violations).toEqual([]);
    expect([faults[fault], faults["fact:quarantineChanged"]]).not.toContain(undefined);
  },
  60_000,
);
