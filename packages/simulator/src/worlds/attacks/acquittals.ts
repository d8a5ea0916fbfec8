/**
 * One replica's acceptance test passes everything, while execution servers produce wrong writes or replies. That
 * replica's verdict alone must never get a change accepted.
 */
import { passEverything, rightReplyWrongState, wrongReplyRightState } from "@redoubt/adversary";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";

const ACCOMPLICE = "state-replica-1";
const CLIENTS = ["honest-1", "honest-2", "honest-3", "honest-4"];
/** Compromised in their first incarnations. */
const CAPTURED = new Map([
  ["execution-server-1", [rightReplyWrongState]],
  ["execution-server-2", [wrongReplyRightState]],
]);

export function acquitted(plan: WorldPlan): WorldPlan {
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 4 },
    clients: CLIENTS.map((name) => ({ name, operations: 15, attacks: [] })),
    faults: { network: CALM, events: [] },
    behavioursOf: (server, life) => {
      if (server === ACCOMPLICE) return [passEverything];
      return (life === 1 && CAPTURED.get(server)) || [];
    },
    faultyReplicas: new Set([ACCOMPLICE]),
  };
}
