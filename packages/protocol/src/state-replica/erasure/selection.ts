/**
 * Decides what an order erases, from the verified history in serial order. The result depends on nothing else, so all
 * correct replicas agree. A version is only noted when it is written, and is selected once another has replaced it.
 */
import {
  type Batch,
  bytesOfEdit,
  type ChangeRecord,
  type Digest,
  type EntryEdit,
  ERASURE_LIMITS,
  type ErasureOrder,
  type Involvement,
  isAbsent,
  isErased,
  type RequestId,
  type VersionWrite,
} from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { RecordNumber } from "../../core.ts";
import { isErasable } from "../../erasure/erased-batches.ts";
import { CopyFinder, isEffect, isTotal, isUniqueValue, objectsOfEffect } from "./built-in-copies.ts";

interface OpenEdit extends EntryEdit {
  requestId?: RequestId;
  readonly writes: number[];
}

export interface SelectedBatch {
  readonly digest: Digest;
  readonly record: RecordNumber;
  readonly entries: Map<number, OpenEdit>;
}

interface EntryPlace {
  readonly batch: SelectedBatch;
  readonly index: number;
}

type VersionPlace = (EntryPlace & { readonly position: number }) | "snapshot";

/** Version numbers, inclusive. */
interface Span {
  readonly from: number;
  readonly through: number;
  /** The ordered object whose values they hold. An effect of a request has none. */
  readonly source?: string | undefined;
}

const ALL: Span = { from: 1, through: Number.POSITIVE_INFINITY };

const isIn = (spans: ReadonlyMap<string, Span>, object: string, number: number): boolean => {
  const span = spans.get(object);
  return span !== undefined && number >= span.from && number <= span.through;
};

export const editsOf = ({ entries }: SelectedBatch): EntryEdit[] => [...entries.values()];

export class Selection {
  readonly batches = new Set<SelectedBatch>();
  readonly inSnapshot: string[] = [];
  readonly counts = { versions: 0, requests: 0, effects: 0 };
  isComplete = true;
  /** The ordered versions, and the effects of the requests that touched them. */
  readonly #targets = new Map<string, Span>();
  /** Versions whose readers knew a unique value. */
  readonly #lookups = new Map<string, Span>();
  /** Ordered objects that live on with other values, which their index entries have from here on. */
  readonly #renewed = new Set<string>();
  readonly #principals: ReadonlySet<string>;
  readonly #heldPrincipals: ReadonlySet<string>;
  /** By ordered object: a held principal whose request involves it. */
  readonly #held = new Map<string, string>();
  readonly #copies: CopyFinder;
  /** Newest versions that hold a value. */
  readonly #noted = new Map<string, VersionPlace>();
  #bytes = 0;

