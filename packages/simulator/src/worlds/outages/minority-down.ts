/**
 * t replicas stay down until the faults heal, and the others crash and return with changes in flight. A majority is up for
 * the last seconds, so every client must have its answers before the missing replicas come back.
 */
import { lyingLists } from "@redoubt/adversary";
import type { ServerName } from "@redoubt/shared";
import type { FaultEvent, Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";
import { withJoins } from "../membership/joins.ts";

const FIRST_CRASH_MS = 2_000;
const CRASHES = 3;
const APART_MS = 1_500;
/** After the last crash. A restarted replica's requests for epochs back off for some seconds. */
const RECOVERY_MS = 15_000;
const END_MS = FIRST_CRASH_MS + CRASHES * APART_MS + RECOVERY_MS;

const names = (component: string, count: number): ServerName[] =>
  Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);
const script = (atMs: number, run: (stage: Stage) => void): FaultEvent => ({ kind: "script", atMs, lastsMs: 0, run });

/** A crash at an append loses a batch that the other replicas have. */
function crashes(
  random: SeededRandom,
  replicas: readonly ServerName[],
  alongside: (stage: Stage) => void,
): FaultEvent[] {
  return Array.from({ length: CRASHES }, (_, index) => {
    const [server, downMs] = [random.pick(replicas), random.between(20, 1_000)];
    const how = random.pick(["killed", "power-cut"] as const);
    return script(FIRST_CRASH_MS + index * APART_MS + random.between(0, 300), (stage) =>
      stage.hosts.get(server)?.crashAfter(0, "append", () => {
        stage.crash(server, downMs, how);
        alongside(stage);
      }),
    );
  });
}

function world(plan: WorldPlan, faultsTolerated: number, events: readonly FaultEvent[], spares = 0): WorldPlan {
  const replicas = 2 * faultsTolerated + 1 + spares;
  return {
    ...plan,
    shape: { ...plan.shape, faultsTolerated, replicas, masters: 3, executionServers: 3, regulators: 2 },
    clients: namedClients("honest", 4, 40).map((client) => ({ ...client, thinkMs: 300 })),
    faults: { network: CALM, events },
    safetyPhaseMs: END_MS,
    isServedBeforeHealing: true,
    behavioursOf: () => [],
    changing: false,
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}

function minorityDown(plan: WorldPlan, alongside: (stage: Stage, random: SeededRandom) => void, spares = 0): WorldPlan {
  const random = seededRandom(plan.seed).fork("minority down");
  const faultsTolerated = random.chance(0.2) ? 2 : 1;
  const up = names("state-replica", 2 * faultsTolerated + 1);
  const down = Array.from({ length: faultsTolerated }, () => up.splice(random.below(up.length), 1)).flat();
  const events: FaultEvent[] = [
    { kind: "crash", servers: down, atMs: random.between(500, 900), lastsMs: END_MS },
    ...crashes(random, up, (stage) => alongside(stage, random)),
  ];
  return world(plan, faultsTolerated, events, spares);
}

/** The regulator fails at the same moment as a replica, as if they shared a host. */
const failOver = (stage: Stage, random: SeededRandom): void => {
  if (random.chance(0.3)) stage.crash("traffic-regulator-1", random.between(20, 500), "power-cut");
  else stage.takeOver(random.chance(0.7) ? "killed" : "unaware");
};

/** A spare replica joins in the place of one that is down, while the others crash. */
function withReplacement(plan: WorldPlan): WorldPlan {
  const served = withJoins(minorityDown(plan, () => undefined, 1));
  const all = names("state-replica", served.shape.replicas);
  const replace = script(FIRST_CRASH_MS + seededRandom(plan.seed).fork("replacement").between(-500, 2_000), (stage) => {
    const gone = served.faults?.events.flatMap((event) => (event.kind === "crash" ? event.servers : []))[0];
    stage.wantReplicas(all.filter((server) => server !== gone));
  });
  return { ...served, faults: { network: CALM, events: [...(served.faults?.events ?? []), replace] } };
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
  const calm = world(plan, 1, events);
  return {
    ...calm,
    shape: { ...calm.shape, profile: "optimized" },
    clients: namedClients("honest", 4, 90).map((client) => ({ ...client, thinkMs: 80 })),
    safetyPhaseMs: 8_000,
    isServedBeforeHealing: false,
    behavioursOf: (server) => (server === "state-replica-1" ? [lyingLists] : []),
    faultyReplicas: new Set(["state-replica-1"]),
  };
}

export const MINORITY_WORLDS = {
  "denied-releases": deniedReleases,
  "minority-down": (plan: WorldPlan): WorldPlan => minorityDown(plan, () => undefined),
  "minority-down-failovers": (plan: WorldPlan): WorldPlan => minorityDown(plan, failOver),
  "minority-down-joins": withReplacement,
} as const;
