/** Puts the regulator's events (facts) in sequence, however often and in whatever order they arrive. */
import type { NumberedFact } from "@redoubt/shared";

/** As many as the regulator keeps. */
const QUEUED_MAX = 20_000;

/** The last event that was recorded. */
export type Cursor = Pick<NumberedFact, "number" | "at">;

const compare = (left: Cursor, right: Cursor): number => left.number - right.number || left.at - right.at;

export class FactQueue {
  readonly #facts: NumberedFact[] = [];
  #oldest = 0;

  /** @param oldest the number of the oldest event that the regulator can still repeat */
  add(arrived: readonly NumberedFact[], oldest: number): void {
    this.#oldest = oldest;
    for (const fact of arrived) {
      const index = this.#placeOf(fact);
      const queued = this.#facts[index];
      if (queued === undefined || compare(queued, fact) > 0) this.#facts.splice(index, 0, fact);
    }
    this.#facts.splice(0, this.#facts.length - QUEUED_MAX);
  }

  /** The index of the first queued event that does not come before this one. */
  #placeOf(fact: NumberedFact): number {
    let [low, high] = [0, this.#facts.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (compare(this.#facts[middle] ?? fact, fact) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Removes the events that follow the cursor without a gap, and drops those that it has passed. */
  take(cursor: Cursor, limit: number): { readonly facts: NumberedFact[]; readonly hasRead: boolean } {
    const facts: NumberedFact[] = [];
    let read = 0;
    for (const next of this.#facts) {
      const last = facts.at(-1) ?? cursor;
      // Lower numbers with a later time come from a regulator that has lost its journal and counts from 1 again.
      const isRepeated = next.number <= last.number && next.at <= last.at;
      if (!isRepeated) {
        if (facts.length === limit || next.number > Math.max(last.number + 1, this.#oldest)) break;
        facts.push(next);
      }
      read++;
    }
    this.#facts.splice(0, read);
    return { facts, hasRead: read > 0 };
  }
}
