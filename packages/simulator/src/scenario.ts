/**
 * Runs one seed to a verdict: chooses topology, clients, faults and intruders, runs the world, then runs every checker.
 * The same seed gives the same run, event for event.
 */
import { digestText, type Hasher } from "@redoubt/protocol";
import { type Digest, withoutSummary } from "@redoubt/shared";
import { servingBoard } from "./board/plan.ts";
import { castMixed, castUsual } from "./faults/casting.ts";
import { checkAccusations } from "./checkers/accusations.ts";
import { checkAgreement } from "./checkers/masters/agreement.ts";
import { checkAppendOnly } from "./checkers/replicas/append-only.ts";
import { checkBankSum } from "./checkers/bank-sum.ts";
import { checkBatches } from "./checkers/masters/batches.ts";
import { checkBystanders } from "./checkers/clients/bystanders.ts";
import { checkBoard } from "./checkers/board.ts";
import { checkC2 } from "./checkers/replicas/c2.ts";
import { checkClosings } from "./checkers/masters/closings.ts";
import { checkEpochExclusion } from "./checkers/masters/epoch-exclusion.ts";
import { checkFailures } from "./checkers/clients/failures.ts";
import { checkErasures } from "./checkers/replicas/erasures.ts";
import { checkHorizons } from "./checkers/replicas/horizons.ts";
import { checkIndexBuild, checkIntactIndexes, checkLocalIndexes } from "./checkers/index-build.ts";
import { checkLearning } from "./checkers/clients/learning.ts";
import { checkLeases } from "./checkers/masters/leases.ts";
import { checkTruncations } from "./checkers/masters/truncations.ts";
import { checkLinearizability } from "./checkers/clients/linearizability.ts";
import { checkLiveness, checkServedBeforeHealing } from "./checkers/clients/liveness.ts";
import { checkOneEffect } from "./checkers/clients/one-effect.ts";
import { checkReleased } from "./checkers/clients/released.ts";
import { checkReplay } from "./checkers/replicas/replay.ts";
import { checkRequests } from "./checkers/clients/requests.ts";
import { checkSerializability } from "./checkers/clients/serializability.ts";
import { checkStarvation } from "./checkers/clients/starvation.ts";
import { checkConvergence, checkVersions } from "./checkers/replicas/versions.ts";
import type { ClientPlan } from "./cluster/clients.ts";
import type { ClusterShape, WrapCore } from "./cluster/cluster.ts";
import {
  planBadDisk,
  planFaults,
  planMasterLosses,
  planMasterOrders,
  planTakeovers,
  SAFETY_PHASE_MS,
} from "./faults/faults.ts";
import type { FaultCounts } from "./runtime/network.ts";
import type { Checker, Observation, Violation } from "./observation/observation.ts";
import { type SeededRandom, seededRandom } from "./random.ts";
import { Schedule } from "./schedule.ts";
import { World } from "./world.ts";
import type { WorldPlan } from "./world-plan.ts";
import { withConflicts } from "./worlds/attacks/conflicts.ts";
import { withFailures } from "./worlds/attacks/failures.ts";
import { crowd } from "./worlds/batches/crowds.ts";
import { withDerivedReads } from "./worlds/derived-reads.ts";
import { withLocalIndexes } from "./worlds/local-indexes.ts";
import { withGreedyCaller, withNarrowWindow } from "./worlds/greedy.ts";
import { buildingIndexes } from "./worlds/index-builds.ts";
import { withJoins } from "./worlds/membership/joins.ts";
import { withMinorityDown } from "./worlds/outages/minority-down.ts";
import { withErasures } from "./worlds/retention/erasures.ts";
import { withRetention } from "./worlds/retention/horizons.ts";

