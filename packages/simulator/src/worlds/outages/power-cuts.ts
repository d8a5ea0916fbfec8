/** Worlds in which one kind of fault comes again and again. */
import { SAFETY_PHASE_MS } from "../../faults/faults.ts";
import { seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const STORMS = 9;

/** Cluster-wide power cuts, with slow disks in between: anything reported before it is synced is lost. */
export function powerCuts(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("power");
  const apart = (SAFETY_PHASE_MS - 500) / STORMS;
  const events = Array.from({ length: STORMS }, (_, index) => ({
    kind: "everythingAtOnce" as const,
    atMs: 400 + index * apart + random.between(0, apart / 2),
    lastsMs: random.between(5, 30),
  }));
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized" },
    clients: namedClients("honest", 6, 40),
    faults: { network: { loss: 0, duplication: 0, reordering: 0.02, delayMs: 0.3 }, events },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
  };
}

/** Corrupts the records of one replica after another; every second time its process crashes before detecting that. */
export function bitFlips(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("bit flips");
  const lost = lostDisks(plan);
  const events = (lost.faults?.events ?? []).flatMap((event, index) => {
    if (event.kind !== "wipe") return [];
    const { server, atMs, lastsMs } = event;
    const places = Array.from({ length: 4 }, () => random());
    const flips = { kind: "bitFlips" as const, server, places, atMs, lastsMs };
    return index % 2 === 0 ? [flips, { kind: "crash" as const, servers: [server], atMs, lastsMs }] : [flips];
  });
  return lost.faults ? { ...lost, faults: { ...lost.faults, events } } : lost;
}

/** One replica after another loses its disk, with enough time in between to rejoin. */
export function lostDisks(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("lost disks");
  const { replicas } = plan.shape;
  const events = Array.from({ length: 3 }, (_, index) => ({
    kind: "wipe" as const,
    server: `state-replica-${1 + random.below(replicas)}`,
    atMs: 300 + index * 1_500 + random.between(0, 200),
    lastsMs: random.between(5, 100),
  }));
  return {
    ...plan,
    clients: namedClients("honest", 5, 80),
    faults: { network: { loss: 0.01, duplication: 0.01, reordering: 0.02, delayMs: 0.5 }, events },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
  };
}
