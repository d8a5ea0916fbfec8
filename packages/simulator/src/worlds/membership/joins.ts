/** Worlds in which empty replicas start from a snapshot, and fetch their history afterwards. */
import { falseSnapshots } from "@redoubt/adversary";
import { LIMITS, type ServerName } from "@redoubt/shared";
import type { ClientPlan } from "../../cluster/clients.ts";
import type { FaultEvent, Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import type { Host } from "../../runtime/host.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { isSettled, isVoting, placementOf, when } from "../placement-watch.ts";
import { withRetention } from "../retention/horizons.ts";

const NETWORK = { loss: 0.005, duplication: 0.01, reordering: 0.02, delayMs: 0.5 };
const STEPS = ["writeView", "readSnapshot", "writeSnapshot", "commitSnapshot", "dropHistory", "append", "send"];
/** The key under which a replica finds the records of a request ID. */
const REQUEST_ROW = /^\d+r/;

const replica = (number: number): ServerName => `state-replica-${number}`;
const randomOf = ({ seed }: WorldPlan): SeededRandom => seededRandom(seed).fork("joins");
const wipe = (server: ServerName, atMs: number): FaultEvent => ({ kind: "wipe", server, atMs, lastsMs: 10 });
const script = (atMs: number, run: (stage: Stage) => void): FaultEvent => ({ kind: "script", atMs, lastsMs: 0, run });

/** Lets any world's empty replicas join from snapshots. Its lying replicas also lie about those. */
export const withJoins = (plan: WorldPlan): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, joinsFromSnapshots: true },
  behavioursOf: (server, life) => {
    const behaviours = plan.behavioursOf(server, life);
    const lies = plan.faultyReplicas.has(server) && !behaviours.includes(falseSnapshots);
    return lies ? [...behaviours, falseSnapshots] : behaviours;
  },
});

function calm(plan: WorldPlan, events: readonly FaultEvent[], liars: readonly ServerName[] = []): WorldPlan {
  const faultsTolerated = liars.length > 0 ? 2 : 1;
  const client = (number: number): ClientPlan => ({
    name: `honest-${number}`,
    operations: 45,
    thinkMs: 160,
    attacks: [],
  });
  return withJoins({
    ...plan,
    shape: { ...plan.shape, faultsTolerated, replicas: 2 * faultsTolerated + 1, regulators: 1, scrubPeriodMs: 1_000 },
    clients: [1, 2, 3].map(client),
    faults: { network: NETWORK, events },
    behavioursOf: () => [],
    changing: false,
    faultyReplicas: new Set(liars),
    accomplices: new Set(),
  });
}

/** No replica fetches history for this long. */
function suspendHistory(stage: Stage, forMs: number): void {
  const set = (isSuspended: boolean): void => {
    for (const { gatherer } of stage.hosts.values()) if (gatherer) gatherer.isSuspended = isSuspended;
  };
  set(true);
  stage.later(forMs, () => set(false));
}

/** A replica loses its disk. Another lies as a witness, as a supplier of the snapshot, and as one of history. */
function amongLiars(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  return calm(plan, [wipe(replica(2 + random.below(4)), random.between(600, 1_200))], [replica(1)]);
}

/** The joining replica and its witnesses crash between the steps, and the power fails. */
function withCrashes(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const joiner = replica(1 + random.below(3));
  const wipedAtMs = random.between(600, 900);
  const crashes = Array.from({ length: 6 }, (_, index): FaultEvent => {
    const [atMs, lastsMs] = [wipedAtMs + 15 + index * random.between(0, 400), random.between(5, 60)];
    if (random.chance(0.1)) return { kind: "everythingAtOnce", atMs, lastsMs };
    const server = random.chance(0.7) ? joiner : replica(1 + random.below(3));
    return { kind: "crashAtEffect", server, effects: random.below(2), only: random.pick(STEPS), atMs, lastsMs };
  });
  return calm(plan, [wipe(joiner, wipedAtMs), ...crashes]);
}

/** The horizon moves during the join and while history is fetched. It is slow enough that a join can fall between two moves. */
function underMovingHorizon(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const events = [1_500, 3_300].map((atMs) => wipe(replica(1 + random.below(3)), atMs + random.between(0, 300)));
  const world = withRetention(
    calm(plan, [...events, script(0, (stage) => suspendHistory(stage, random.pick([0, 3_000])))]),
  );
  return { ...world, shape: { ...world.shape, retentionMs: random.between(200, 1_400) } };
}

