/**
 * Stores object versions. Each object's newest verified version is in the store (`verified-state.ts`), behind a cache, and
 * pending versions lie on top of it in memory. An aborted change only removes its versions from the top (I1, I5), and
 * `aborted-changes.ts` still lists them. This file knows nothing about epoch rules.
 */
import {
  assert,
  type Digest,
  RecentlyUsed,
  type ServerName,
  type StoredVersion,
  type VersionReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { absent, extendC2 } from "../../digests.ts";
import type { ReplicaMemory } from "../types.ts";
import { type ChangeEntry, versionAt } from "./stored-batch.ts";
import { Head, type VerifiedState } from "./verified-state.ts";

export type VersionStatus = "pending" | "verified" | "invalid";

export interface ObjectVersion {
  readonly stored: StoredVersion;
  readonly change: Digest;
  readonly executionServer: ServerName;
  readonly status: VersionStatus;
}

/** Records that are needed but not in memory. Code that adds one must have had no other effect. */
export type Needs = Set<RecordNumber>;

/** Undefined: needed records are missing. */
export type Newest = { readonly version: StoredVersion | undefined } | undefined;

export interface PendingVersion {
  readonly entry: ChangeEntry;
  readonly stored: StoredVersion;
}

/** Store reads after which a step leaves further derived reads to the next, so that a slow disk delays no heartbeat. */
const COLD_READS_MAX = 512;

export const referenceTo = ({ object, number, epoch, c1 }: StoredVersion): VersionReference => ({
  object,
  number,
  epoch,
  c1,
});

export class ObjectStore {
  readonly #hasher: Hasher;
  readonly #coldReadsMax: number;
  #verified: VerifiedState;
  /** Newest verified versions of hot objects. */
  readonly #heads: RecentlyUsed<string, Head>;
  /**
   * The versions that were replaced last, by C1. A query that has waited needs the old version of every row that has changed
   * since its read point. Without this cache each would be read from the disk, so a replica that fell behind would slow down.
   */
  readonly #replaced: RecentlyUsed<Digest, StoredVersion>;
  /** Versions of undecided changes, oldest first. */
  readonly #pending = new Map<string, PendingVersion[]>();
  #coldReads = 0;

  constructor(hasher: Hasher, memory: ReplicaMemory, verified: VerifiedState) {
    this.#hasher = hasher;
    this.#verified = verified;
    this.#heads = new RecentlyUsed(memory.headBytesMax);
    this.#replaced = new RecentlyUsed(memory.recordBytesMax);
    this.#coldReadsMax = memory.coldReadsMax ?? COLD_READS_MAX;
  }

  get verified(): VerifiedState {
    return this.#verified;
  }

  /** Only while no version is pending. */
  restore(verified: VerifiedState): void {
    this.#heads.trim(0);
    this.forgetReplaced();
    this.#verified = verified;
  }

  /** The version with this C1, if a newer one was verified a short time ago. */
  replaced(c1: Digest): StoredVersion | undefined {
    return this.#replaced.get(c1);
  }

  forgetReplaced(): void {
    this.#replaced.trim(0);
  }

  /** True once this step has used up its store reads. */
  get isBusy(): boolean {
    return this.#coldReads >= this.#coldReadsMax;
  }

  /** For a read of another row, which uses up the same allowance. */
  countColdRead(): void {
    this.#coldReads++;
  }

  newest(object: string): StoredVersion | undefined {
    return (this.#pending.get(object)?.at(-1) ?? this.verifiedHead(object))?.stored;
  }

  verifiedHead(object: string): Head | undefined {
    const cached = this.#heads.get(object);
    if (cached || !this.#verified.mayHave(object)) return cached;
    this.#coldReads++;
    const head = this.#verified.headOf(object);
    if (head && this.#heads.admits(object)) this.#heads.set(object, head, head.length);
    return head;
  }

  /** The parent that a change written now must name. */
  newestReference(object: string): VersionReference {
    const version = this.newest(object);
    return version ? referenceTo(version) : absent(object);
  }

  /** Call at the end of a step. Evicts cached versions beyond the budget. */
  trim(): void {
    this.#heads.trim();
    this.#replaced.trim();
    this.#coldReads = 0;
  }

  /** Versions of undecided changes, oldest first. */
  pendingOf(object: string): readonly StoredVersion[] {
    return this.#pending.get(object)?.map(({ stored }) => stored) ?? [];
  }

  /** Appends the change's version as the newest. Admission has already checked its parent. */
  append(entry: ChangeEntry, index: number): PendingVersion {
    const stored = versionAt(entry, index);
    assert(stored, "a change has this write");
    const pending = this.#pending.get(stored.object);
    const { object, number, parent } = stored;
    const last = this.newestReference(object);
    assert(number === last.number + 1 && parent.c1 === last.c1, `version ${number} of ${object} is out of turn (I5)`);
    const version = { entry, stored };
    if (pending) pending.push(version);
    else this.#pending.set(object, [version]);
    return version;
  }

  /**
   * Marks the object's oldest pending version as verified, and returns the one that it replaces.
   * @param verdict its batch's {@link passDigest}
   */
  verify(oldest: PendingVersion, record: RecordNumber, verdict: Digest): StoredVersion | undefined {
    const { stored } = oldest;
    const { object } = stored;
    const pending = this.#pending.get(object);
    assert(pending && pending.shift() === oldest, `version of ${object} is verified out of turn (I5)`);
    if (pending.length === 0) this.#pending.delete(object);
    // The version was appended on top of its parent, so a first version needs no lookup.
    const before = stored.number === 1 ? undefined : this.verifiedHead(object);
    const verified = before?.stored.number ?? 0;
    assert(stored.number === verified + 1, `version ${stored.number} of ${object} follows version ${verified} (I5)`);
    const head = new Head(stored, extendC2(this.#hasher, before?.c2 ?? ZERO_DIGEST, stored.c1, verdict), record);
    this.#verified.replace(before, head);
    // A cached object is always admitted, so no older version stays. Most new objects are not read soon.
    if (before && this.#heads.admits(object)) this.#heads.set(object, head, head.length);
    if (before) this.#replaced.set(before.stored.c1, before.stored, before.length);
    return before?.stored;
  }

  /** Takes the newest version away; it must be this one. */
  drop(newest: PendingVersion): void {
    const { object } = newest.stored;
    const pending = this.#pending.get(object);
    const last = pending?.pop();
    assert(pending && last === newest, `only the newest version of ${object} can be dropped (I3)`);
    if (pending.length === 0) this.#pending.delete(object);
  }

  /** Like {@link pendingOf}, with the change and server that made each version. */
  undecidedOf(object: string): ObjectVersion[] {
    return (this.#pending.get(object) ?? []).map(({ entry, stored }) => ({
      stored,
      status: "pending",
      change: entry.batch.digest,
      executionServer: entry.record.ticket.body.executionServer,
    }));
  }
}
