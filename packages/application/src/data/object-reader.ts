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

export class ObjectReader {
  /** Every object asked for, in order, including the missing ones. */
  readonly needed = new Set<string>();
  readonly missing = new Set<string>();
  readonly #read: ReadObject;
  #reads = 0;

  constructor(read: ReadObject) {
    this.#read = read;
  }

  get(object: string): unknown {
    this.needed.add(object);
    if (this.needed.size > LIMITS.versionsPerChangeMax || ++this.#reads > READS_MAX)
      throw new LimitExceeded(`the request needs more than ${LIMITS.versionsPerChangeMax} objects and index pages`);
    const value = this.#read(object);
    if (value === undefined) this.missing.add(object);
    return value;
  }
}
