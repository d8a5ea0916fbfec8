/**
 * The indexes that a replica keeps itself (ADR 0059). They follow the verified state, so an abort has nothing to undo, and
 * bytes that no test has passed are never indexed. Their rows are committed with that state:
 *
 *   <generation>x                 the catalog
 *   <generation>x<number>/<page>  a page or a count of one index
 *
 * Building an index and removing one both go through the store's keys, which the driver lists a few at a time.
 */
import { fromUtf8, RecentlyUsed, utf8 } from "@redoubt/shared";
import type { LocalIndexPort, ReadPage } from "../../application-port.ts";
import { put } from "../../core.ts";
import { type RowStore, StoreDamagedError } from "../../store/row-store.ts";
import type { Step } from "../context.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { VerifiedState } from "../storage/verified-state.ts";
import type { ListKeysEffect } from "../types.ts";
import { KeptIndex, type KeptParts, type OtherState } from "./kept-index.ts";

interface Catalog {
  /** The number of the last index. None is used twice, because its rows are removed in the background. */
  readonly last: number;
  readonly indexes: readonly Pick<KeptIndex, "definition" | "prefix" | "after">[];
  /** Prefixes of rows that are still to be removed. */
  readonly dropped: readonly string[];
  readonly damaged: readonly string[];
}

/** An unanswered `listKeys`. A build that begins later cannot use it, because the answer may lack the newest objects. */
interface Listing {
  readonly effect: ListKeysEffect;
  /** Empty if the rows are to be removed. */
  readonly builds: readonly KeptIndex[];
}

export interface LocalIndexesView {
  /** Indexes that are being built. */
  readonly building: number;
  /** Since the start: objects that builds have read, and indexes that were found damaged. */
  readonly scanned: number;
  readonly damaged: number;
}

const VERIFIED: OtherState = { changed: () => [], bytesOf: () => undefined };

export class LocalIndexes {
  /** The definitions of indexes that were found damaged, until {@link repaired}. */
  readonly damaged = new Set<string>();
  readonly #parts: KeptParts;
  readonly #objects: ObjectStore;
  readonly #open: (definition: string) => LocalIndexPort | undefined;
  /** The one whose catalog is loaded. */
  #state: VerifiedState | undefined;
  readonly #byDefinition = new Map<string, KeptIndex>();
  #last = 0;
  #dropped: string[] = [];
  /** The last page of the first of those that has been removed. */
  #removedThrough = "";
  #wanted: ReadonlySet<string> | undefined;
  /** False if {@link run} may have something to begin. */
  #isSettled = false;
  #listing: Listing | undefined;
  #tokens = 0;
  #scanned = 0;
  #damaged = 0;

  constructor(
    rows: RowStore,
    objects: ObjectStore,
    open: (definition: string) => LocalIndexPort | undefined,
    cacheBytesMax: number,
  ) {
    const verifiedBytesOf = (object: string) => objects.verifiedHead(object)?.stored.bytes ?? null;
    const countColdRead = () => objects.countColdRead();
    this.#parts = { rows, cache: new RecentlyUsed(cacheBytesMax), verifiedBytesOf, countColdRead };
    this.#objects = objects;
    this.#open = open;
  }

  /** By definition. A snapshot replaces the state, and with it the indexes. */
  get #kept(): Map<string, KeptIndex> {
    const { verified } = this.#objects;
    if (verified === this.#state) return this.#byDefinition;
    const row = this.#parts.rows.get(verified.indexPrefix);
    const {
      last = 0,
      indexes = [],
      dropped = [],
      damaged = [],
    }: Partial<Catalog> = row ? JSON.parse(fromUtf8(row)) : {};
    this.#state = verified;
    this.#last = last;
    this.#dropped = [...dropped];
    this.#removedThrough = "";
    this.#listing = undefined;
    this.#isSettled = false;
    this.#parts.cache.trim(0);
    this.#byDefinition.clear();
    for (const definition of damaged) this.damaged.add(definition);
    for (const saved of indexes) this.#keep(saved);
    return this.#byDefinition;
  }

