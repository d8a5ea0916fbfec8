import { Queue } from "./queue.ts";

/**
 * A bounded set of the newest keys. A queue keeps their order, because a Set finds its oldest key slowly after many
 * deletions.
 */
export class RecentKeys<Key> {
  readonly #keys = new Set<Key>();
  readonly #order = new Queue<Key>();
  readonly #countMax: number;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  add(key: Key): void {
    if (this.#keys.has(key)) return;
    this.#keys.add(key);
    this.#order.push(key);
    if (this.#keys.size > this.#countMax) this.#keys.delete(this.#order.shift() as Key);
  }

  /** Oldest first. */
  keys(): IterableIterator<Key> {
    return this.#keys.keys();
  }

  has(key: Key): boolean {
    return this.#keys.has(key);
  }
}
