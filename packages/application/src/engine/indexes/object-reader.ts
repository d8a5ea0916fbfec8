/**
 * Reads objects for a query or for index maintenance, and records which ones were needed. A caller that lacks some of them
 * (an execution server with a cold cache, a replica with records on disk) gets their names, loads them and starts again.
 */
import { LIMITS } from "@redoubt/shared";

/** The stored value of an object: null when it does not exist, undefined when the caller does not have it. */
export type ReadObject = (object: string) => unknown;

/** The request needs more than one state change may hold. */
export class LimitExceeded extends Error {}

/** Bounds the work on index pages that a compromised server wrote and no test has rejected yet. */
const READS_MAX = 16 * LIMITS.versionsPerChangeMax;

export type Read = readonly [object: string, value: unknown];

export class ObjectReader {
  /** Every object asked for, in order, including the missing ones. */
  readonly needed = new Set<string>();
  readonly missing = new Set<string>();
  readonly #read: ReadObject;
  #reads = 0;
  #recorded: Read[] | undefined;

  constructor(read: ReadObject) {
    this.#read = read;
  }

  get(object: string): unknown {
    this.needed.add(object);
    if (this.needed.size > LIMITS.versionsPerChangeMax || ++this.#reads > READS_MAX)
      throw new LimitExceeded(`the request needs more than ${LIMITS.versionsPerChangeMax} objects and index pages`);
    const value = this.#read(object);
    if (value === undefined) this.missing.add(object);
    this.#recorded?.push([object, value]);
    return value;
  }

  /** Runs `work`, and lists what it read. */
  record<Result>(work: () => Result): { readonly result: Result; readonly reads: readonly Read[] } {
    const reads: Read[] = [];
    this.#recorded = reads;
    try {
      return { result: work(), reads };
    } finally {
      this.#recorded = undefined;
    }
  }

  /** Repeats recorded reads up to the first that differs. The work that recorded them would have read those too. */
  repeat(reads: readonly Read[], isSame: (value: unknown, recorded: unknown) => boolean): boolean {
    const before = this.#reads;
    if (reads.every(([object, recorded]) => isSame(this.get(object), recorded))) return true;
    this.#reads = before;
    return false;
  }
}
