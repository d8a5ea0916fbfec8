/**
 * Survivors at a join. Deposits keep to their own accounts until the domain is split. Then the masters stop receiving
 * reports, so both chains have pending batches when transfers across the split join the domains. The joined domain's chain
 * continues only one of the two, and must wait for the survivors of both.
 */
import { ACCOUNTS } from "../../bank.ts";
import { seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import type { Stage } from "../../faults/faults.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { calm, crowd, scripted } from "./crowds.ts";

const JOIN_AT_MS = 1_300;
/** The reports are lost for this long before the join, and after it. */
const UNREPORTED_MS = 150;

export function joinedSurvivors(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("joined survivors");
  const depositors = scripted(
    crowd(ACCOUNTS, 32, 0).map((client) => ({ ...client, thinkMs: 40 })),
    (account, turn) => (turn % 6 === 5 ? ["read", { accounts: [account] }] : ["deposit", { account, amount: 1 }]),
  );
  const joiners = scripted(
    Array.from({ length: 4 }, (_, index) => ({
      name: `honest-joiner-${index + 1}`,
      operations: 4,
      attacks: [],
      startMs: JOIN_AT_MS + random.between(0, 20),
    })),
    (client, turn) => ["transfer", { from: client, to: ACCOUNTS - 1 - client - turn, amount: 1 }],
  );
  const run = ({ later, lose }: Stage): void => later(2 * UNREPORTED_MS, lose("report"));
  return {
    ...calm(plan, [...depositors, ...joiners]),
    // Slow handlers overload the lease holder.
    executionMs: [10, 20],
    faults: { network: CALM, events: [{ kind: "script", atMs: JOIN_AT_MS - UNREPORTED_MS, lastsMs: 0, run }] },
  };
}
