/**
 * Messages are constantly reordered, and most replicas are repeatedly cut off from the execution servers for longer
 * than the gap timeout. Replicas see a server's changes late, out of order and incomplete, and epochs end in between.
 * All servers are honest, so none may be accused.
 */
import type { FaultEvent } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const GAPS = 8;
const APART_MS = 420;

export function overtaken(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("overtaking");
  const events = Array.from({ length: GAPS }, (_, index): FaultEvent[] => {
    const when = { atMs: 450 + index * APART_MS + random.between(0, 80), lastsMs: random.between(150, 330) };
    const spared = 1 + random.below(3);
    const cutOff = [1, 2, 3].filter((each) => each !== spared || random.chance(0.2));
    return ["execution-server-1", "execution-server-2"].flatMap((from) =>
      cutOff.map((each): FaultEvent => ({ ...when, kind: "linkCut", from, to: `state-replica-${each}` })),
    );
  }).flat();
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 2 },
    clients: namedClients("honest", 8, 40),
    faults: { network: { loss: 0.01, duplication: 0.01, reordering: 0.25, delayMs: 0.5 }, events },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