export interface SeedResult {
  readonly seed: number;
  readonly events: number;
  readonly operations: number;
  readonly faults: FaultCounts;
  /** The number of processes for each set of behaviours that occurred together, such as "A1+A4". */
  readonly compositions: FaultCounts;
  /** Digest of everything seen from outside: equal for two runs of one seed. */
  readonly history: Digest;
  /** Digest of all inputs and outputs of the cores, if requested. */
  readonly schedule?: Digest;
  readonly violations: readonly (Violation & { readonly seed: number })[];
}

/** `mixed`: every seed composes behaviours at random, in many processes at once. `usual`: a fifth of the seeds do, `plain`: none. */
export type AdversaryMix = "usual" | "mixed" | "plain";

export interface SeedOptions {
  /** Breaks a core on purpose. */
  readonly wrapCore?: WrapCore;
  /** How compromised processes are chosen; see {@link planWorld}. */
  readonly adversaries?: AdversaryMix;
  /** Alters the seed's plan. Only the processes that the altered plan specifies are compromised. */
  readonly alter?: (plan: WorldPlan) => WorldPlan;
  /** Also computes the schedule digest, which is slow. Replaces `wrapCore`. */
  readonly schedule?: boolean;
}

const BANK_CHECKERS: ReadonlySet<Checker> = new Set([
  checkReplay,
  checkSerializability,
  checkBankSum,
  checkOneEffect,
  checkLinearizability,
]);

/** One seed in this many serves the board, with its queries, users and effects, instead of the bank. */
const BOARD_EVERY = 10;

/** In one seed in this many, the board's indexes change. */
const INDEX_BUILD_EVERY = 20;

/** In one seed in this many, the board's clients race for the same keys and unique values. */
const CONFLICTS_EVERY = 8;

/** In one seed in this many, the manager orders erasures. */
const ERASURES_EVERY = 9;

/** One seed in this many runs with a retention horizon. */
const RETENTION_EVERY = 7;

/** One seed in this many serves end users, some of whose requests fail. */
const FAILURES_EVERY = 11;

/** In one seed in this many, the replicas compute the replies of reads. */
const DERIVED_EVERY = 3;

/** In this share of the board's seeds, the replicas keep the indexes that only reads use. */
const LOCAL_SHARE = 0.6;

/** One seed in this many has a greedy caller, and one in that many a queue in the regulator during its faults. */
const GREEDY_EVERY = 29;
const NARROW_EVERY = 13;
const REPLAY_EVERY = 4;

/** In one seed in this many, t replicas stay down, and every client must be served without them. */
const MINORITY_DOWN_EVERY = 17;

const CHECKERS: readonly Checker[] = [
  checkAgreement,
  checkTruncations,
  checkRequests,
  checkVersions,
  checkReplay,
  checkSerializability,
  checkBankSum,
  checkLiveness,
  checkConvergence,
  checkAppendOnly,
  checkC2,
  checkHorizons,
  checkErasures,
  checkClosings,
  checkEpochExclusion,
  checkLeases,
  checkReleased,
  checkOneEffect,
  checkLinearizability,
  checkAccusations,
  checkBatches,
  checkBystanders,
  checkLearning,
  checkFailures,
  checkIndexBuild,
  checkLocalIndexes,
];

/**
 * The operator or the health monitor eventually replaces a silent replica. A settlement may have to wait for it
 * (docs/internals/protocol.md §4), because its copy may be the decisive one.
 */
const NOTICED: ReadonlySet<string> = new Set(["R-silent"]);

/** The scrub period in worlds with disk corruption: a few passes per seed. */
const SCRUB_OFTEN_MS = 1_000;

/** Requests are answered within seconds; the rest allows for deliberate timeouts (5 s for a stuck change). */
const LIVENESS_PHASE_MS = 25_000;