/** All replicas lose their disks, each as soon as the one before is a member again, and none fetches history meanwhile. */
function wipedInTurn(plan: WorldPlan): WorldPlan {
  const wipeNext = (stage: Stage, number: number): void => {
    stage.wipe(replica(number), 5);
    const isBack = (): boolean => isVoting(placementOf(stage), replica(number)) && isSettled(placementOf(stage));
    const isEvicted = (): boolean => !isVoting(placementOf(stage), replica(number));
    if (number < 3) when(stage, isEvicted, () => when(stage, isBack, () => wipeNext(stage, number + 1)));
  };
  const run = (stage: Stage): void => {
    suspendHistory(stage, 3_200);
    wipeNext(stage, 1);
  };
  return calm(plan, [script(700, run)]);
}

/** A client repeats writes from before the snapshot, while a member lacks their history, and after a power cut. The checkers of histories take each repeat for a new operation. */
export function withRetries(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const deposits = Array.from({ length: 6 }, (_, index) => ({
    operation: "deposit",
    input: { account: index % 2, amount: 1, stamp: `early-${index}` },
    key: `early-${index}`,
  }));
  const repeats = deposits.map((deposit) => ({ ...deposit, notBeforeMs: 2_600 }));
  const run = (stage: Stage): void => {
    suspendHistory(stage, 3_400);
    stage.wipe(replica(1 + random.below(3)), 5);
  };
  const world = calm(plan, [script(800, run), { kind: "everythingAtOnce", atMs: 2_200, lastsMs: 20 }]);
  const repeater = { name: "honest-4", operations: 12, thinkMs: 40, attacks: [], script: [...deposits, ...repeats] };
  return { ...world, clients: [...world.clients, repeater] };
}

/**
 * A client repeats writes that are too old for the regulator's logs and the masters' memory, while one member lacks
 * history. A second member is down in the even seeds, and in the others pretends that it has never seen the requests.
 */
function withForgottenRetries(plan: WorldPlan): WorldPlan {
  const [joiner, faulty] = [replica(1), replica(2)];
  const deposits = [0, 1].map((account) => ({
    operation: "deposit",
    input: { account, amount: 1, stamp: `early-${account}` },
    key: `early-${account}`,
  }));
  const repeats = deposits.map((deposit, index) => ({ ...deposit, notBeforeMs: 3_000 + index * 600 }));
  const jumpMs = (LIMITS.idempotencyWindowsKept + 1) * LIMITS.idempotencyWindowMs;
  const jumps = [1, 2, 3].map((jump) =>
    script(1_400 + jump * 300, ({ hosts }) => {
      for (const host of hosts.values()) host.disturbClock(jump * jumpMs, 0);
    }),
  );
  const safetyPhaseMs = 7_000;
  const fail = script(2_400, (stage) => {
    if (plan.seed % 2 === 0) return stage.crash(faulty, safetyPhaseMs, "killed");
    const { rows } = stage.hosts.get(faulty) as Host;
    for (const key of rows.rows.keys()) if (REQUEST_ROW.test(key)) rows.delete(key);
  });
  const suspend = script(0, (stage) => suspendHistory(stage, safetyPhaseMs));
  const world = calm(plan, [suspend, wipe(joiner, 800), ...jumps, fail]);
  const repeater = { name: "repeater-1", operations: 4, attacks: [], script: [...deposits, ...repeats] };
  return {
    ...world,
    shape: { ...world.shape, scrubPeriodMs: 100 * jumpMs },
    clients: [...world.clients, repeater],
    faults: { network: CALM, events: world.faults?.events ?? [] },
    faultyReplicas: new Set([faulty]),
    safetyPhaseMs,
    isServedBeforeHealing: true,
  };
}

export const JOIN_WORLDS = {
  joins: withJoins,
  "joins-forgotten-retries": withForgottenRetries,
  "joins-crashes": withCrashes,
  "joins-horizons": underMovingHorizon,
  "joins-in-turn": wipedInTurn,
  "joins-liars": amongLiars,
} as const;
