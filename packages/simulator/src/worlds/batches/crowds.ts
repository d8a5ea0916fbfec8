/** Clients that send at the same moments, so that their requests share batches, and a calm world around them. */
import type { BankInput } from "../../bank.ts";
import type { ClientPlan } from "../../cluster/clients.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";

export const crowd = (clients: number, operations: number, beatMs: number): ClientPlan[] =>
  Array.from({ length: clients }, (_, index) => ({ name: `honest-${index + 1}`, operations, beatMs, attacks: [] }));

/** Replaces the requests of these clients. `requestOf` gets the client's position and the request's. */
export const scripted = (
  clients: readonly ClientPlan[],
  requestOf: (client: number, turn: number) => readonly [operation: string, input: Omit<BankInput, "stamp">],
): ClientPlan[] =>
  clients.map((client, index) => ({
    ...client,
    script: Array.from({ length: client.operations }, (_, turn) => {
      const [operation, input] = requestOf(index, turn);
      const stamp = `${client.name}-scripted-${turn}`;
      return { operation, input: { ...input, stamp }, key: stamp };
    }),
  }));

export const calm = (plan: WorldPlan, clients: readonly ClientPlan[]): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 4 },
  clients,
  executionMs: [0.02, 0.4],
  faults: { network: CALM, events: [] },
  behavioursOf: () => [],
  faultyReplicas: new Set(),
  accomplices: new Set(),
});
