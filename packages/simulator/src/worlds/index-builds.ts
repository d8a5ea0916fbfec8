/** Worlds in which the board's indexes change while its clients write. */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import { BATCH_OBJECT } from "@redoubt/application/internal";
import { boardClients, servingBoard } from "../board/plan.ts";
import type { DeploymentPlan } from "../cluster/deployment.ts";
import { seededRandom } from "../random.ts";
import { CALM } from "../runtime/network.ts";
import type { WorldPlan } from "../world-plan.ts";
import { withTakeoverAtSwitch } from "./outages/pauses.ts";

/** Longer than the regulator's pause. */
const LATE_SWITCH_MS = 4_500;

/** Reports an object as deleted, so that the new indexes would lack it. Its honest core derives matching pages. */
const hiding: SeededAdversaryFactory = () => ({
  id: "S-hide",
  title: "an object left out of an index build",
  bendExecution: (_context, outcome) => ({
    ...outcome,
    writes: outcome.writes.map((write) => {
      if (write.object !== BATCH_OBJECT) return write;
      const batch = JSON.parse(write.value) as { rows: [string, unknown][] };
      const rows = batch.rows.map(([object, record], at) => [object, at === 0 ? null : record]);
      return { ...write, value: JSON.stringify({ ...batch, rows }) };
    }),
  }),
});

function deploying(plan: WorldPlan, fixed: Partial<DeploymentPlan>, thinkMs: number, operations: number): WorldPlan {
  const random = seededRandom(plan.seed).fork("deployment");
  const deployment: DeploymentPlan = {
    name: random.chance(0.2) ? "duplicates" : plan.seed % 3 === 0 ? "other-kind" : "reindexed",
    startMs: random.between(50, 800),
    crashesMs: Array.from({ length: random.below(3) }, () => random.between(0, 2_000)),
    firstSwitchMs: random.chance(0.15) ? LATE_SWITCH_MS : random.between(0, 30),
    batchSize: 6,
    ...fixed,
  };
  return {
    ...plan,
    shape: { ...plan.shape, application: "board", deployment },
    clients: boardClients(random, operations).map((client) => ({ ...client, thinkMs })),
  };
}

/** Amid the seed's faults and intruders. The first execution server that is compromised attacks the build too. */
export function buildingIndexes(plan: WorldPlan): WorldPlan {
  const served = servingBoard(plan);
  const behavioursOf: WorldPlan["behavioursOf"] = (server, life) => {
    const behaviours = served.behavioursOf(server, life);
    const isAttacker = behaviours.length > plan.behavioursOf(server, life).length;
    return isAttacker ? [...behaviours, hiding] : behaviours;
  };
  return deploying({ ...served, behavioursOf }, {}, 300, 16);
}

/** Without faults, and with clients that are busy until after the switch. */
const calm =
  (fixed: Partial<DeploymentPlan>, attacks: readonly SeededAdversaryFactory[] = [], thinkMs = 30) =>
  (plan: WorldPlan): WorldPlan => ({
    ...deploying(plan, { name: "reindexed", startMs: 50, firstSwitchMs: 60, batchSize: 60, ...fixed }, thinkMs, 30),
    faults: { network: CALM, events: [] },
    executionMs: [1, 20],
    behavioursOf: (server, life) => (server === "execution-server-1" && life === 1 ? attacks : []),
    faultyReplicas: new Set(),
    accomplices: new Set(),
  });

export const INDEX_BUILD_WORLDS: Readonly<Record<string, (plan: WorldPlan) => WorldPlan>> = {
  "index-build": calm({}),
  "index-build-attacked": calm({ startMs: 0 }, [hiding]),
  "index-build-duplicates": calm({ name: "duplicates" }),
  "index-build-faults": buildingIndexes,
  "index-build-late-switch": calm({ firstSwitchMs: LATE_SWITCH_MS, crashesMs: [] }),
  // The build catches up between two requests, so only the pause keeps the next ones from the old version.
  "index-build-slow-switch": calm({ firstSwitchMs: 3_000, crashesMs: [] }, [], 1_500),
  "index-build-other-kind": calm({ name: "other-kind" }),
  "index-build-takeover": (plan) => withTakeoverAtSwitch(calm({ startMs: 1_500, crashesMs: [] }, [], 200)(plan)),
};
