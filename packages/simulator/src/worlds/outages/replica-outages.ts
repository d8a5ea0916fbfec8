/**
 * More than t replicas fail while requests are under way, and come back: they crash once, keep crashing, or freeze. Everything else is
 * healthy and honest, so no execution server may be discarded.
 */
import type { FaultEvent } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import type { WorldPlan } from "../../world-plan.ts";

const REPLICAS = ["state-replica-1", "state-replica-2", "state-replica-3"];
const OUTAGE_AT_MS = [1_000, 1_500] as const;
const AFTERWARDS_MS = 4_000;

function planOutage(random: SeededRandom, lastsMs: number): FaultEvent[] {
  const spared = random.chance(0.75) ? random.pick(REPLICAS) : undefined;
  const how = random.pick(["crash", "loop", "freeze"] as const);
  const startMs = random.between(...OUTAGE_AT_MS);
  return REPLICAS.filter((server) => server !== spared).flatMap((server): FaultEvent[] => {
    if (how === "freeze") return [{ kind: "freeze", server, atMs: startMs, lastsMs }];
    if (how === "crash") return [{ kind: "crash", servers: [server], atMs: startMs, lastsMs }];
    const crashes: FaultEvent[] = [];
    for (let atMs = startMs; atMs < startMs + lastsMs;) {
      const downMs = random.between(300, 3_000);
      crashes.push({ kind: "crash", servers: [server], atMs, lastsMs: downMs });
      atMs += downMs + random.between(10, 600);
    }
    return crashes;
  });
}

export function replicaOutages(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("replica outages");
  // An execution server resends a change for 30 s.
  const lastsMs = random.chance(0.25) ? random.between(31_000, 40_000) : random.between(500, 12_000);
  return {
    ...plan,
    shape: { ...plan.shape, faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 3 },
    clients: ["honest-1", "honest-2", "honest-3"].map((name) => ({ name, operations: 25, attacks: [], thinkMs: 200 })),
    faults: { network: CALM, events: planOutage(random, lastsMs) },
    safetyPhaseMs: OUTAGE_AT_MS[1] + lastsMs + AFTERWARDS_MS,
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}

const BACKLOG_CLIENTS = 40;

/**
 * A long outage in which new requests keep arriving, and the links keep what is sent to the replicas that are down. In
 * odd seeds the leases have just moved, so the requests wait for their objects. In even seeds they wait for their changes.
 */
export function backloggedOutages(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("backlogged outages");
  const [atMs, lastsMs] = [random.between(...OUTAGE_AT_MS), random.between(20_000, 45_000)];
  const isCold = plan.seed % 2 === 1;
  const late = Array.from({ length: BACKLOG_CLIENTS }, (_, index) => ({
    name: `honest-${index + 2}`,
    operations: 1,
    attacks: [],
    startMs: atMs + (index * lastsMs) / BACKLOG_CLIENTS,
  }));
  const events: FaultEvent[] = [
    ...(isCold ? [{ kind: "leaseMove", atMs: atMs - 300, lastsMs: 100 } as const] : []),
    random.chance(0.75)
      ? { kind: "crash", servers: REPLICAS.slice(random.below(2)), atMs, lastsMs }
      : {
          kind: "script",
          atMs,
          lastsMs,
          run: ({ hosts }) => REPLICAS.slice(1).map((each) => hosts.get(each)?.freeze(lastsMs)),
        },
  ];
  return {
    ...replicaOutages(plan),
    clients: [{ name: "honest-1", operations: 30, attacks: [] }, ...late],
    faults: { network: CALM, events },
    queuesForReplicas: true,
    safetyPhaseMs: atMs + lastsMs + AFTERWARDS_MS,
  };
}
