/**
 * t replicas stay down until the faults heal, and the others crash and return with changes in flight. A majority is up for
 * the last seconds, so every client must have its answers before the missing replicas come back.
 */
import { lyingLists, type SeededAdversaryFactory } from "@redoubt/adversary";
import { componentOf, type ServerName } from "@redoubt/shared";
import type { FaultEvent, Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";
import { withJoins } from "../membership/joins.ts";
import { isPrimary } from "../placement-watch.ts";

const FIRST_CRASH_MS = 2_000;
const CRASHES = 3;
const APART_MS = 1_500;
/** After the last crash. A restarted replica's requests for epochs back off for some seconds. */
const RECOVERY_MS = 15_000;
const END_MS = FIRST_CRASH_MS + CRASHES * APART_MS + RECOVERY_MS;
/** On a network that loses messages, the clients need longer for all their requests. */
const LOSSY_END_MS = END_MS + 10_000;
const USUAL = { masters: 3, executionServers: 3 };

const names = (component: string, count: number): ServerName[] =>
  Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);
const isReplica = (server: ServerName): boolean => componentOf(server) === "state-replica";
const script = (atMs: number, run: (stage: Stage) => void): FaultEvent => ({ kind: "script", atMs, lastsMs: 0, run });

/** A crash at an append loses a batch that the other replicas have. */
function crashes(random: SeededRandom, replicas: readonly ServerName[], failsOver: boolean): FaultEvent[] {
  return Array.from({ length: CRASHES }, (_, index) => {
    const [server, downMs] = [random.pick(replicas), random.between(20, 1_000)];
    const how = random.pick(["killed", "power-cut"] as const);
    return script(FIRST_CRASH_MS + index * APART_MS + random.between(0, 300), (stage) =>
      stage.hosts.get(server)?.crashAfter(0, "append", () => {
        stage.crash(server, downMs, how);
        if (failsOver) failOver(stage, random);
      }),
    );
  });
}

/** The regulator fails at the same moment as a replica, as if they shared a host. */
function failOver(stage: Stage, random: SeededRandom): void {
  if (random.chance(0.3)) stage.crash("traffic-regulator-1", random.between(20, 500), "power-cut");
  else stage.takeOver(random.chance(0.7) ? "killed" : "unaware");
}

/** No replica lies, because those that are down use up the t faults. */
const honest = (plan: WorldPlan, events: readonly FaultEvent[]): WorldPlan => ({
  ...plan,
  clients: namedClients("honest", 4, 40).map((client) => ({ ...client, thinkMs: 300 })),
  faults: { network: CALM, events },
  safetyPhaseMs: END_MS,
  isServedBeforeHealing: true,
  behavioursOf: () => [],
  changing: false,
  faultyReplicas: new Set(),
  accomplices: new Set(),
});

interface Meanwhile {
  readonly failsOver?: boolean;
  /** A spare replica joins, and may crash too. It takes the place of one that is down, or of one that is up. */
  readonly joins?: boolean;
  readonly endMs?: number;
}

function minorityDown(plan: WorldPlan, { failsOver = false, joins = false, endMs = END_MS }: Meanwhile): WorldPlan {
  const random = seededRandom(plan.seed).fork("minority down");
  const members = names("state-replica", 2 * plan.shape.faultsTolerated + 1);
  const all = names("state-replica", members.length + Number(joins));
  const others = [...members];
  const down = Array.from({ length: plan.shape.faultsTolerated }, () =>
    others.splice(random.below(others.length), 1),
  ).flat();
  const up = all.filter((server) => !down.includes(server));
  const events: FaultEvent[] = [
    { kind: "crash", servers: down, atMs: random.between(500, 900), lastsMs: endMs },
    ...crashes(random, up, failsOver),
  ];
  if (joins) {
    const leaving = random.pick(random.chance(0.7) ? down : others);
    const wanted = all.filter((server) => server !== leaving);
    events.push(script(FIRST_CRASH_MS + random.between(-500, 2_000), (stage) => stage.wantReplicas(wanted)));
  }
  const shape = { ...plan.shape, replicas: all.length, regulators: 2 };
  const world = { ...honest(plan, events), shape, safetyPhaseMs: endMs };
  return joins ? withJoins(world) : world;
}

