/** Worlds in which the manager erases old versions several times a second. */
import { erasingServer, falseErasures, forgedOrders, staleCopies } from "@redoubt/adversary";
import type { ServerName } from "@redoubt/shared";
import { servingBoard } from "../../board/plan.ts";
import { type FaultEvent, SAFETY_PHASE_MS, type Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { everyTenthBatch } from "../batches/attacked-batches.ts";
import { withJoins } from "../membership/joins.ts";
import { withOnly, withRetention } from "./horizons.ts";

/** The peer that the others ask first. */
const LIAR = "state-replica-1";
const STEPS = ["erasureJob", "erasure:write", "erasure:replace", "erasure:end", "commitSnapshot", "dropHistory"];

const replica = (number: number): ServerName => `state-replica-${number}`;
const randomOf = ({ seed }: WorldPlan): SeededRandom => seededRandom(seed).fork("erasures");

/** Adds erasures to any world. Its lying replicas also lie about them. */
export const withErasures = (plan: WorldPlan, lies = [falseErasures]): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, erases: true },
  behavioursOf: (server, life) => [
    ...plan.behavioursOf(server, life),
    ...(plan.faultyReplicas.has(server) ? lies : []),
  ],
});

/** Every other seed has a retention horizon, slow enough for erased versions to lie in its snapshot. */
function sometimesRetained(plan: WorldPlan): WorldPlan {
  if (plan.seed % 2 === 1) return plan;
  const retained = withRetention(plan);
  return { ...retained, shape: { ...retained.shape, retentionMs: randomOf(plan).between(400, 1_200) } };
}

/** Replicas crash at each step, the primary master crashes, and the power fails. */
function withCrashes(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const events = Array.from({ length: 12 }, (_, index): FaultEvent => {
    const atMs = 400 + (index * (SAFETY_PHASE_MS - 700)) / 12 + random.between(0, 100);
    const lastsMs = random.between(5, 60);
    if (random.chance(0.15)) return { kind: random.pick(["everythingAtOnce", "leaderCrash"] as const), atMs, lastsMs };
    const only = random.pick(STEPS);
    const effects = only === "erasure:replace" || only === "erasure:end" ? random.below(2) : 0;
    return { kind: "crashAtEffect", server: replica(1 + random.below(3)), effects, only, atMs, lastsMs };
  });
  return withErasures(sometimesRetained(withOnly(plan, events)));
}

/** One replica misses several erasures, and another is rebuilt after some. A third lies to both and to the masters. */
function amongLiars(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const events: FaultEvent[] = [
    { kind: "crash", servers: [replica(2)], atMs: random.between(500, 900), lastsMs: random.between(900, 1_300) },
    { kind: "wipe", server: replica(2 + random.below(2)), atMs: random.between(2_800, 3_300), lastsMs: 10 },
  ];
  const world = sometimesRetained(withOnly(plan, events, [LIAR]));
  return withErasures(world, [plan.seed % 4 < 2 ? falseErasures : staleCopies]);
}

/** A replica joins from a snapshot, and gathers its history from one that never erases. */
function withJoiner(plan: WorldPlan): WorldPlan {
  const wipe = { kind: "wipe", server: replica(2), atMs: randomOf(plan).between(900, 2_500), lastsMs: 10 } as const;
  return withErasures(withJoins(withOnly(plan, [wipe], [LIAR])), [staleCopies]);
}

/** Bits flip in records that have been rewritten, or are about to be. The first replica asked has the old bytes. */
function withCorruption(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const run = ({ hosts }: Stage): void => {
    const disk = hosts.get(replica(2))?.disk;
    const numbers = [...(disk?.records.keys() ?? [])].filter(
      (number) => disk?.current(number) !== disk?.records[number],
    );
    if (numbers.length > 0) disk?.damage(random.pick(numbers));
  };
  const events = [1_500, 2_700, 3_900].map((atMs): FaultEvent => ({ kind: "script", atMs, lastsMs: 0, run }));
  return withErasures(withOnly(plan, events, [LIAR]), [staleCopies]);
}

/** A replica gives orders of its own, and execution servers send values that are marked as erased. */
function withForgers(plan: WorldPlan): WorldPlan {
  const world = withErasures(withOnly(plan, [], [LIAR]), [forgedOrders]);
  const isIntruder = (server: ServerName, life: number): boolean => server === "execution-server-1" && life === 1;
  return {
    ...world,
    behavioursOf: (server, life) => (isIntruder(server, life) ? [erasingServer] : world.behavioursOf(server, life)),
  };
}

export const ERASURE_WORLDS = {
  erasures: (plan: WorldPlan) => withErasures(plan),
  "erasures-aborts": (plan: WorldPlan) => withErasures(everyTenthBatch(plan)),
  "erasures-board": (plan: WorldPlan) => withErasures(servingBoard(sometimesRetained(withOnly(plan, [])))),
  "erasures-corruption": withCorruption,
  "erasures-crashes": withCrashes,
  "erasures-forgers": withForgers,
  "erasures-joins": withJoiner,
  "erasures-liars": amongLiars,
};
