/**
 * Every execution server forges tickets and request IDs in most of its incarnations, and one replica leaks all genuine
 * ones to them.
 */
import { COLLUDING_REPLICAS, forgedRepairs, forgingAdversaries, type SeededAdversaryFactory } from "@redoubt/adversary";
import { seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const ACCOMPLICE = "state-replica-2";
const LIVES_HONEST = 4;

export function forged(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("forgers");
  const chosen = new Map<string, readonly SeededAdversaryFactory[]>();
  return {
    ...plan,
    shape: { ...plan.shape, faultsTolerated: 1, replicas: 3 },
    clients: namedClients("honest", 5, 30),
    behavioursOf: (server, life) => {
      if (server === ACCOMPLICE) return COLLUDING_REPLICAS.slice(0, 1);
      if (!server.startsWith("execution-server") || life % LIVES_HONEST === 0) return [];
      const process = `${server}/${life}`;
      const behaviours = chosen.get(process) ?? [random.pick(forgingAdversaries(server))];
      chosen.set(process, behaviours);
      return behaviours;
    },
    accomplices: new Set([ACCOMPLICE]),
    faultyReplicas: new Set([ACCOMPLICE]),
  };
}

/** Every execution server forges repairs in most of its incarnations. */
export const withForgedRepairs = (plan: WorldPlan): WorldPlan => ({
  ...forged(plan),
  behavioursOf: (server, life) =>
    server.startsWith("execution-server") && life % LIVES_HONEST !== 0 ? [forgedRepairs] : [],
  accomplices: new Set(),
  faultyReplicas: new Set(),
});
