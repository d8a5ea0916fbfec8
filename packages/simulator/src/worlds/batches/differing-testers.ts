/**
 * Correct testers differ, as they can over a leak: every third request fails at one member, and not always the same one.
 * Often no tester passes a whole batch, but every entry has t+1 passes, so every request must get its reply.
 */
import { seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { calm, crowd } from "./crowds.ts";

export function differingTesters(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("differing testers");
  const events = Array.from({ length: 3 }, (_, index) => ({
    kind: "leaseMove" as const,
    atMs: 800 * (index + 1) + random.between(0, 40),
    lastsMs: 50,
  }));
  return {
    ...calm(plan, crowd(12, 12, 200)),
    faults: { network: { ...CALM, loss: 0.01, reordering: 0.02 }, events },
    objects: (tester, { operation, requestId }) =>
      operation !== "genesis" && tester === `state-replica-${Number.parseInt(requestId.slice(0, 4), 16) % 9}`,
  };
}
