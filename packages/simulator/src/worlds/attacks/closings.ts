/**
 * Dozens of malformed requests, each of which must be closed, while messages from replicas to masters are lost or
 * delayed.
 */
import { seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const ATTACKERS = 6;

export function closings(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("closings");
  const honest = namedClients("honest", 3, 20);
  const attackers = namedClients("attacker", ATTACKERS, 1, ["plunder"]);
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, executionServers: 4 },
    clients: [...honest, ...attackers],
    faults: { network: { loss: 0.1, duplication: 0.02, reordering: 0.2, delayMs: random.between(1, 6) }, events: [] },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