  #keep(saved: Catalog["indexes"][number]): void {
    const port = this.#open(saved.definition);
    if (port) this.#byDefinition.set(saved.definition, new KeptIndex(this.#parts, port, saved));
    else this.#dropped.push(saved.prefix);
  }

  #save(): void {
    const indexes = [...this.#kept.values()].map(({ definition, prefix, after }) => ({ definition, prefix, after }));
    const catalog: Catalog = { last: this.#last, indexes, dropped: this.#dropped, damaged: [...this.damaged] };
    this.#parts.rows.set(this.#objects.verified.indexPrefix, utf8(JSON.stringify(catalog)));
    this.#isSettled = false;
  }

  get view(): LocalIndexesView {
    const building = [...(this.#wanted ?? [])].filter((definition) => !this.has(definition)).length;
    return { building, scanned: this.#scanned, damaged: this.#damaged };
  }

  /** Whether this index can be queried. */
  has(definition: string): boolean {
    return this.#kept.get(definition)?.after === null;
  }

  /** Undefined while it is being built. */
  complete(definition: string): KeptIndex | undefined {
    return this.has(definition) ? this.#kept.get(definition) : undefined;
  }

  get wanted(): ReadonlySet<string> {
    return this.#wanted ?? new Set();
  }

  repaired(definition: string): void {
    this.damaged.delete(definition);
    this.#save();
  }

  /** From the next {@link run} on, these are built and all others removed. Until the first call, the stored ones stay. */
  want(definitions: Iterable<string>): void {
    this.#wanted = new Set(definitions);
    this.#isSettled = false;
  }

  /** Gives up the pages of this index. It is built again, and declines queries until then. */
  rebuild(definition: string): void {
    const index = this.#kept.get(definition);
    if (!index) return;
    this.#damaged++;
    this.damaged.add(definition);
    this.#drop(index);
  }

  #drop({ definition, prefix }: KeptIndex): void {
    this.#kept.delete(definition);
    this.#dropped.push(prefix);
    this.#save();
  }

  /** Undefined if the index is damaged. */
  using<Result>(index: KeptIndex, work: () => Result): Result | undefined {
    try {
      return work();
    } catch (error) {
      if (error instanceof StoreDamagedError) throw error;
      this.rebuild(index.definition);
      return undefined;
    }
  }

  /** Call when the verified state has the new version. */
  verified(object: string, before: string | null, after: string): void {
    for (const index of this.#kept.values()) this.using(index, () => index.verified(object, before, after));
  }

  /** The pages as they would be in that state, or as they are verified. Valid during this step. */
  pagesAt(state = VERIFIED): ReadPage {
    return (definition, page) => {
      const index = this.#kept.get(definition);
      if (index?.after !== null || index.isDoubted) return undefined;
      return this.using(index, () => (state === VERIFIED ? index : index.at(state))?.get(page));
    };
  }

  /** Call at the end of each step. */
  run(step: Step): void {
    const [kept, wanted] = [this.#kept, this.#wanted];
    if (this.#isSettled || !wanted) return;
    const { indexPrefix, size } = this.#objects.verified;
    for (const index of kept.values()) if (!wanted.has(index.definition)) this.#drop(index);
    for (const definition of wanted) {
      if (kept.has(definition)) continue;
      this.#keep({ definition, prefix: `${indexPrefix}${++this.#last}/`, after: size === 0 ? null : "" });
      this.#save();
    }
    this.#isSettled = true;
    if (this.#listing) return;
    this.#listing = this.#nextListing();
    if (this.#listing) put(step, this.#listing.effect);
  }

  /** Indexes of one type that have come equally far are built together, so that each object is read once. */
  #nextListing(): Listing | undefined {
    const incomplete = [...this.#kept.values()].filter(({ after }) => after !== null);
    const [first] = incomplete;
    const builds = incomplete.filter(
      ({ port, after }) => port.objects === first?.port.objects && after === first.after,
    );
    const prefix = first ? this.#objects.verified.objectPrefix + first.port.objects : this.#dropped[0];
    if (prefix === undefined) return undefined;
    const after = prefix + (first ? first.after : this.#removedThrough);
    return { builds, effect: { kind: "listKeys", token: ++this.#tokens, prefix, after } };
  }

  /** Takes the answer to `listKeys`. */
  listed(token: number, keys: readonly string[]): void {
    const kept = this.#kept;
    if (this.#listing?.effect.token !== token) return;
    const { effect, builds } = this.#listing;
    const last = keys.at(-1)?.slice(effect.prefix.length);
    this.#listing = undefined;
    if (builds.length === 0) {
      for (const key of keys) this.#parts.rows.delete(key);
      this.#removedThrough = last ?? "";
      if (last === undefined) this.#dropped.shift();
    } else this.#scanned += keys.length;
    // The cache of hot objects stays as it is.
    const read = new Map<string, string | null>();
    const bytesOf = (object: string): string | null => {
      if (!read.has(object)) read.set(object, this.#objects.verified.headOf(object)?.stored.bytes ?? null);
      return read.get(object) ?? null;
    };
    for (const key of keys)
      for (const index of builds)
        if (kept.get(index.definition) === index)
          this.using(index, () => index.add(key.slice(effect.prefix.length), bytesOf));
    for (const index of builds) index.after = last ?? null;
    this.#save();
  }

  /** Call at the end of a step. */
  trim(): void {
    this.#parts.cache.trim();
  }
}
