/**
 * One correct tester fails a request that the other passes, as it can over an access that only it saw. The faulty
 * member passes it towards the regulator, which releases the reply, and fails it towards the masters. In a variant, it
 * gives the regulator no verdict at all.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import { seededRandom } from "../../random.ts";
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

/** The regulator fails over during the dispute. The faulty member goes on, so the service must return without its verdict. */
export function withheldAcrossFailover(usual: WorldPlan): WorldPlan {
  const atMs = seededRandom(usual.seed).fork("failover").between(1_800, 5_000);
  return { ...failingOver(withheldVote(usual), atMs), safetyPhaseMs: atMs + 12_000, isServedBeforeHealing: true };
}

/**
 * The faulty member passes the batch for the first regulator, which releases it and fails over, and gives the second no
 * verdict. The batch must stay, although requests wait for it until that member is replaced.
 */
export function releasedThenWithheld(usual: WorldPlan): WorldPlan {
  const twoFaced: SeededAdversaryFactory = (tools) => {
    const [first, second] = [passForRegulator(tools), abstain(tools)];
    const bendMessage: typeof first.bendMessage = (to, ...rest) =>
      (to === "traffic-regulator-1" ? first : second).bendMessage?.(to, ...rest) ?? [];
    return { ...second, bendMessage };
  };
  const plan = failingOver(splitVote(usual), seededRandom(usual.seed).fork("failover").between(500, 900));
  const safetyPhaseMs = 9_000;
  let isReplaced = false;
  const replace = { kind: "script", atMs: safetyPhaseMs, lastsMs: 0, run: () => (isReplaced = true) } as const;
  return {
    ...plan,
    faults: { network: CALM, events: [...(plan.faults?.events ?? []), replace] },
    behavioursOf: (server) => (server === FAULTY ? [twoFaced] : []),
    objects: (tester, test) => plan.objects?.(tester, test) === true && !(isReplaced && tester === FAULTY),
    safetyPhaseMs,
    noticed: new Set(["S-abstain"]),
  };
}

const failingOver = (plan: WorldPlan, atMs: number): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, regulators: 2 },
  faults: { network: CALM, events: [{ kind: "script", atMs, lastsMs: 0, run: ({ takeOver }) => takeOver("killed") }] },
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