/** Runs one seed. Never throws for what the cores do: a throwing core is a violation of I11. */
export function runSeed(
  seed: number,
  hasher: Hasher,
  { wrapCore, alter, adversaries = "usual", schedule: isHeard = false }: SeedOptions = {},
): SeedResult {
  const schedule = isHeard ? new Schedule(hasher) : undefined;
  const wrap = schedule?.listen ?? wrapCore;
  const usual = planWorld(seed, hasher, alter ? "plain" : adversaries);
  const plan = (alter ?? vary)(usual);
  const world = new World({ ...plan, ...(wrap ? { wrapCore: wrap } : {}) });
  const violations: Violation[] = [];
  let history = "";
  try {
    world.run();
    if (world.time.isExhausted)
      violations.push({
        invariant: "I12",
        detail: `the simulation was still running after ${world.time.events} events at ${world.time.now} ms`,
      });
    const observation = world.observation();
    history = describe(observation);
    violations.push(...checkWorld(plan, observation));
    violations.push(...checkIntactIndexes(plan, observation, world.counts));
  } catch (error) {
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    violations.push({ invariant: "I11", detail });
  }
  return {
    seed,
    events: world.time.events,
    operations: world.clients.reduce((total, client) => total + client.history.length, 0),
    faults: world.counts,
    compositions: world.compositions,
    history: digestText(hasher, "history", history),
    ...(schedule ? { schedule: schedule.digest() } : {}),
    violations: violations.map((violation) => ({ seed, ...violation })),
  };
}

function vary(plan: WorldPlan): WorldPlan {
  const serving = withService(plan);
  const isLocal = serving.shape.application === "board" && seededRandom(plan.seed).fork("local").chance(LOCAL_SHARE);
  const served = isLocal
    ? withLocalIndexes(serving)
    : plan.seed % DERIVED_EVERY === 0
      ? withDerivedReads(serving)
      : serving;
  const losesDisk = served.faults?.events.some(({ kind }) => kind === "wipe");
  // In the others, an empty replica replays the stream.
  const joining = losesDisk && plan.seed % REPLAY_EVERY !== 0 ? withJoins(served) : served;
  return plan.seed % ERASURES_EVERY === 5 ? withErasures(joining) : joining;
}

function withService(plan: WorldPlan): WorldPlan {
  if (plan.seed % MINORITY_DOWN_EVERY === 0 && !plan.changing) return withMinorityDown(plan);
  if (plan.seed % INDEX_BUILD_EVERY === 0) return buildingIndexes(plan);
  if (plan.seed % BOARD_EVERY === 0) return servingBoard(plan);
  if (plan.seed % RETENTION_EVERY === 0) return withRetention(plan);
  if (plan.seed % FAILURES_EVERY === 0) return withFailures(plan);
  if (plan.seed % GREEDY_EVERY === 0) return withGreedyCaller(plan);
  if (plan.seed % NARROW_EVERY === 0) return withNarrowWindow(plan);
  return plan.seed % CONFLICTS_EVERY === 0 ? withConflicts(plan) : plan;
}

/** Runs every checker that applies to the world's application. */
export function checkWorld(plan: WorldPlan, observation: Observation): Violation[] {
  const isBoard = plan.shape.application === "board";
  const checkers = isBoard ? [...CHECKERS.filter((each) => !BANK_CHECKERS.has(each)), checkBoard] : CHECKERS;
  return [
    ...checkers.flatMap((checker) => checker(observation)),
    ...checkStarvation(plan, observation),
    ...checkServedBeforeHealing(plan, observation),
  ];
}

const describe = ({ operations, decisions, stored }: Observation): string =>
  JSON.stringify([
    operations,
    [...decisions].map(([master, slots]) => [
      master,
      slots.map((slot) => ({ ...slot, decisions: slot.decisions.map(withoutSummary) })),
    ]),
    [...stored].map(([replica, changes]) => [replica, changes.map(({ digest }) => digest)]),
  ]);

/** Share of the usual seeds that are mixed ones. */
const MIXED_SHARE = 0.2;

