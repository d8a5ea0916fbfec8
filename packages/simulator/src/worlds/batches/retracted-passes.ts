/**
 * A transfer passes and may be released. The regulator then fails over and loses its record of the reply, before the masters
 * have heard of the batch. The next regulator gets t+1 objections if verdicts can change, and must lose no answered write.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { AcceptanceTestEffect } from "@redoubt/protocol";
import type { Stage } from "../../faults/faults.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { when } from "../placement-watch.ts";
import { calm, crowd, scripted } from "./crowds.ts";

const [DIFFERING, FAULTY, OTHER] = ["state-replica-1", "state-replica-2", "state-replica-3"];
/** Long enough for a reply that needs no master. */
const FAILOVER_AFTER_MS = 350;

/** It fails the transfer, but tells the first regulator that it has passed. */
const twoFaced: SeededAdversaryFactory = () => ({
  id: "S-retracted-pass",
  title: "a pass for one regulator and a failure for the next",
  bendMessage(to, message) {
    if (to !== "traffic-regulator-1" || message.kind !== "answer") return [message];
    const pass = { notPassed: [], verdict: { kind: "pass" } as const, isDoubted: false };
    return [{ ...message, answers: message.answers.map((answer) => ({ ...answer, ...pass })) }];
  },
});

type IsFirstTransfer = (test: AcceptanceTestEffect) => boolean;

/** @param restarted the servers that lose their verdicts in the failover */
function withFailover(
  usual: WorldPlan,
  restarted: readonly string[],
  testers: (isFirst: IsFirstTransfer, hasFailedOver: () => boolean) => Partial<WorldPlan>,
): WorldPlan {
  let [admittedAt, hasFailedOver] = [Number.NaN, false];
  const isFirst: IsFirstTransfer = ({ operation, now, attempt }) => {
    if (operation === "transfer" && Number.isNaN(admittedAt)) admittedAt = now;
    return operation === "transfer" && now === admittedAt && attempt === 1;
  };
  const run = (stage: Stage): void => {
    const records = () => stage.hosts.get("traffic-regulator-1")?.disk.records ?? [];
    const admitted = () => records().findIndex((each) => (each as { operation?: string }).operation === "transfer");
    const failOver = (mendReports: () => void): void => {
      const kept = records().slice(0, admitted());
      hasFailedOver = true;
      stage.takeOver("killed");
      stage.hosts.get("traffic-regulator-2")?.disk.copy(kept);
      for (const server of restarted) stage.crash(server, 20, "power-cut");
      stage.later(30, mendReports);
    };
    when(
      stage,
      () => admitted() >= 0,
      () => stage.later(FAILOVER_AFTER_MS, failOver.bind(undefined, stage.lose("report"))),
    );
  };
  const plan = calm(usual, []);
  return {
    ...plan,
    shape: { ...plan.shape, regulators: 2 },
    clients: scripted(crowd(8, 4, 200), (account, turn) =>
      account === 4 && turn === 2 ? ["transfer", { from: 8, to: 9, amount: 1 }] : ["deposit", { account, amount: 1 }],
    ),
    faults: { network: CALM, events: [{ kind: "script", atMs: 0, lastsMs: 0, run }] },
    safetyPhaseMs: 5_000,
    ...testers(isFirst, () => hasFailedOver),
  };
}

const withLiar = (isFirst: IsFirstTransfer): Partial<WorldPlan> => ({
  faultyReplicas: new Set([FAULTY]),
  behavioursOf: (server) => (server === FAULTY ? [twoFaced] : []),
  objects: (tester, test) => isFirst(test) && tester === FAULTY,
});

const inBasicProfile = (plan: WorldPlan): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, profile: "basic", acceptanceTestServers: 3 },
});

/** The secret is verified after the first tests, and every tester restarts. No server is faulty. */
const laterSecret = (usual: WorldPlan, testers: readonly string[]): WorldPlan =>
  withFailover(usual, testers, (isFirst, hasFailedOver) => ({
    findsSecret: (_server, change) => isFirst(change) && hasFailedOver(),
  }));

const TEST_SERVERS = [1, 2, 3].map((number) => `acceptance-test-server-${number}`);

export const RETRACTION_WORLDS = {
  /** One correct member finds a leak. */
  "retracted-pass": (usual: WorldPlan): WorldPlan =>
    withFailover(usual, [], (isFirst) => ({
      ...withLiar(isFirst),
      findsSecret: (server, change) => isFirst(change) && server === DIFFERING,
    })),
  /** One correct member needs a little more than the time limit. */
  "retracted-pass-slow": (usual: WorldPlan): WorldPlan =>
    withFailover(usual, [], (isFirst) => ({
      ...withLiar(isFirst),
      isSlow: (tester, test) => isFirst(test) && tester === DIFFERING,
    })),
  "later-secret": (usual: WorldPlan): WorldPlan => laterSecret(usual, [DIFFERING, FAULTY, OTHER]),
  "later-secret-basic": (usual: WorldPlan): WorldPlan => inBasicProfile(laterSecret(usual, TEST_SERVERS)),
  /** The members differ over a leak, and the third is down, so no acceptance test server can begin. */
  "differing-members-basic": (usual: WorldPlan): WorldPlan =>
    inBasicProfile(
      withFailover(usual, [], (isFirst) => ({
        findsSecret: (server, change) => isFirst(change) && server === DIFFERING,
        faults: { network: CALM, events: [{ kind: "crash", servers: [OTHER], atMs: 200, lastsMs: 20_000 }] },
        safetyPhaseMs: 20_000,
        isServedBeforeHealing: true,
      })),
    ),
} as const;
