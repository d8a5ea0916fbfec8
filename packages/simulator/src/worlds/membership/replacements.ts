/**
 * The replicas of a group are replaced one by one, each as soon as the previous replacement is a member. New replicas
 * start empty and at first receive little from the others. The last old replica loses its disk shortly after all the
 * others have been replaced.
 */
import type { ServerName } from "@redoubt/shared";
import type { Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";
import { isVoting, isSettled, placementOf, when } from "../placement-watch.ts";

const MEMBERS = 3;
const REPLACED = 2;
const FIRST_MS = 500;
const UNHEARD_MS = 120;
const WIPE_WITHIN_MS = 250;

const replica = (number: number): ServerName => `state-replica-${number}`;

/**
 * Requests both replacements at once; the masters perform them in sequence. Meanwhile the remaining replica loses its
 * disk.
 */
function replaceBoth(stage: Stage, random: SeededRandom): void {
  stage.wantMembers(MEMBERS, REPLACED);
  stage.later(random.between(0, WIPE_WITHIN_MS), () => stage.wipe(replica(MEMBERS), random.between(1, 10)));
}

/**
 * The members follow the first `after` replicas. Replaces one more at a time, until only the last old one is left to
 * fail.
 */
function replaceNext(stage: Stage, after: number, random: SeededRandom): void {
  const joining = replica(MEMBERS + after);
  const others = [...stage.hosts.values()].filter(
    ({ component, server }) => component === "state-replica" && server !== joining,
  );
  stage.later(UNHEARD_MS, stage.cut(others.map(({ server }) => [server, joining])));
  stage.wantMembers(MEMBERS, after);
  const isReplaced = (): boolean => {
    const placement = placementOf(stage);
    return isVoting(placement, joining) && isSettled(placement);
  };
  when(stage, isReplaced, () => {
    if (after < REPLACED) replaceNext(stage, after + 1, random);
    else stage.later(random.between(0, 6), () => stage.wipe(replica(MEMBERS), random.between(1, 10)));
  });
}

export function replacements(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("replacements");
  const isAtOnce = random.chance(0.5);
  const run = (stage: Stage): void => (isAtOnce ? replaceBoth(stage, random) : replaceNext(stage, 1, random));
  return {
    ...plan,
    shape: {
      ...plan.shape,
      profile: "optimized",
      faultsTolerated: 1,
      masters: 3,
      executionServers: 2,
      replicas: MEMBERS + REPLACED,
      wantedMembers: MEMBERS,
    },
    clients: namedClients("honest", 6, 50),
    faults: {
      network: { loss: 0, duplication: 0, reordering: 0.02, delayMs: 0.4 },
      events: [{ kind: "script", atMs: FIRST_MS + random.between(0, 200), lastsMs: 0, run }],
    },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
