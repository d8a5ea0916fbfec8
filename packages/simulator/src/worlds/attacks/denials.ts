/**
 * One replica's acceptance test rejects everything, while all other servers and clients are honest. Its verdict alone
 * must neither abort an attempt nor get a request classified as an attack.
 */
import { rejectEverything } from "@redoubt/adversary";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";

const DENIER = "state-replica-1";
const CLIENTS = ["honest-1", "honest-2", "honest-3", "honest-4"];

export function denied(plan: WorldPlan): WorldPlan {
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 3 },
    clients: CLIENTS.map((name) => ({ name, operations: 15, attacks: [] })),
    faults: { network: CALM, events: [] },
    behavioursOf: (server) => (server === DENIER ? [rejectEverything] : []),
    faultyReplicas: new Set([DENIER]),
  };
}
