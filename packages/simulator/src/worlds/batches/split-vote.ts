/**
 * One correct tester fails a request that the other passes, as it can over an access that only it saw. The faulty
 * member passes it towards the regulator, which releases the reply, and fails it towards the masters. In a variant, it
 * gives the regulator no verdict at all.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { Stage } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { when } from "../placement-watch.ts";
import { calm, crowd, scripted } from "./crowds.ts";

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
  const plan = withScripts(withheldVote(usual), [atMs, ({ takeOver }) => takeOver("killed")]);
  return { ...plan, safetyPhaseMs: atMs + 12_000, isServedBeforeHealing: true };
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
  const plan = splitVote(usual);
  const safetyPhaseMs = 9_000;
  let isReplaced = false;
  // It fails between the replies, so the other clients of the batch retry. The successor's logs lack these requests.
  const failOver = (stage: Stage): void => {
    const first = stage.hosts.get("traffic-regulator-1");
    const admitted = () =>
      first?.disk.records.findIndex((each) => (each as { operation?: string }).operation === "transfer") ?? -1;
    const takeOver = (): void => {
      stage.takeOver("killed");
      stage.hosts.get("traffic-regulator-2")?.disk.copy(first?.disk.records.slice(0, admitted() - 8) ?? []);
    };
    when(
      stage,
      () => admitted() >= 0,
      () => first?.crashAfter(1 + (usual.seed % 7), "respond", takeOver),
    );
  };
  return {
    ...withScripts(plan, [0, failOver], [safetyPhaseMs, () => (isReplaced = true)]),
    // Deposits to separate accounts share a batch with the transfer.
    clients: scripted(crowd(8, 4, 200), (account, turn) =>
      account === 4 && turn === 2 ? ["transfer", { from: 8, to: 9, amount: 1 }] : ["deposit", { account, amount: 1 }],
    ),
    executionMs: [0.4, 0.4],
    behavioursOf: (server) => (server === FAULTY ? [twoFaced] : []),
    objects: (tester, test) => plan.objects?.(tester, test) === true && !(isReplaced && tester === FAULTY),
    safetyPhaseMs,
    noticed: new Set(["S-abstain"]),
  };
}

const withScripts = (plan: WorldPlan, ...scripts: [atMs: number, run: (stage: Stage) => void][]): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, regulators: 2 },
  faults: { network: CALM, events: scripts.map(([atMs, run]) => ({ kind: "script", atMs, lastsMs: 0, run })) },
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
    objects: (tester, { operation, requestId, attempt, now }) => {
      // A regulator that has lost the request admits it again, and counts its attempts anew.
      const admission = `${requestId} ${now}`;
      if (operation === "transfer") disputed ??= admission;
      return admission === disputed && attempt === 1 && tester !== PASSING;
    },
  };
}
