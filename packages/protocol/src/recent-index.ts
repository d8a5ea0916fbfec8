/**
 * An index from a numeric key to the newest entries of a sequence. It uses three typed arrays, because a map with tens
 * of thousands of entries that each live for a minute is the garbage collector's worst case. It returns positions
 * counted from 0; the owner stores the entries and resolves key collisions.
 */

/** Initial number of entries. Must be a power of two, because positions are masked. */
const FIRST_CAPACITY = 64;
const NONE = -1;

export class RecentIndex {
  #first = 0;
  #next = 0;
  /** Indexed by position modulo the capacity: the entry's number, and the previous position in its bucket. */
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

  numberAt(position: number): number {
    return this.#numbers[position & (this.#numbers.length - 1)] as number;
  }

  forgetOldest(): void {
    if (this.size > 0) this.#first++;
  }

  /** Calls `found` on the positions under this number, newest first, and returns the first defined result. */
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
