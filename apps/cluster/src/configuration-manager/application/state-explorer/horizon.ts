/** What the explorer shows of history that retention has dropped. */
import type { Mark } from "@redoubt/shared";

export type HorizonMark = Pick<Mark, "slot" | "at">;

export const droppedBeforeOf = (horizon: HorizonMark | undefined): string | null =>
  horizon ? new Date(horizon.at).toISOString() : null;

/** To append to a message about something that was not found. */
export const droppedNote = (horizon: HorizonMark | undefined): string =>
  horizon ? ` Retention has dropped the history before ${droppedBeforeOf(horizon)}.` : "";

/**
 * Ends an object's versions, newest first, with the one in the snapshot. Masters delete their rows in blocks and keep some for
 * other objects, so they may still know versions that no replica has.
 */
export function throughSnapshot<Version extends { readonly slot: number }>(
  versions: readonly Version[],
  horizon: HorizonMark | undefined,
): { readonly versions: readonly Version[]; readonly endsAtSnapshot: boolean } {
  const index = horizon ? versions.findIndex(({ slot }) => slot <= horizon.slot) : -1;
  return { versions: index < 0 ? versions : versions.slice(0, index + 1), endsAtSnapshot: index >= 0 };
}
