/**
 * A replica's changes, chains and versions, and the only operations on them: insert a change at the tips of its
 * clusters, mark it verified, or abort it with all its descendants. `admission.ts` and the masters decide what may be
 * inserted; here a change that does not fit is a bug and crashes the process.
 *
 * Pending changes are held in memory. For verified ones, only the record number by request ID and the recently used
 * records are. A lookup that misses reports which records to read ({@link Needs}), and the caller retries when they are
 * loaded (`record-reads.ts`).
 */
import {
  assert,
  type ChangeRecord,
  type ChangeSummary,
  type Digest,
  type ObjectClusterNumber,
  type RequestId,
} from "@redoubt/shared";
import type { ApplicationPort } from "../../application-port.ts";
import type { Hasher, RecordNumber } from "../../core.ts";
import { passDigest, summarize } from "../../digests.ts";
import { RecentKeys } from "../../recent.ts";
import type { ReplicaMemory, StateReplicaDurable } from "../types.ts";
import { AbortedChanges } from "./aborted-changes.ts";
import { type ChangeEntry, requestIdOf, verifiedEntry } from "./change-entry.ts";
import { type ClusterTable, tipOf } from "./clusters.ts";
import { FingerprintTable, hashOfDigest } from "./fingerprint-table.ts";
import { type Needs, ObjectStore } from "./object-store.ts";
import { RecentlyUsed } from "./recently-used.ts";

/** A settlement's command, which lists the pending changes, must fit in one message between masters. */
const UNDECIDED_SETTLED_BYTES_MAX = 3_600_000;
/** Pending changes are held in memory in full. */
const UNDECIDED_BYTES_MAX = 128 * 1024 * 1024;
/** Digests of recently verified changes, which an execution server may still take for a tip. */
const VERIFIED_DIGESTS_MAX = 16_384;
const FENCES_MAX = 16_384;

export const DEFAULT_MEMORY: ReplicaMemory = {
  headBytesMax: 48 * 1024 * 1024,
  recordBytesMax: 8 * 1024 * 1024,
};

/** Size of what the masters keep of a change, in the general codec, bytes. */
function estimateSettledBytes({ links, writes }: ChangeRecord): number {
  return writes.reduce((bytes, { object }) => bytes + 210 + object.length, 350 + links.length * 125);
}

/** Rough size of a summary in the general codec, bytes. */
export function estimateSummaryBytes(record: ChangeRecord): number {
  let bytes = 1_000 + record.ticket.body.clusters.length * 120 + record.links.length * 200;
  for (const read of record.reads) bytes += 160 + read.object.length;
  for (const write of record.writes) bytes += 300 + write.object.length;
  return bytes;
}

/** A journal record in memory: a change, or one of the others as it was written. */
export type KnownRecord = ChangeEntry | Exclude<StateReplicaDurable, { readonly kind: "accepted" | "fetched" }>;

const isChange = (record: KnownRecord | undefined): record is ChangeEntry => record !== undefined && "digest" in record;

/** Where a change was inserted, so that it is removed from the same places even if the membership changes. */
interface Insertion {
  readonly clusters: readonly ObjectClusterNumber[];
  readonly writes: readonly number[];
}

export class ReplicaStore {
  readonly clusters: ClusterTable;
  readonly objects: ObjectStore;
  readonly ended = new AbortedChanges();
  /** Records that a waiting task needs (`record-reads.ts`). */
  readonly pinned = new Map<RecordNumber, KnownRecord>();
  readonly #hasher: Hasher;
  readonly #application: Pick<ApplicationPort, "clusterOf">;
  /** Request IDs of verified changes and fences → their journal records. */
  #requests = new FingerprintTable();
  /** In the order of acceptance. */
  readonly #undecided = new Map<Digest, ChangeEntry>();
  readonly #undecidedByRequest = new Map<RequestId, ChangeEntry>();
  readonly #insertions = new Map<ChangeEntry, Insertion>();
  readonly #recent: RecentlyUsed<RecordNumber, ChangeEntry>;
  readonly #recentByDigest = new Map<Digest, ChangeEntry>();
  readonly #recentByRequest = new Map<RequestId, ChangeEntry>();
  readonly #recentFences = new RecentKeys<RequestId>(FENCES_MAX);
  verifiedDigests = new RecentKeys<Digest>(VERIFIED_DIGESTS_MAX);
  #undecidedSettledBytes = 0;
  #undecidedBytes = 0;

