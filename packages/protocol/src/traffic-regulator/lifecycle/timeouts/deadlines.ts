/**
 * A timer queue with buckets of 20 ms. Adding is cheap, and a step touches only the entries that are due. Entries are
 * never cancelled: the caller checks whether a due entry is still relevant. A timer fires up to one bucket late, and
 * never early.
 */

/** The timer resolution. */
const BUCKET_MS = 20;

export class Deadlines<Item> {
  readonly #buckets = new Map<number, Item[]>();
  /** Numbers of the buckets, ascending. */
  readonly #order: number[] = [];

  add(at: number, item: Item): void {
    const number = Math.ceil(at / BUCKET_MS);
    const bucket = this.#buckets.get(number);
    if (bucket) {
      bucket.push(item);
      return;
    }
    this.#buckets.set(number, [item]);
    let index = this.#order.length;
    while (index > 0 && (this.#order[index - 1] as number) > number) index--;
    this.#order.splice(index, 0, number);
  }

  /** Everything due at `now`, earliest first. */
  take(now: number): Item[] {
    const due: Item[] = [];
    while (this.#order.length > 0 && (this.#order[0] as number) * BUCKET_MS <= now) {
      const number = this.#order.shift() as number;
      for (const item of this.#buckets.get(number) ?? []) due.push(item);
      this.#buckets.delete(number);
    }
    return due;
  }

  /** Monotonic milliseconds of the next bucket. */
  get next(): number | undefined {
    const first = this.#order[0];
    return first === undefined ? undefined : first * BUCKET_MS;
  }
}
