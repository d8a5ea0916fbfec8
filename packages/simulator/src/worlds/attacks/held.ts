/**
 * Quarantined requests held for review. Some are released (twice, and from two tabs), some confirmed and some ignored,
 * while the regulator crashes and messages are lost. A released request may then pass, because the acceptance test of a
 * "bet" is wrong for every other balance. The ordinary checkers apply: at most one effect, one answer, rejection only
 * after closing, and no execution without a release.
 */
import { type FaultPlan, planTakeovers } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const HOLD_MS = 900;
const ATTACKERS = 2;
/** Three would trip the circuit breaker, which refuses requests instead of holding them. */
const BETTERS = 2;
const BETS = 6;

export function held(plan: WorldPlan): WorldPlan & { readonly faults: FaultPlan } {
  const random = seededRandom(plan.seed).fork("held");
  const honest = namedClients("honest", 3, 20);
  const attackers = namedClients("attacker", ATTACKERS, 1, ["plunder"]);
  const betters = Array.from({ length: BETTERS }, (_, index) => ({
    name: `better-${index + 1}`,
    operations: BETS,
    attacks: Array.from({ length: BETS }, () => "bet" as const),
  }));
  const crashes = Array.from({ length: 2 }, () => ({
    kind: "crash" as const,
    servers: ["traffic-regulator-1"],
    atMs: random.between(300, 3_500),
    lastsMs: random.between(20, 300),
  }));
  return {
    ...plan,
    shape: {
      ...plan.shape,
      profile: "optimized",
      faultsTolerated: 1,
      replicas: 3,
      executionServers: 4,
      holdMs: HOLD_MS,
    },
    clients: [...honest, ...attackers, ...betters],
    faults: {
      network: { loss: 0.03, duplication: 0.02, reordering: 0.1, delayMs: random.between(1, 4) },
      events: crashes,
    },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}

/**
 * Nothing is held. Administrators run every rejected bet, while the regulator crashes or is replaced. Its client retries
 * under the old key, and never finishes unless it learns of the run. A run that it did not hear of violates I2.
 */
export function reruns(usual: WorldPlan): WorldPlan {
  const { shape, clients, faults, ...plan } = held(usual);
  const { holdMs: _, ...rejecting } = shape;
  const takeovers = planTakeovers(seededRandom(plan.seed).fork("reruns"));
  return {
    ...plan,
    shape: { ...rejecting, regulators: 2 },
    clients: clients.map((client) => (client.name.startsWith("better") ? { ...client, awaitsRuns: true } : client)),
    faults: { ...faults, events: takeovers.length > 0 ? takeovers : faults.events },
  };
}