  constructor(
    hasher: Hasher,
    application: Pick<ApplicationPort, "clusterOf">,
    clusters: ClusterTable,
    memory = DEFAULT_MEMORY,
  ) {
    this.#hasher = hasher;
    this.#application = application;
    this.clusters = clusters;
    this.objects = new ObjectStore(hasher, memory.headBytesMax, (number) => {
      const record = this.known(number);
      return isChange(record) ? record : undefined;
    });
    this.#recent = new RecentlyUsed(memory.recordBytesMax, (entry) => {
      this.#recentByDigest.delete(entry.digest);
      this.#recentByRequest.delete(requestIdOf(entry));
    });
  }

  get requests(): FingerprintTable {
    return this.#requests;
  }

  /** At the start only. */
  restoreRequests(requests: FingerprintTable): void {
    this.#requests = requests;
  }

  /** The journal record of this number, if it is in memory. */
  known(number: RecordNumber): KnownRecord | undefined {
    return this.pinned.get(number) ?? this.#recent.get(number);
  }

  /** Converts a record read from disk to its in-memory form, and caches it if it is a change. */
  adopt(number: RecordNumber, durable: StateReplicaDurable): KnownRecord {
    if (durable.kind !== "accepted" && durable.kind !== "fetched") return durable;
    const known = this.known(number);
    if (isChange(known)) return known;
    const entry = verifiedEntry(this.#hasher, durable.record, { number, parents: durable.parents });
    this.#keep(number, entry);
    return entry;
  }

  /** Evicts beyond the cache budgets at the end of a step. Until then, whatever the step found stays in memory. */
  trim(): void {
    this.#recent.trim();
    this.objects.trim();
  }

  #keep(number: RecordNumber, entry: ChangeEntry): void {
    this.#recentByDigest.set(entry.digest, entry);
    this.#recentByRequest.set(requestIdOf(entry), entry);
    this.#recent.set(number, entry, entry.bytes);
  }

  /** An undecided change, or a verified one that is in memory. */
  get(digest: Digest): ChangeEntry | undefined {
    return this.#undecided.get(digest) ?? this.#recentByDigest.get(digest);
  }

  undecidedOf(digest: Digest): ChangeEntry | undefined {
    return this.#undecided.get(digest);
  }

  undecidedOfRequest(requestId: RequestId): ChangeEntry | undefined {
    return this.#undecidedByRequest.get(requestId);
  }

  /** False also for changes verified long ago. */
  isInChain(digest: Digest): boolean {
    return this.#undecided.has(digest) || this.verifiedDigests.has(digest);
  }

  /** The change journalled for a request id and not dropped. */
  byRequest(requestId: RequestId, needs: Needs): ChangeEntry | undefined {
    const entry = this.#undecidedByRequest.get(requestId) ?? this.#recentByRequest.get(requestId);
    if (entry) return entry;
    const unknown: RecordNumber[] = [];
    for (const number of this.#requests.candidates(hashOfDigest(requestId))) {
      const record = this.known(number);
      if (!record) unknown.push(number);
      else if (isChange(record) && requestIdOf(record) === requestId) return record;
    }
    for (const number of unknown) needs.add(number);
    return undefined;
  }

  /** Journal records that may be the request's, to be read and compared. */
  recordsOf(requestId: RequestId): readonly RecordNumber[] {
    return this.#requests.candidates(hashOfDigest(requestId));
  }

  /** True when the request id is never to be recorded here (docs/PROTOCOL.md §5). */
  isFenced(requestId: RequestId, needs: Needs): boolean {
    if (this.#recentFences.has(requestId)) return true;
    for (const number of this.#requests.candidates(hashOfDigest(requestId))) {
      const record = this.known(number);
      if (!record) needs.add(number);
      else if (!isChange(record) && isFenceOf(record, requestId)) return true;
    }
    return false;
  }

  /** `number` is the fence's journal record. */
  fence(requestId: RequestId, number: RecordNumber): void {
    this.#recentFences.add(requestId);
    this.#requests.add(hashOfDigest(requestId), number);
  }

  undecided(): IterableIterator<ChangeEntry> {
    return this.#undecided.values();
  }

  get undecidedCount(): number {
    return this.#undecided.size;
  }

  get undecidedBytes(): number {
    return this.#undecidedBytes;
  }

  hasRoom(countMax: number): boolean {
    return (
      this.#undecided.size < countMax &&
      this.#undecidedSettledBytes < UNDECIDED_SETTLED_BYTES_MAX &&
      this.#undecidedBytes < UNDECIDED_BYTES_MAX
    );
  }

  summaryOf(entry: ChangeEntry): ChangeSummary {
    return entry.summary ?? summarize(this.#hasher, entry.record);
  }

  keepsObject(object: string): boolean {
    const cluster = this.#application.clusterOf(object);
    return cluster === undefined || this.clusters.isMine(cluster);
  }

  /** Request ids that wrote the versions which a change continues (see {@link ChangeEntry.place}). */
  parentsOf(record: ChangeRecord): (RequestId | null)[] {
    return record.writes.map(({ object, parent }) => {
      if (parent.number === 0 || !this.keepsObject(object)) return null;
      return this.objects.newestWriter(object) ?? null;
    });
  }

  /** Appends the change to the chains of its clusters here, as undecided. */
  insert(entry: ChangeEntry): ChangeEntry {
    const { digest, record } = entry;
    assert(!this.#undecided.has(digest), "a change is inserted once");
    assert(!this.#undecidedByRequest.has(requestIdOf(entry)), "a request id has one record (I4)");
    const clusters = record.links.filter(({ cluster }) => this.clusters.isMine(cluster));
    for (const link of clusters) {
      const state = this.clusters.get(link.cluster);
      assert(link.follows === tipOf(state), `a change follows the tip of cluster ${link.cluster}`);
      state.undecided.push(digest);
    }
    const writes = [...record.writes.keys()].filter((index) => this.keepsObject(record.writes[index]?.object ?? ""));
    for (const index of writes) this.objects.append(entry, index);
    this.#insertions.set(entry, { clusters: clusters.map(({ cluster }) => cluster), writes });
    this.#undecided.set(digest, entry);
    this.#undecidedByRequest.set(requestIdOf(entry), entry);
    this.#undecidedSettledBytes += estimateSettledBytes(record);
    this.#undecidedBytes += entry.bytes;
    return entry;
  }

  /** The masters decided `verified`: the change must be the first undecided one in each of its clusters. */
  verify(entry: ChangeEntry): void {
    assert(entry.status === "undecided" && entry.place, "a change is verified once");
    const { clusters, writes } = this.#forgetUndecided(entry);
    for (const cluster of clusters) {
      const state = this.clusters.get(cluster);
      assert(state.undecided[0] === entry.digest, `verified out of turn in cluster ${cluster} (I5)`);
      state.undecided.shift();
      state.verifiedHead = entry.digest;
    }
    const verdict = passDigest(this.#hasher, entry.digest);
    for (const index of writes) this.objects.verify(entry, index, verdict);
    entry.status = "verified";
    entry.summary = undefined;
    this.#requests.add(hashOfDigest(requestIdOf(entry)), entry.place.number);
    this.verifiedDigests.add(entry.digest);
    this.#keep(entry.place.number, entry);
  }

  /** Aborts these changes and their successors in any cluster. Returns all of them, newest first. */
  drop(digests: Iterable<Digest>): ChangeEntry[] {
    const doomed = this.#withFollowers(digests);
    if (doomed.size === 0) return [];
    const dropped = [...this.#undecided.values()].filter((entry) => doomed.has(entry.digest)).reverse();
    for (const entry of dropped) {
      const { clusters, writes } = this.#forgetUndecided(entry);
      for (const cluster of clusters) {
        const last = this.clusters.get(cluster).undecided.pop();
        assert(last === entry.digest, "changes are dropped from the tip");
      }
      for (const index of [...writes].reverse()) this.objects.drop(entry.record.writes[index]?.object ?? "", entry);
      entry.status = "dropped";
    }
    return dropped;
  }

  #withFollowers(digests: Iterable<Digest>): Set<Digest> {
    const doomed = new Set<Digest>();
    const work = [...digests];
    for (let digest = work.pop(); digest !== undefined; digest = work.pop()) {
      const entry = this.#undecided.get(digest);
      if (!entry || doomed.has(digest)) continue;
      doomed.add(digest);
      for (const cluster of this.#insertions.get(entry)?.clusters ?? []) {
        const chain = this.clusters.get(cluster).undecided;
        for (const follower of chain.slice(chain.indexOf(digest) + 1)) work.push(follower);
      }
    }
    return doomed;
  }

  #forgetUndecided(entry: ChangeEntry): Insertion {
    const insertion = this.#insertions.get(entry);
    assert(insertion, "an undecided change was inserted");
    this.#insertions.delete(entry);
    this.#undecided.delete(entry.digest);
    this.#undecidedByRequest.delete(requestIdOf(entry));
    this.#undecidedSettledBytes -= estimateSettledBytes(entry.record);
    this.#undecidedBytes -= entry.bytes;
    return insertion;
  }

  /** Undecided changes that touch one of these clusters, in the order of acceptance. */
  undecidedTouching(touches: (cluster: ObjectClusterNumber) => boolean): ChangeEntry[] {
    return [...this.#undecided.values()].filter((entry) => entry.record.links.some((link) => touches(link.cluster)));
  }
}

function isFenceOf(record: Exclude<KnownRecord, ChangeEntry>, requestId: RequestId): boolean {
  if (record.kind === "fence") return record.requestId === requestId;
  if (record.kind !== "applied") return false;
  return record.slot.decisions.some((decision) => decision.kind === "closed" && decision.requestId === requestId);
}