  constructor({ objects, principals, heldPrincipals }: ErasureOrder) {
    for (const { object, through } of objects) {
      const last = Math.max(through, this.#targets.get(object)?.through ?? 0);
      this.#targets.set(object, { from: 1, through: last, source: object });
    }
    this.#principals = new Set(principals);
    this.#heldPrincipals = new Set(heldPrincipals);
    this.#copies = new CopyFinder(this.#targets.keys());
  }

  /** A group's current total is no value of one row. */
  get kept(): string[] {
    return [...this.#noted.keys()].filter((object) => !object.startsWith("$count/")).slice(0, ERASURE_LIMITS.keptMax);
  }

  get held(): Involvement[] {
    return [...this.#held].slice(0, ERASURE_LIMITS.keptMax).map(([object, principal]) => ({ object, principal }));
  }

  mayConcern(object: string): boolean {
    return object.startsWith("$") || this.#targets.has(object);
  }

  /** Call for all versions of the snapshot, or of a change, before any of them is taken. */
  follow({ object, number, bytes }: VersionWrite): void {
    if (number <= (this.#targets.get(object)?.through ?? number)) return;
    if (!isAbsent(bytes)) this.#renewed.add(object);
  }

  takeFromSnapshot(version: VersionWrite): void {
    this.#takeVersion(version, "snapshot", false);
  }

  take(batch: Batch, digest: Digest, record: RecordNumber): void {
    const selected: SelectedBatch = { digest, record, entries: new Map() };
    for (const [index, entry] of batch.entries()) this.#takeEntry(entry, { batch: selected, index });
  }

  #takeEntry({ ticket, reply, reads, writes }: ChangeRecord, place: EntryPlace): void {
    const { principal, operation, requestId } = ticket.body;
    const writesTarget = writes.some(({ object, number }) => isIn(this.#targets, object, number));
    // Whoever claims a released value has it from its own user.
    const claims = (object: string): boolean =>
      isUniqueValue(object) && writes.some((write) => write.object === object && !isAbsent(write.bytes));
    const involved: Span[] = [];
    const involve = (spans: ReadonlyMap<string, Span>, object: string, number: number): void => {
      if (isIn(spans, object, number)) involved.push(spans.get(object) as Span);
    };
    for (const { object, number, parent } of writes) {
      involve(this.#targets, object, number);
      involve(this.#targets, object, parent.number);
    }
    for (const { object, number } of reads) {
      if (claims(object)) continue;
      involve(this.#targets, object, number);
      involve(this.#lookups, object, number);
    }
    if (this.#heldPrincipals.has(principal))
      for (const { source } of involved) if (source !== undefined) this.#held.set(source, principal);
    const isConcerned = involved.length > 0 || this.#principals.has(principal);
    if (isConcerned && operation !== GENESIS_OPERATION && !isErased(reply) && this.#hasRoom()) {
      this.#editOf(place).requestId = requestId;
      this.counts.requests++;
      this.#bytes += requestId.length / 2;
    }
    for (const write of writes) {
      if (isConcerned && isEffect(write.object) && !isAbsent(write.bytes))
        for (const object of objectsOfEffect(write.object)) this.#targets.set(object, ALL);
      this.follow(write);
    }
    for (const [position, write] of writes.entries())
      if (this.mayConcern(write.object)) this.#takeVersion(write, { ...place, position }, writesTarget);
  }

  #takeVersion({ object, number, bytes }: VersionWrite, place: VersionPlace, isBesideTarget: boolean): void {
    const replaced = this.#noted.get(object);
    this.#noted.delete(object);
    if (replaced) this.#select(object, replaced);
    const isSought = (name: string): boolean => this.#targets.has(name) && !this.#renewed.has(name);
    const source = this.#copies.sourceOf(object, bytes, isSought);
    const holdsValue =
      isIn(this.#targets, object, number) ||
      (isBesideTarget && (isTotal(object, bytes) || isErased(bytes))) ||
      source !== undefined;
    // Through the version that releases the value. Failed logins read that one.
    if (isUniqueValue(object) && holdsValue) this.#lookups.set(object, { from: number, through: number + 1, source });
    else if (isUniqueValue(object) && !isAbsent(bytes)) this.#lookups.delete(object);
    if (holdsValue && isErasable(bytes)) this.#noted.set(object, place);
  }

  #select(object: string, place: VersionPlace): void {
    if (!this.#hasRoom()) return;
    if (place === "snapshot") this.inSnapshot.push(object);
    else this.#editOf(place).writes.push(place.position);
    this.#bytes += place === "snapshot" ? 3 + object.length : 4;
    this.counts.versions++;
    if (isEffect(object)) this.counts.effects++;
  }

  #hasRoom(): boolean {
    this.isComplete &&= this.#bytes < ERASURE_LIMITS.editBytesMax;
    return this.isComplete;
  }

  #editOf({ batch, index }: EntryPlace): OpenEdit {
    const edit = batch.entries.get(index) ?? { index, writes: [] };
    if (!batch.entries.has(index)) this.#bytes += bytesOfEdit([edit]) - (this.batches.has(batch) ? bytesOfEdit([]) : 0);
    batch.entries.set(index, edit);
    this.batches.add(batch);
    return edit;
  }
}
