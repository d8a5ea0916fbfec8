/**
 * Two of three replicas leave, receive nothing while others replace them, and are then configured again. As soon as
 * they are members, every replica that served in the meantime loses its disk: one fault, plus two former members. A
 * returning replica must have the decisions it missed before it counts.
 */
import type { ServerName } from "@redoubt/shared";
import type { Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import { CALM } from "../../runtime/network.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";
import { isVoting, isSettled, placementOf, when } from "../placement-watch.ts";

const MEMBERS = 3;
const RETURNING: readonly ServerName[] = ["state-replica-1", "state-replica-2"];
const PRESENT: readonly ServerName[] = ["state-replica-3", "state-replica-4", "state-replica-5"];
const FIRST_MS = 400;
/** They miss the decisions made during this time. */
const DOWN_MS = 150;
/** How much longer they stay partitioned after being configured again. */
const UNHEARD_MS = 250;
/** Time for the changes that survived the membership change to reach the new members. */
const INSTALLING_MS = 80;

const areMembers = (stage: Stage, replicas: readonly ServerName[]): boolean => {
  const placement = placementOf(stage);
  return isSettled(placement) && replicas.every((replica) => isVoting(placement, replica));
};

function leaveAndReturn(stage: Stage, random: SeededRandom): void {
  stage.wantMembers(MEMBERS, RETURNING.length);
  const losePresent = (): void => {
    for (const replica of PRESENT) stage.wipe(replica, random.between(1, 10));
  };
  const bringBack = (): void => {
    stage.wantMembers(MEMBERS);
    when(
      stage,
      () => areMembers(stage, RETURNING),
      () => stage.later(INSTALLING_MS, losePresent),
    );
  };
  when(
    stage,
    () => areMembers(stage, PRESENT),
    () => {
      const links = RETURNING.flatMap((one) =>
        PRESENT.flatMap((other) => [[one, other] as const, [other, one] as const]),
      );
      stage.later(DOWN_MS + UNHEARD_MS, stage.cut(links));
      stage.later(DOWN_MS, bringBack);
    },
  );
}

export function returns(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("returns");
  return {
    ...plan,
    shape: {
      ...plan.shape,
      profile: "optimized",
      faultsTolerated: 1,
      masters: 3,
      executionServers: 2,
      replicas: PRESENT.length + RETURNING.length,
      wantedMembers: MEMBERS,
    },
    clients: namedClients("honest", 6, 60),
    faults: {
      network: CALM,
      events: [
        {
          kind: "script",
          atMs: FIRST_MS + random.between(0, 100),
          lastsMs: 0,
          run: (stage) => leaveAndReturn(stage, random),
        },
      ],
    },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