/** Everything that is chosen before the world begins. */
export function planWorld(seed: number, hasher: Hasher, adversaries: AdversaryMix = "usual"): WorldPlan {
  const random = seededRandom(seed).fork("scenario");
  const shape = chooseShape(random);
  const replicas = names("state-replica", shape.replicas);
  const isMixed =
    adversaries === "mixed" || (adversaries === "usual" && random.fork("whether mixed").chance(MIXED_SHARE));
  const cast = isMixed ? castMixed(random, shape, replicas) : castUsual(random, shape, replicas);
  const { liars } = cast;
  const faultyReplicas = new Set(replicas.filter((replica) => liars.has(replica)));
  const targets = {
    regulators: ["traffic-regulator-1"],
    executionServers: names("execution-server", shape.executionServers),
    acceptanceTestServers: names("acceptance-test-server", shape.profile === "basic" ? shape.acceptanceTestServers : 0),
    replicas,
    honestReplicas: replicas.filter((replica) => !liars.has(replica)),
    masters: names("state-master", shape.masters),
  };
  const faults = planFaults(random.fork("faults"), targets);
  const badDisk = planBadDisk(random.fork("bad disk"), targets, shape.faultsTolerated);
  const isDamaged = badDisk.some(({ kind }) => kind === "bitFlips");
  const masterLosses = planMasterLosses(random.fork("master losses"), targets);
  const masterOrders = planMasterOrders(random.fork("master orders"), targets);
  const takeovers = planTakeovers(random.fork("takeovers"));
  return {
    seed,
    shape: {
      ...shape,
      ...(isDamaged ? { scrubPeriodMs: SCRUB_OFTEN_MS } : {}),
      ...(takeovers.length > 0 ? { regulators: 2 } : {}),
    },
    ...chooseLoad(random.fork("clients"), shape),
    faults: { ...faults, events: [...faults.events, ...badDisk, ...masterLosses, ...masterOrders, ...takeovers] },
    safetyPhaseMs: SAFETY_PHASE_MS,
    livenessPhaseMs: LIVENESS_PHASE_MS,
    behavioursOf: (server, life) => liars.get(server) ?? cast.intruders.get(`${server}/${life}`) ?? [],
    changing: isMixed,
    ...(cast.mayFrame ? { mayFrame: true } : {}),
    noticed: NOTICED,
    faultyReplicas,
    ...(cast.isPlot ? { accomplices: faultyReplicas } : {}),
    hasher,
  };
}

const names = (component: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);

function chooseShape(random: SeededRandom): ClusterShape {
  const faultsTolerated = random.chance(0.15) ? 2 : 1;
  return {
    profile: random.chance(0.25) ? "basic" : "optimized",
    faultsTolerated,
    executionServers: 2 + random.below(3),
    replicas: 2 * faultsTolerated + 1,
    masters: random.chance(0.1) ? 5 : 3,
    acceptanceTestServers: 2 + random.below(2),
  };
}

/** The share of the optimized profile's seeds in which many clients send at once. */
const CROWD_SHARE = 0.6;
/** About as many as a few steady clients send. */
const CROWD_REQUESTS = 100;

/** A few steady clients give small batches. A crowd with quick handlers gives large ones, throughout the faults. */
function chooseLoad(random: SeededRandom, { profile }: ClusterShape): Pick<WorldPlan, "clients" | "executionMs"> {
  const attacker: ClientPlan = {
    name: "attacker-1",
    operations: 1,
    attacks: [random.chance(0.7) ? "plunder" : "crash"],
  };
  const attackers = random.chance(0.4) ? [attacker] : [];
  if (profile === "basic" || !random.chance(CROWD_SHARE)) {
    const steady = crowd(3 + random.below(4), 0, 0).map((client) => ({ ...client, operations: 10 + random.below(25) }));
    return { clients: [...steady, ...attackers] };
  }
  const size = 8 + random.below(21);
  const beatMs = random.between(20, 400);
  const startMs = random.between(0, 1_000);
  return {
    clients: [
      ...crowd(size, Math.ceil(CROWD_REQUESTS / size), beatMs),
      ...attackers.map((client) => ({ ...client, beatMs, startMs })),
    ],
    executionMs: [0.02, random.between(0.1, 1.5)],
  };
}
