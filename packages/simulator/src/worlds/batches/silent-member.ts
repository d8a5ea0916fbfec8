/**
 * Mostly reads, while one member after another is silent. Read batches cannot be confirmed then, so the reads must go as
 * entries of write batches. They must be answered before the member is back.
 */
import { ACCOUNTS } from "../../bank.ts";
import type { FaultEvent } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { calm, crowd, scripted } from "./crowds.ts";

export const SILENCES_AT_MS = [700, 2_300] as const;
export const SILENCE_MS = 1_200;

export function silentMember(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("silent member");
  const events = SILENCES_AT_MS.map((atMs): FaultEvent => {
    const server = `state-replica-${1 + random.below(3)}`;
    const when = { atMs, lastsMs: SILENCE_MS };
    return random.pick<FaultEvent>([
      { ...when, kind: "crash", servers: [server] },
      { ...when, kind: "freeze", server },
      { ...when, kind: "partition", side: [server], oneWay: false },
    ]);
  });
  const clients = scripted(crowd(8, 22, 150), () => {
    const account = random.below(ACCOUNTS / 2);
    return random.chance(0.25) ? ["deposit", { account, amount: 1 }] : ["read", { accounts: [account, account + 1] }];
  });
  return { ...calm(plan, clients), faults: { network: CALM, events } };
}
