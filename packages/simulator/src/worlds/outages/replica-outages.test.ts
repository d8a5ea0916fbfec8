import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { runSeed } from "../../scenario.ts";
import { replicaOutages } from "./replica-outages.ts";

// 6 and 18: replicas in a crash loop return just before a deadline, without the change. 11: they return after the server has dropped it.
test.each([6, 11, 18])(
  "replica failures never count against an execution server, seed %i",
  (seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: replicaOutages });
    expect(violations).toEqual([]);
    expect(faults.crashes).toBeGreaterThanOrEqual(2);
    for (const fact of ["discardServer", "serverConvicted", "quarantined", "hostBlocked"])
      expect(faults[`fact:${fact}`] ?? 0, fact).toBe(0);
  },
  120_000,
);
