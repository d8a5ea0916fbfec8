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

/** The pages and counts of local indexes. They differ between replicas, so they count against no limit and are no reads. */
export interface LocalPages {
  /** The definitions of the indexes, by name prefix. */
  readonly prefixes: ReadonlyMap<string, string>;
  /** Only a replica has them. */
  readonly read: ((definition: string, page: string) => unknown) | undefined;
}

export class ObjectReader {
  /** Every object asked for, in order, including the missing ones. */
  readonly needed = new Set<string>();
  readonly missing = new Set<string>();
  readonly #read: ReadObject;
  readonly #local: LocalPages | undefined;
  #reads = 0;
  #recorded: Read[] | undefined;

  constructor(read: ReadObject, local?: LocalPages) {
    this.#read = read;
    this.#local = local;
  }

  get(object: string): unknown {
    const end = this.#local && object.startsWith("$") ? object.lastIndexOf("/") + 1 : 0;
    const definition = end > 0 ? this.#local?.prefixes.get(object.slice(0, end)) : undefined;
    const value = definition === undefined ? this.#object(object) : this.#page(definition, object.slice(end));
    if (value === undefined) this.missing.add(object);
    this.#recorded?.push([object, value]);
    return value;
  }

  #page(definition: string, page: string): unknown {
    if (!this.#local?.read) throw new Error("only a replica can query this index");
    return this.#local.read(definition, page);
  }

  #object(object: string): unknown {
    this.needed.add(object);
    if (this.needed.size > LIMITS.versionsPerChangeMax || ++this.#reads > READS_MAX)
      throw new LimitExceeded(`the request needs more than ${LIMITS.versionsPerChangeMax} objects and index pages`);
    return this.#read(object);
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
