/**
 * CPU starvation: every execution waits many times its deadline for a CPU, on any server and even when it runs alone.
 * No server is compromised and nothing is lost, so timeouts are the only evidence against anyone.
 */
import { CALM } from "../../runtime/network.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

/** Longer than both an attempt's deadline and the shadow run timeout. */
const EXECUTION_MS = [3_000, 4_500] as const;
const STARVED_FOR_MS = 20_000;
const CLIENTS = 4;
const OPERATIONS = 8;

export const starved = (plan: WorldPlan): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 3 },
  clients: namedClients("honest", CLIENTS, OPERATIONS),
  faults: { network: CALM, events: [] },
  starvedMs: EXECUTION_MS,
  safetyPhaseMs: STARVED_FOR_MS,
  behavioursOf: () => [],
  faultyReplicas: new Set(),
  accomplices: new Set(),
});
