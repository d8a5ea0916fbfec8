/**
 * A restored cluster uses the slots of the lost history again. So the cursors that it gives to a copy end with the time of its
 * restore, and it accepts an earlier cursor only if the backup had everything before it.
 */
import { AdministrationError } from "../../api/actor.ts";
import { compareCursors } from "./cursor.ts";
import type { History, HistoryCursor } from "./stream-types.ts";

export class Timeline {
  readonly #history: Pick<History, "cursorAt">;
  readonly #restores: readonly number[];

  /** @param restores the times of the restores that this cluster descends from, oldest first */
  constructor(history: Pick<History, "cursorAt">, restores: readonly number[] = []) {
    this.#history = history;
    this.#restores = restores;
  }

  publish(cursor: HistoryCursor): string {
    return [cursor, ...this.#restores.slice(-1)].join(".");
  }

  /** The place of a published cursor. Refuses one that is not in this cluster's history. */
  async resolve(published: string): Promise<HistoryCursor> {
    const [slot, index, restore = 0] = published.split(".");
    const cursor = `${slot}.${index}`;
    const ancestor = [0, ...this.#restores].indexOf(Number(restore));
    if (ancestor === this.#restores.length) return cursor;
    const leftAt = this.#restores[ancestor];
    if (leftAt !== undefined && compareCursors(cursor, await this.#history.cursorAt(leftAt)) <= 0) return cursor;
    throw new AdministrationError(
      "invalid",
      "cursor: it comes from history that was lost in a restore, or from another cluster. Begin a new copy with redoubt data export.",
      "cursor",
    );
  }
}
