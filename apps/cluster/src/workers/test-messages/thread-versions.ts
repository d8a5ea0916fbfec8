/**
 * Sends a test thread only the versions that it lacks. The host numbers each version that it sends, and reports which
 * numbers the thread may drop. A number is never reused. The thread makes no decision of its own, because its code is
 * that of the release which made the bundle.
 */
import { RecentlyUsed } from "@redoubt/shared";

/** Characters of stored versions that a test thread keeps between tests. @limit Execution */
const KEPT_CHARACTERS_MAX = 2 * 1024 * 1024;
const ENTRY_CHARACTERS = 128;

/** The number of a version that the thread has, or the name of an object that does not exist. */
export type VersionHandle = number | string;

export interface Version {
  readonly object: string;
  /** Null: the object does not exist. */
  readonly bytes: string | null;
}

/** Travels with the work that uses its handles. */
export interface VersionUpdate {
  /** The number of the first added version; the others follow. */
  readonly first: number;
  /** Name and bytes of each in turn. A flat array is the cheapest to clone. */
  readonly added: readonly string[];
  /** Dropped after the work is done. */
  readonly dropped: readonly number[];
}

/** The host's end, for one thread's lifetime. */
export class SentVersions {
  readonly #sent: RecentlyUsed<string, { readonly number: number; readonly bytes: string }>;
  #next = 0;
  #added: string[] = [];
  #dropped: number[] = [];

  constructor(charactersMax: number = KEPT_CHARACTERS_MAX) {
    this.#sent = new RecentlyUsed(charactersMax, ({ number }) => this.#dropped.push(number));
  }

  /** Valid in the message that carries the next {@link takeUpdate}. */
  handleOf(object: string, bytes: string | null): VersionHandle {
    if (bytes === null) return object;
    const known = this.#sent.get(object);
    if (known?.bytes === bytes) return known.number;
    if (this.#sent.admits(object))
      this.#sent.set(object, { number: this.#next, bytes }, ENTRY_CHARACTERS + object.length + bytes.length);
    else this.#dropped.push(this.#next);
    this.#added.push(object, bytes);
    return this.#next++;
  }

  takeUpdate(): VersionUpdate {
    this.#sent.trim();
    const update = { first: this.#next - this.#added.length / 2, added: this.#added, dropped: this.#dropped };
    this.#added = [];
    this.#dropped = [];
    return update;
  }
}

/** The thread's end. */
export class ReceivedVersions {
  readonly #versions = new Map<number, Version>();

  /** Runs the work that came with an update. */
  with<Result>({ first, added, dropped }: VersionUpdate, work: () => Result): Result {
    for (let at = 0; at < added.length; at += 2)
      this.#versions.set(first + at / 2, { object: added[at] as string, bytes: added[at + 1] as string });
    const result = work();
    for (const number of dropped) this.#versions.delete(number);
    return result;
  }

  readonly of = (handle: VersionHandle): Version => {
    const version = typeof handle === "string" ? { object: handle, bytes: null } : this.#versions.get(handle);
    if (!version) throw new Error(`version ${handle} was not sent to this thread`);
    return version;
  };

  get size(): number {
    return this.#versions.size;
  }
}
