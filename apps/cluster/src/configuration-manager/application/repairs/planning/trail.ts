/**
 * How a plan's overlay changed along history, without index objects. Once retention has dropped the requests that the plan
 * selected, it cannot be computed again, and a later plan takes the overlay at its own start from here.
 */
import { isIndexObject } from "@redoubt/application/internal";
import { compareCursors, cursorOf } from "../../history/cursor.ts";
import type { ChangeFacts, HistoryCursor } from "../../history/stream-types.ts";
import type { Difference } from "./repaired-state.ts";

export type RepairedValue = Pick<Difference, "repaired" | "by">;

export interface TrailStep extends Pick<ChangeFacts, "position" | "at"> {
  /** Null: the object no longer differs after this change. */
  readonly values: readonly (readonly [object: string, value: RepairedValue | null])[];
}

/** Characters of intermediate values that a plan keeps, so that later repairs work after retention has dropped its start. @limit Repair */
const TRAIL_MAX = 16 * 1024 * 1024;
const ENTRY_SIZE = 160;

export const BEFORE_HISTORY = { position: cursorOf(1, 0), at: 0 } as const;

function valuesAfter(steps: readonly TrailStep[]): Map<string, RepairedValue> {
  const values = new Map<string, RepairedValue>();
  for (const [object, value] of steps.flatMap((step) => step.values))
    if (value) values.set(object, value);
    else values.delete(object);
  return values;
}

export const valuesBefore = (steps: readonly TrailStep[], cursor: HistoryCursor): Map<string, RepairedValue> =>
  valuesAfter(steps.filter(({ position }) => compareCursors(position, cursor) < 0));

/** Without the values that were replaced before this time; undefined if there are none. */
export function erasedBefore(steps: readonly TrailStep[], time: number): TrailStep[] | undefined {
  const old = steps.filter(({ at }) => at < time);
  if (old.length < 2) return undefined;
  return [{ ...BEFORE_HISTORY, values: [...valuesAfter(old)] }, ...steps.filter(({ at }) => at >= time)];
}

const sizeOf = ({ values }: TrailStep): number =>
  values.reduce((sum, [object, value]) => sum + ENTRY_SIZE + object.length + (value?.repaired?.length ?? 0), 0);

export class Trail {
  /** Undefined once they are too large, and in a plan of release 0.3.0 or earlier. */
  steps: TrailStep[] | undefined;
  readonly #latest: Map<string, RepairedValue>;
  #size: number;

  constructor(steps: readonly TrailStep[] | undefined) {
    this.steps = steps && [...steps];
    this.#latest = valuesAfter(steps ?? []);
    this.#size = (steps ?? []).reduce((sum, step) => sum + sizeOf(step), 0);
  }

  /** @param touched the objects that may have entered or left the overlay, or changed in it */
  add(
    { position, at }: Pick<ChangeFacts, "position" | "at">,
    touched: readonly string[],
    overlay: ReadonlyMap<string, Difference>,
  ): void {
    if (!this.steps) return;
    const values = touched
      .filter(
        (object) => !isIndexObject(object) && overlay.get(object)?.repaired !== this.#latest.get(object)?.repaired,
      )
      .map((object) => {
        const difference = overlay.get(object);
        return [object, difference ? { repaired: difference.repaired, by: difference.by } : null] as const;
      });
    if (values.length === 0) return;
    for (const [object, value] of values)
      if (value) this.#latest.set(object, value);
      else this.#latest.delete(object);
    const step = { position, at, values };
    this.steps.push(step);
    this.#size += sizeOf(step);
    if (this.#size > TRAIL_MAX) this.steps = undefined;
  }
}
