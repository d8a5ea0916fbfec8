/**
 * Masters lose their journals one after another, during elections, and return with new ones. Such a master has lost its
 * promises and accepted entries, and must not vote until it has caught up.
 */
import type { FaultEvent } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const WIPES = 3;
const APART_MS = 1_150;

export function wipedMasters(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("wiped masters");
  const events = Array.from({ length: WIPES }, (_, index): FaultEvent[] => {
    const atMs = 450 + index * APART_MS + random.between(0, 100);
    const server = `state-master-${1 + random.below(3)}`;
    const other = `state-master-${1 + random.below(3)}`;
    return [
      { kind: "wipe", server, atMs, lastsMs: random.between(1, 60) },
      { kind: "partition", side: [other], oneWay: false, atMs: atMs - 30, lastsMs: random.between(20, 300) },
    ];
  }).flat();
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", masters: 3 },
    clients: namedClients("honest", 5, 50),
    faults: { network: { loss: 0.01, duplication: 0.01, reordering: 0.02, delayMs: 0.5 }, events },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
