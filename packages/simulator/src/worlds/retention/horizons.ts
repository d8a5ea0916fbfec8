/** Worlds in which the retention horizon moves several times a second. */
import { falseSnapshots } from "@redoubt/adversary";
import type { ServerName } from "@redoubt/shared";
import type { ClientPlan } from "../../cluster/clients.ts";
import { type FaultEvent, SAFETY_PHASE_MS } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import type { WorldPlan } from "../../world-plan.ts";

/** The peer that the others ask first. */
const LIAR = "state-replica-1";
const NETWORK = { loss: 0.005, duplication: 0.01, reordering: 0.02, delayMs: 0.5 };

/** They keep the cluster's clock running, which advances only with verified requests. */
const steadyClients = (count: number): ClientPlan[] =>
  Array.from({ length: count }, (_, index) => ({
    name: `steady-${index + 1}`,
    operations: 45,
    thinkMs: 160,
    attacks: [],
  }));

/** Adds retention to any world. Its lying replicas also lie about snapshots. Ages are measured by the clocks. */
export function withRetention(plan: WorldPlan): WorldPlan {
  const { faults, faultyReplicas } = plan;
  return {
    ...plan,
    shape: { ...plan.shape, retentionMs: seededRandom(plan.seed).fork("retention").between(150, 600) },
    clients: [...plan.clients, ...steadyClients(2)],
    faults: faults && { ...faults, events: faults.events.filter(({ kind }) => kind !== "clockJump") },
    behavioursOf: (server, life) => [
      ...plan.behavioursOf(server, life),
      ...(faultyReplicas.has(server) ? [falseSnapshots] : []),
    ],
  };
}

const calm: typeof withOnly = (...all) => withRetention(withOnly(...all));

/** Steady clients, and no faults but these. */
export function withOnly(plan: WorldPlan, events: readonly FaultEvent[], liars: readonly ServerName[] = []): WorldPlan {
  const faultsTolerated = liars.length > 0 ? 2 : 1;
  return {
    ...plan,
    shape: { ...plan.shape, faultsTolerated, replicas: 2 * faultsTolerated + 1, regulators: 1, scrubPeriodMs: 1_000 },
    clients: steadyClients(3).map((client) => ({ ...client, name: client.name.replace("steady", "honest") })),
    faults: { network: NETWORK, events },
    behavioursOf: () => [],
    changing: false,
    faultyReplicas: new Set(liars),
    accomplices: new Set(),
  };
}

const randomOf = ({ seed }: WorldPlan): SeededRandom => seededRandom(seed).fork("horizons");
const anyReplica = (random: SeededRandom): ServerName => `state-replica-${1 + random.below(3)}`;

/** One replica loses its disk and another is down while the horizon passes it. A third lies to both and to the masters. */
export function rebuiltFromSnapshots(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const events: FaultEvent[] = [
    {
      kind: "crash",
      servers: ["state-replica-2"],
      atMs: random.between(600, 900),
      lastsMs: random.between(900, 1_300),
    },
    {
      kind: "wipe",
      server: random.pick(["state-replica-2", "state-replica-3"]),
      atMs: random.between(3_000, 3_500),
      lastsMs: random.between(5, 100),
    },
  ];
  return calm(plan, events, [LIAR]);
}

/** A replica is down while the horizon passes it. It installs a snapshot, and later restarts from its checkpoints. */
export function restartsAfterSnapshots(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const servers = [anyReplica(random)];
  const crash = (atMs: number, lastsMs: number): FaultEvent => ({ kind: "crash", servers, atMs, lastsMs });
  return calm(plan, [crash(random.between(500, 700), 1_500), ...[3_100, 3_500, 3_900].map((atMs) => crash(atMs, 20))]);
}

/** Replicas crash between the steps of writing, fetching and dropping, and the power fails. */
export function crashesDuringDrops(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const steps = ["buildSnapshot", "readSnapshot", "writeSnapshot", "commitSnapshot", "dropHistory"];
  const wiped = anyReplica(random);
  const crashes = Array.from({ length: 10 }, (_, index): FaultEvent => {
    const atMs = 400 + (index * (SAFETY_PHASE_MS - 500)) / 10 + random.between(0, 100);
    const lastsMs = random.between(5, 60);
    if (random.chance(0.15)) return { kind: "everythingAtOnce", atMs, lastsMs };
    const server = random.chance(0.5) ? wiped : anyReplica(random);
    return { kind: "crashAtEffect", server, effects: random.below(2), only: random.pick(steps), atMs, lastsMs };
  });
  return calm(plan, [...crashes, { kind: "wipe", server: wiped, atMs: random.between(1_200, 2_500), lastsMs: 10 }]);
}

/** Bits flip in one replica's snapshot and journal. Sometimes it restarts before it has noticed. */
export function corruptSnapshots(plan: WorldPlan): WorldPlan {
  const random = randomOf(plan);
  const server = anyReplica(random);
  const events = [1_500, 2_700, 3_950].flatMap((atMs): FaultEvent[] => {
    const flips: FaultEvent = { kind: "bitFlips", server, places: [0.3 * random(), random()], atMs, lastsMs: 0 };
    return random.chance(0.4) ? [flips, { kind: "crash", servers: [server], atMs, lastsMs: 20 }] : [flips];
  });
  return calm(plan, events);
}
