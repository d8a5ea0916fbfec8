/**
 * An index from a numeric key to the newest entries of a sequence. It uses three typed arrays, because a map with tens
 * of thousands of entries that each live for a minute is the garbage collector's worst case. It returns positions
 * counted from 0; the owner stores the entries and resolves key collisions.
 */

/**
 * Finds the newest entries of a sequence by a number that stands for their key. It is three typed arrays: tens of thousands of
 * entries in a map, each of which lives for a minute, are what a collector of garbage is slowest at. Entries have positions, from 0;
 * what belongs to one is kept by the owner, who also tells keys apart that share a number.
 */
const FIRST_CAPACITY = 64;
const NONE = -1;

export class RecentIndex {
  #first = 0;
  #next = 0;
  /** By position modulo the capacity: its number, and the position before it in its bucket. */
  #numbers = new Float64Array(FIRST_CAPACITY);
  #earlier = new Float64Array(FIRST_CAPACITY);
  /** By number modulo the capacity: the newest position. */
  #buckets = new Float64Array(FIRST_CAPACITY).fill(NONE);

  get size(): number {
    return this.#next - this.#first;
  }

  /** Position of the oldest entry. */
  get first(): number {
    return this.#first;
  }

  /** Returns its position. `number`: a safe integer whose low bits are spread evenly. */
  add(number: number): number {
    if (this.size === this.#numbers.length) this.#grow();
    this.#place(this.#next, number);
    return this.#next++;
  }

  forgetOldest(): void {
    if (this.size > 0) this.#first++;
  }

  /** The first thing that `found` makes of a position under this number, newest first. */
  find<Found>(number: number, found: (position: number) => Found | undefined): Found | undefined {
    const mask = this.#numbers.length - 1;
    for (let at = this.#buckets[number & mask] as number; at >= this.#first; at = this.#earlier[at & mask] as number) {
      const result = this.#numbers[at & mask] === number ? found(at) : undefined;
      if (result !== undefined) return result;
    }
    return undefined;
  }

  #place(position: number, number: number): void {
    const mask = this.#numbers.length - 1;
    this.#numbers[position & mask] = number;
    this.#earlier[position & mask] = this.#buckets[number & mask] as number;
    this.#buckets[number & mask] = position;
  }

  #grow(): void {
    const numbers = this.#numbers;
    const capacity = numbers.length * 2;
    this.#numbers = new Float64Array(capacity);
    this.#earlier = new Float64Array(capacity);
    this.#buckets = new Float64Array(capacity).fill(NONE);
    for (let at = this.#first; at < this.#next; at++) this.#place(at, numbers[at & (numbers.length - 1)] as number);
  }
}
