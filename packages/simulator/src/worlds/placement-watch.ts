/**
 * Lets scripts time their faults by exposing the membership as the leading master knows it. Checkers never inspect a
 * core.
 */
import type { PlacementEntry, StateMaster } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { Stage } from "../faults/faults.ts";
import type { Host } from "../runtime/host.ts";

const POLL_MS = 2;
/** The time at which polling stops. */
const WATCH_UNTIL_MS = 3_600;

export const isPrimary = ({ running, core }: Host): boolean =>
  running && "isPrimary" in core && core.isPrimary === true;

export function placementOf({ hosts }: Stage): PlacementEntry[] {
  const primary = [...hosts.values()].find(isPrimary);
  return primary ? (primary.core as unknown as StateMaster).placement() : [];
}

export const isVoting = (placement: readonly PlacementEntry[], replica: ServerName): boolean =>
  placement.length > 0 &&
  placement.every(
    ({ members, joining, struckOff }) =>
      members.includes(replica) && !joining.includes(replica) && !struckOff.includes(replica),
  );

export const isSettled = (placement: readonly PlacementEntry[]): boolean =>
  placement.every(({ epoch, settledEpoch }) => epoch === settledEpoch);

/** Polls the condition and calls back when it holds. */
export function when(stage: Stage, condition: () => boolean, act: () => void, untilMs = WATCH_UNTIL_MS): void {
  if (condition()) act();
  else if (untilMs > 0) stage.later(POLL_MS, () => when(stage, condition, act, untilMs - POLL_MS));
}
