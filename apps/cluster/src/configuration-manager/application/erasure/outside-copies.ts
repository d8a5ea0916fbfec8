/** Which backups, archives and captures hold the values of an erasure. */
import { HISTORY_ITEMS_MAX } from "@redoubt/shared";
import type { History } from "../history/stream-types.ts";
import type { ErasureTarget, OutsideCopy } from "./types.ts";

export interface OutsideParts {
  readonly history: Pick<History, "cursorAt" | "valuesAt">;
  readonly outsideCopies: () => Promise<OutsideCopy[]>;
}

/** A copy that was made by this time lacks the values, because none of the objects existed yet. 0 if that is not known of any. */
export async function absentUntil(
  { history, outsideCopies }: OutsideParts,
  targets: readonly ErasureTarget[],
): Promise<number> {
  if (targets.length > HISTORY_ITEMS_MAX) return 0;
  const objects = targets.map(({ object }) => object);
  const times = (await outsideCopies()).flatMap(({ at }) => (at === null ? [] : Date.parse(at)));
  let until = 0;
  for (const time of times.sort((one, other) => one - other)) {
    const values = await history
      .cursorAt(time)
      .then((cursor) => history.valuesAt(objects, cursor))
      .catch(() => undefined);
    if (values && [...values.values()].some(({ number }) => number > 0)) break;
    if (values) until = time;
  }
  return until;
}

export async function copiesBetween({ outsideCopies }: OutsideParts, after: number, until = Number.POSITIVE_INFINITY) {
  return (await outsideCopies()).filter(({ at }) => at === null || (Date.parse(at) > after && Date.parse(at) <= until));
}