/**
 * An ordinary seed with a minority down. It keeps its network, its attacker, its compromised execution servers and its
 * other faults, except damage to a replica's disk, which would be one fault too many.
 */
export function withMinorityDown(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("meanwhile");
  const world = minorityDown(plan, { failsOver: random.chance(0.5), joins: random.chance(0.5), endMs: LOSSY_END_MS });
  const later = (plan.faults?.events ?? [])
    .filter((event) => !((event.kind === "wipe" || event.kind === "bitFlips") && isReplica(event.server)))
    .map((event) => ({ ...event, atMs: FIRST_CRASH_MS + event.atMs }));
  const attackers = plan.clients.filter(({ attacks }) => attacks.length > 0);
  return {
    ...world,
    clients: [...world.clients, ...attackers.map((client) => ({ ...client, startMs: FIRST_CRASH_MS }))],
    faults: { network: plan.faults?.network ?? CALM, events: [...(world.faults?.events ?? []), ...later] },
    behavioursOf: (server, life) => (isReplica(server) ? [] : plan.behavioursOf(server, life)),
  };
}

/** The regulator suspends the shortcut, and its attempts to resume it are lost until the returned function is called. */
function keepSuspended({ cut, later, lose }: Stage): () => void {
  let mendClaims = (): void => undefined;
  const mend = cut([["state-replica-3", "traffic-regulator-1"]]);
  later(900, () => {
    mendClaims = lose("claimPrimary");
    mend();
  });
  return () => mendClaims();
}

/**
 * One replica denies what it has confirmed and a second is cut off, while the masters get no reports. The settlement must
 * keep what has been released: by this regulator, by its predecessor, or during a suspension, in a third of the seeds each.
 */
function deniedReleases(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("denied releases");
  const ambush = (stage: Stage): void => {
    const mendReports = stage.lose("report");
    stage.later(random.between(100, 300), () => {
      const mend = stage.cut([...stage.hosts.keys()].map((server) => ["state-replica-2", server] as const));
      if (plan.seed % 3 === 1) stage.takeOver("killed");
      else stage.moveLeases(50);
      stage.later(1_200, mend);
      stage.later(1_200, mendReports);
    });
  };
  const events = [0, 1].map((round) =>
    script(500 + round * 3_500 + random.between(0, 200), (stage) => {
      if (plan.seed % 3 === 2) stage.later(2_600, keepSuspended(stage));
      stage.later(1_000, () => ambush(stage));
    }),
  );
  return withDenyingReplica(plan, events);
}

const emptyLists: SeededAdversaryFactory = () => ({
  id: "S-empty-lists",
  title: "a replica that denies every batch in a settlement",
  bendMessage: (_to, message) => [message.kind === "promised" ? { ...message, undecided: [] } : message],
});

/**
 * The end of a suspension is decided just before a settlement that relies on it, and the settlement is then slow. A
 * regulator that used the shortcut at once would release batches that this settlement aborts. In the odd seeds it also
 * hears of the settlement late.
 */
