/**
 * Replicas lose their disks one after another, each as soon as the masters have readmitted the previous one. Meanwhile
 * the masters receive no reports, so released changes stay pending, and the newly admitted replica is briefly cut off
 * from the others. It may hold everything verified, but not yet the changes kept by the settlement that admits it.
 *
 * An epoch takes no batch while it has unreported survivors. So in odd seeds the reports stop only after the first replica's
 * eviction. In even seeds they stop before it, and the members' lists are delayed until a second loss could have followed.
 */
import type { ServerName } from "@redoubt/shared";
import type { Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import type { WorldPlan } from "../../world-plan.ts";
import { isVoting, isSettled, placementOf, when } from "../placement-watch.ts";

const FIRST_WIPE_MS = 700;
/** By then the masters know that the disk was replaced, and no longer count the replica. */
const NOTICED_MS = 400;
const UNHEARD_MS = 260;
/** How long after the first loss that replica cannot catch up (odd seeds), or lists are lost (even seeds). */
const EVICTED_MS = 350;
const UNLISTED_MS = 800;
const LAST_MS = 3_600;

function wipeInTurn(stage: Stage, [replica, ...rest]: readonly ServerName[], random: SeededRandom): void {
  if (replica === undefined) return;
  const isCounted = () => isVoting(placementOf(stage), replica);
  const others = [...stage.hosts.values()].filter(
    ({ component, server }) => component === "state-replica" && server !== replica,
  );
  stage.wipe(replica, random.between(1, 10));
  const next = () => stage.later(random.between(0, 6), () => wipeInTurn(stage, rest, random));
  const admitted = () => {
    stage.later(UNHEARD_MS, stage.cut(others.map(({ server }) => [server, replica])));
    when(stage, () => isCounted() && isSettled(placementOf(stage)), next);
  };
  let isNoticed = false;
  stage.later(NOTICED_MS, () => {
    isNoticed = true;
  });
  // If the masters never react to the loss, they still count this replica, so the next loss may follow.
  const noticed = () => (isCounted() ? next() : when(stage, isCounted, admitted));
  when(stage, () => isNoticed || !isCounted(), noticed);
}

export function admissions(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("admissions");
  const first = 1 + random.below(3);
  const replicas = [first, (first % 3) + 1].map((number) => `state-replica-${number}`);
  const run = (stage: Stage): void => {
    const isLate = plan.seed % 2 === 1;
    const reportedForMs = isLate ? EVICTED_MS : 0;
    stage.later(reportedForMs, () => stage.later(LAST_MS - FIRST_WIPE_MS - reportedForMs, stage.lose("report")));
    stage.later(150, () => {
      const links = [1, 2, 3].map((number) => [`state-replica-${number}`, `state-replica-${first}`] as const);
      if (isLate) stage.later(EVICTED_MS, stage.cut(links));
      else stage.later(UNLISTED_MS, stage.lose("promised"));
      wipeInTurn(stage, replicas, random);
    });
    stage.later(LAST_MS - FIRST_WIPE_MS - 50, () => stage.moveLeases(30));
  };
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 2 },
    clients: Array.from({ length: 6 }, (_, index) => ({
      name: `honest-${index + 1}`,
      operations: 40,
      thinkMs: 40,
      attacks: [],
    })),
    faults: {
      network: { loss: 0, duplication: 0, reordering: 0.02, delayMs: 0.4 },
      events: [{ kind: "script", atMs: FIRST_WIPE_MS - 150, lastsMs: 0, run }],
    },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
