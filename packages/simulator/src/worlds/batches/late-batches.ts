/**
 * Handlers and the masters' disks are slow while leases keep moving, so batches reach the members between their promises
 * and the settlement. A member that accepted one would let a reply leave that the settlement then aborts.
 */
import type { FaultEvent } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { calm, crowd } from "./crowds.ts";

export function lateBatches(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("late batches");
  const slowDisks = [1, 2, 3].map(
    (number): FaultEvent => ({
      kind: "slowDisk",
      server: `state-master-${number}`,
      syncMs: 25,
      atMs: 500,
      lastsMs: 3_400,
    }),
  );
  const moves = Array.from(
    { length: 6 },
    (_, index): FaultEvent => ({ kind: "leaseMove", atMs: 600 + index * 500 + random.between(0, 50), lastsMs: 200 }),
  );
  return {
    ...calm(plan, crowd(6, 15, 0)),
    executionMs: [20, 120],
    faults: { network: CALM, events: [...slowDisks, ...moves] },
  };
}