function resumedDuringSettlement(plan: WorldPlan): WorldPlan {
  const masters = names("state-master", 3);
  const ambush = (stage: Stage, mendClaims: () => void): void => {
    const primary = [...stage.hosts.values()].find(isPrimary);
    const followers = masters.flatMap((server) => (server !== primary?.server && stage.hosts.get(server)) || []);
    const slowDisks = (syncMs: number): void => {
      for (const host of followers) host.syncMs = syncMs;
    };
    const mends = [stage.lose("report"), stage.cut(masters.map((master) => ["state-replica-2", master]))];
    const mendLists = stage.lose("promised");
    const mendRegulator = stage.cut(masters.map((master) => [master, "traffic-regulator-1"]));
    // The masters open an epoch for a member that has restarted, and the regulator does not hear of it.
    stage.later(100, () => stage.crash("state-replica-3", 5, "killed"));
    stage.later(250, () => {
      const mendStream = stage.lose("stream");
      mendRegulator();
      slowDisks(130);
      mendClaims();
      primary?.crashAfter(0, "append", () => {
        stage.later(2, mendLists);
        stage.later(plan.seed % 2 === 0 ? 60 : 1_200, mendStream);
        stage.later(10, () => slowDisks(600));
        stage.later(300, () => followers.map((host) => host.healDisk()));
        for (const mend of mends) stage.later(1_200, mend);
      });
    });
  };
  const events = [
    script(seededRandom(plan.seed).fork("resumed").between(500, 700), (stage) => {
      const mendClaims = keepSuspended(stage);
      stage.later(1_600, () => ambush(stage, mendClaims));
    }),
  ];
  const world = withDenyingReplica(plan, events);
  const clients = namedClients("honest", 4, 12).map((client) => ({ ...client, thinkMs: 80 }));
  return {
    ...world,
    clients: clients.map((client, index) => ({ ...client, startMs: index < 2 ? 400 : 2_000 })),
    safetyPhaseMs: 4_500,
    behavioursOf: (server) => (world.faultyReplicas.has(server) ? [emptyLists] : []),
  };
}

function withDenyingReplica(plan: WorldPlan, events: readonly FaultEvent[]): WorldPlan {
  return {
    ...honest(plan, events),
    shape: { ...plan.shape, ...USUAL, profile: "optimized", faultsTolerated: 1, replicas: 3, regulators: 2 },
    clients: namedClients("honest", 4, 90).map((client) => ({ ...client, thinkMs: 80 })),
    safetyPhaseMs: 8_000,
    isServedBeforeHealing: false,
    behavioursOf: (server) => (server === "state-replica-1" ? [lyingLists] : []),
    faultyReplicas: new Set(["state-replica-1"]),
  };
}

/**
 * A host fails with a replica, the regulator and the execution servers, which have sent their last batches to only one of the
 * other replicas. The regulator has had no time to suspend the shortcut.
 */
function lostHost(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("lost host");
  const replicas = names("state-replica", 3);
  const [lost = "", starved = ""] = [0, 1].map((offset) => replicas[(plan.seed + offset) % 3]);
  const executionServers = names("execution-server", USUAL.executionServers);
  const fail = (stage: Stage): void => {
    const mend = stage.cut(executionServers.map((server) => [server, starved]));
    stage.crash(lost, END_MS, "power-cut");
    stage.later(random.between(100, 250), () => {
      stage.takeOver("killed");
      for (const server of executionServers) stage.crash(server, 50, "power-cut");
      stage.later(20, mend);
    });
  };
  return {
    ...honest(plan, [script(random.between(700, 900), fail)]),
    shape: { ...plan.shape, ...USUAL, faultsTolerated: 1, replicas: 3, regulators: 2 },
    clients: namedClients("honest", 8, 30).map((client) => ({ ...client, thinkMs: 60 })),
    safetyPhaseMs: 12_000,
  };
}

const calmly =
  (meanwhile: Meanwhile) =>
  (plan: WorldPlan): WorldPlan =>
    minorityDown({ ...plan, shape: { ...plan.shape, ...USUAL } }, meanwhile);

export const MINORITY_WORLDS = {
  "denied-releases": deniedReleases,
  "lost-host": lostHost,
  "minority-down": calmly({}),
  "minority-down-failovers": calmly({ failsOver: true }),
  "minority-down-joins": calmly({ joins: true }),
  "minority-down-joins-failovers": calmly({ failsOver: true, joins: true }),
  "minority-down-ordinary": withMinorityDown,
  "resumed-during-settlement": resumedDuringSettlement,
} as const;
