/**
 * One correct tester fails a request that the other passes, as it can over an access that only it saw. The faulty
 * member passes it towards the regulator, which releases the reply, and fails it towards the masters. In a variant, it
 * gives the regulator no verdict at all.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { calm, crowd } from "./crowds.ts";

const [FAULTY, PASSING] = ["state-replica-2", "state-replica-3"];
const RESTART = { kind: "crash", servers: ["traffic-regulator-1"], atMs: 900, lastsMs: 50 } as const;

const passForRegulator: SeededAdversaryFactory = () => ({
  id: "S-split-vote",
  title: "a pass for the regulator and a failure for the masters",
  bendMessage(_to, message) {
    if (message.kind !== "answer" || !message.answers.some(({ notPassed }) => notPassed?.length)) return [message];
    const answers = message.answers.map((answer) => ({ ...answer, notPassed: [], verdict: { kind: "pass" } as const }));
    return [{ ...message, answers }];
  },
});

const abstain: SeededAdversaryFactory = () => ({
  id: "S-abstain",
  title: "no verdict for the regulator where it would decide",
  bendMessage(_to, message) {
    if (message.kind !== "answer" || !message.answers.some(({ notPassed }) => notPassed?.length)) return [message];
    const answers = message.answers.map(({ verdict: _verdict, ...answer }) => ({ ...answer, notPassed: undefined }));
    return [{ ...message, answers }];
  },
});

export const withheldVote = (usual: WorldPlan): WorldPlan => ({
  ...splitVote(usual),
  faults: { network: CALM, events: [] },
  behavioursOf: (server) => (server === FAULTY ? [abstain] : []),
});

export function splitVote(usual: WorldPlan): WorldPlan {
  const plan = calm(usual, crowd(4, 6, 200));
  let disputed: string | undefined;
  return {
    ...plan,
    // In every second world the regulator restarts soon afterwards, and the batch survives a settlement.
    faults: { network: CALM, events: plan.seed % 2 === 0 ? [RESTART] : [] },
    faultyReplicas: new Set([FAULTY]),
    behavioursOf: (server) => (server === FAULTY ? [passForRegulator] : []),
    objects: (tester, { operation, requestId, attempt }) => {
      if (operation === "transfer") disputed ??= requestId;
      return requestId === disputed && attempt === 1 && tester !== PASSING;
    },
  };
}
