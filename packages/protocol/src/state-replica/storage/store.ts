/**
 * A replica's batches, chains and versions, and the only operations on them: insert a batch at the tip of its chain, mark
 * it verified, or abort it with all its descendants. `admission.ts` and the masters decide what may be inserted; here a
 * batch that does not fit is a bug and crashes the process.
 *
 * Pending batches are held in memory. Verified ones are found in the journal by request ID (`verified-state.ts`), and the
 * recently used are cached. A lookup that misses reports which records to read ({@link Needs}), and the caller retries
 * when they are loaded (`record-reads.ts`).
 */
import {
  assert,
  type Batch,
  type BatchSummary,
  type ChainLink,
  type Digest,
  type ObjectClusterNumber,
  RecentlyUsed,
  type RequestId,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { ApplicationPort } from "../../application-port.ts";
import type { Applications } from "../../applications.ts";
import type { Hasher, RecordNumber } from "../../core.ts";
import { digestText, passDigest, summarize } from "../../digests.ts";
import { RecentKeys } from "../../recent.ts";
import type { RowStore } from "../../store/row-store.ts";
import { LocalIndexes } from "../indexes/local-indexes.ts";
import type { ReplicaMemory } from "../types.ts";
import { AbortedChanges } from "./aborted-changes.ts";
import { type ClusterTable, tipOf } from "./clusters.ts";
import { isFenceOf, isStoredBatch, type KnownRecord, type ReadRecord } from "./known-records.ts";
import { type Needs, type Newest, ObjectStore, type PendingVersion } from "./object-store.ts";
import type { Snapshot } from "./snapshot.ts";
import type { SnapshotVersion } from "./snapshot-format.ts";
import { type ChangeEntry, parentsOf, requestIdOf, type StoredBatch, storedBatch } from "./stored-batch.ts";
import { storedFrom, VerifiedState } from "./verified-state.ts";

/** A settlement's command, which lists the pending changes, must fit in one message between masters. */
const UNDECIDED_SETTLED_BYTES_MAX = 3_600_000;
/** Pending changes are held in memory in full. */
const UNDECIDED_BYTES_MAX = 128 * 1024 * 1024;
/** Digests of recently verified changes, which an execution server may still take for a tip. */
const VERIFIED_DIGESTS_MAX = 16_384;
const FENCES_MAX = 16_384;
const FILTER_BYTES = 32;

export const DEFAULT_MEMORY: ReplicaMemory = {
  headBytesMax: 48 * 1024 * 1024,
  recordBytesMax: 2 * 1024 * 1024,
};

/** What a settlement of the batch takes: its summary in the command, and a name for each request in the decision. */
const settledBytesOf = ({ summary, entries }: StoredBatch): number => 128 + summary.bytes.length + 192 * entries.length;

/** Where a batch was inserted, so that it is removed from the same places even if the membership changes. */
interface Insertion {
  readonly clusters: readonly ObjectClusterNumber[];
  readonly versions: readonly PendingVersion[];
}

export class ReplicaStore {
  readonly clusters: ClusterTable;
  readonly objects: ObjectStore;
  readonly indexes: LocalIndexes;
  readonly ended = new AbortedChanges();
  /** Records that a waiting task needs (`record-reads.ts`). */
  readonly pinned = new Map<RecordNumber, ReadRecord>();
  /** The newest generation that may have rows. */
  lastGeneration = 0;
  readonly #hasher: Hasher;
  readonly #rows: RowStore;
  readonly #filterBytes: number;
  readonly #application: Pick<ApplicationPort, "clusterOf">;
  /** In the order of acceptance. */
  readonly #undecided = new Map<Digest, StoredBatch>();
  readonly #undecidedByRequest = new Map<RequestId, ChangeEntry>();
  readonly #insertions = new Map<StoredBatch, Insertion>();
  readonly #recent: RecentlyUsed<RecordNumber, StoredBatch>;
  readonly #recentByDigest = new Map<Digest, StoredBatch>();
  readonly #recentFences = new RecentKeys<RequestId>(FENCES_MAX);
  verifiedDigests = new RecentKeys<Digest>(VERIFIED_DIGESTS_MAX);
  /** Replaces the records before its base. Undefined while the journal holds the whole history. */
  snapshot: Snapshot | undefined;
  #undecidedSettledBytes = 0;
  #undecidedBytes = 0;

  constructor(
    hasher: Hasher,
    application: Pick<ApplicationPort, "clusterOf"> & Partial<Pick<Applications, "openIndex">>,
    clusters: ClusterTable,
    rows: RowStore,
    memory = DEFAULT_MEMORY,
  ) {
    this.#hasher = hasher;
    this.#application = application;
    this.clusters = clusters;
    this.#rows = rows;
    this.#filterBytes = memory.filterBytes ?? FILTER_BYTES;
    this.objects = new ObjectStore(hasher, memory, this.stateOf(0));
    const openIndex = (definition: string) => application.openIndex?.(definition);
    this.indexes = new LocalIndexes(rows, this.objects, openIndex, memory.headBytesMax / 2);
    this.#recent = new RecentlyUsed(memory.recordBytesMax, ({ digest }) => this.#recentByDigest.delete(digest));
  }

  stateOf(generation: number): VerifiedState {
    return new VerifiedState(this.#hasher, this.#rows, generation, this.#filterBytes);
  }

  /** An empty state beside the current one, for {@link reset}. */
  newState(): VerifiedState {
    return this.stateOf(++this.lastGeneration);
  }

  /** The request IDs of earlier records are forgotten. */
  get firstRecord(): RecordNumber {
    return this.snapshot?.base.from ?? 0;
  }

  get lacksHistory(): boolean {
    return this.snapshot?.base.horizon.isJoin === true;
  }

  /** Replaces everything with these objects and chain heads. */
  reset(objects = this.newState(), heads: Iterable<readonly [ObjectClusterNumber, Digest]> = []): void {
    this.drop([...this.#undecided.keys()]);
    this.#recent.trim(0);
    this.objects.restore(objects);
    for (const state of this.clusters.all()) state.verifiedHead = ZERO_DIGEST;
    for (const [cluster, head] of heads) this.clusters.get(cluster).verifiedHead = head;
  }

  /** True for a record before the horizon, and for a part of a snapshot that has been replaced. */
  isDropped(number: RecordNumber): boolean {
    return number < this.firstRecord && !this.snapshot?.partAt(number);
  }

  /** The object's version at the horizon. Undefined if records must be loaded first. */
  inSnapshot(object: string, needs: Needs): { readonly version: SnapshotVersion | undefined } | undefined {
    const unknown: RecordNumber[] = [];
    for (const number of this.snapshot?.recordsOf(digestText(this.#hasher, "object", object)) ?? []) {
      const part = this.pinned.get(number);
      if (!part) unknown.push(number);
      const version = part && "versions" in part ? part.versions.find((each) => each.object === object) : undefined;
      if (version) return { version };
    }
    for (const number of unknown) needs.add(number);
    return unknown.length > 0 ? undefined : { version: undefined };
  }

  /** Like {@link inSnapshot}, with the version's C1. */
  atHorizon(object: string, needs: Needs): Newest {
    const found = this.inSnapshot(object, needs);
    return found && { version: found.version && storedFrom(this.#hasher, found.version) };
  }

  /** The journal record of this number, if it is in memory. */
  inMemory(number: RecordNumber): ReadRecord | undefined {
    return this.pinned.get(number) ?? this.#recent.get(number);
  }

  /** Like {@link inMemory}, but hashes and caches a batch that has just been read. */
  known(number: RecordNumber): KnownRecord | undefined {
    const record = this.inMemory(number);
    if (!record || !("unhashed" in record)) return record;
    const { unhashed, parents } = record;
    const batch = storedBatch(unhashed, summarize(this.#hasher, unhashed), { number, parents });
    batch.status = "verified";
    this.pinned.set(number, batch);
    this.#keep(number, batch);
    return batch;
  }

  /** The request's only verified batch, if it has just been read. Its receiver must check the digest. */
  unhashedOf(requestId: RequestId): Batch | undefined {
    const [number, other] = this.recordsOf(requestId);
    const record = number === undefined || other !== undefined ? undefined : this.pinned.get(number);
    return record && "unhashed" in record ? record.unhashed : undefined;
  }

  /** Evicts beyond the cache budgets at the end of a step. Until then, whatever the step found stays in memory. */
  trim(): void {
    this.#recent.trim();
    this.objects.trim();
    this.indexes.trim();
  }

  /** Empties the caches of past values, whose records may have been rewritten. */
  forgetRecords(): void {
    this.#recent.trim(0);
    this.objects.forgetReplaced();
  }

  #keep(number: RecordNumber, batch: StoredBatch): void {
    this.#recent.set(number, batch, batch.bytes);
    this.#recentByDigest.set(batch.digest, batch);
  }

  /** An undecided batch, or a verified one that is in memory. */
  get(digest: Digest): StoredBatch | undefined {
    return this.#undecided.get(digest) ?? this.#recentByDigest.get(digest);
  }

  undecidedOf(digest: Digest): StoredBatch | undefined {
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
    const entry = this.#undecidedByRequest.get(requestId);
    if (entry) return entry;
    const unknown: RecordNumber[] = [];
    for (const number of this.recordsOf(requestId)) {
      const record = this.known(number);
      if (!record) unknown.push(number);
      else if (isStoredBatch(record) && unknown.length === 0) {
        const found = record.entries.find((each) => requestIdOf(each) === requestId);
        if (found) return found;
      }
    }
    for (const number of unknown) needs.add(number);
    return undefined;
  }

  /** Journal records that may be the request's, newest first: an ID from before the horizon can be used again. */
  recordsOf(requestId: RequestId): readonly RecordNumber[] {
    return this.objects.verified.recordsOf(requestId, this.firstRecord);
  }

  /** True when the request id is never to be recorded here (docs/internals/protocol.md §5). */
  isFenced(requestId: RequestId, needs: Needs): boolean {
    if (this.#recentFences.has(requestId)) return true;
    for (const number of this.recordsOf(requestId)) {
      const record = this.known(number);
      if (!record) needs.add(number);
      else if (!isStoredBatch(record) && isFenceOf(record, requestId)) return true;
    }
    return false;
  }

  /** `number` is the fence's journal record. */
  fence(requestId: RequestId, number: RecordNumber): void {
    this.#recentFences.add(requestId);
    this.objects.verified.addRecord(requestId, number, this.firstRecord);
  }

  undecided(): IterableIterator<StoredBatch> {
    return this.#undecided.values();
  }

  /** Counts requests, not batches. */
  get undecidedCount(): number {
    return this.#undecidedByRequest.size;
  }

  get undecidedBytes(): number {
    return this.#undecidedBytes;
  }

  hasRoom(countMax: number): boolean {
    return (
      this.undecidedCount < countMax &&
      this.#undecidedSettledBytes < UNDECIDED_SETTLED_BYTES_MAX &&
      this.#undecidedBytes < UNDECIDED_BYTES_MAX
    );
  }

  /** False proves that no change or fence of this request is here, without a look at any record. */
  mayKnow(requestId: RequestId): boolean {
    return this.#undecidedByRequest.has(requestId) || this.recordsOf(requestId).length > 0;
  }

  keepsObject(object: string): boolean {
    if (this.clusters.keepsEverything) return true;
    const cluster = this.#application.clusterOf(object);
    return cluster === undefined || this.clusters.isMine(cluster);
  }

  /** Request ids that wrote the versions which a batch continues (see {@link BatchPlace}). */
  parentsOf(batch: Batch): (RequestId | null)[] {
    return parentsOf(batch, (object) =>
      this.keepsObject(object) ? this.objects.newest(object)?.requestId : undefined,
    );
  }

  /** Whether {@link insert} can take the batch. */
  fits({ links, manifest }: BatchSummary): boolean {
    const isAtTip = links.every(({ cluster, follows }) => follows === tipOf(this.clusters.get(cluster)));
    return isAtTip && !manifest.some(({ requestId }) => this.#undecidedByRequest.has(requestId));
  }

  /** Appends the batch to its chain here, as undecided. */
  insert(batch: StoredBatch): StoredBatch {
    const { digest } = batch;
    assert(!this.#undecided.has(digest), "a batch is inserted once");
    const links = batch.summary.links.filter(({ cluster }) => this.clusters.isMine(cluster));
    for (const link of links) {
      const state = this.clusters.get(link.cluster);
      assert(link.follows === tipOf(state), `a batch follows the tip of cluster ${link.cluster}`);
      state.undecided.push(digest);
    }
    const versions: PendingVersion[] = [];
    for (const entry of batch.entries) {
      assert(!this.#undecidedByRequest.has(requestIdOf(entry)), "a request id has one record (I4)");
      this.#undecidedByRequest.set(requestIdOf(entry), entry);
      for (const [index, { object }] of entry.record.writes.entries())
        if (this.keepsObject(object)) versions.push(this.objects.append(entry, index));
    }
    this.#insertions.set(batch, { clusters: links.map(({ cluster }) => cluster), versions });
    this.#undecided.set(digest, batch);
    this.#undecidedSettledBytes += settledBytesOf(batch);
    this.#undecidedBytes += batch.bytes;
    return batch;
  }

  /** The masters decided `verified`: the batch must be the first undecided one in its chain. */
  verify(batch: StoredBatch): void {
    const { digest, place } = batch;
    assert(batch.status === "undecided" && place, "a batch is verified once");
    const { clusters, versions } = this.#forgetUndecided(batch);
    for (const cluster of clusters) {
      const state = this.clusters.get(cluster);
      assert(state.undecided[0] === digest, `verified out of turn in cluster ${cluster} (I5)`);
      state.undecided.shift();
      state.verifiedHead = digest;
    }
    const verdict = passDigest(this.#hasher, digest);
    for (const version of versions) {
      const before = this.objects.verify(version, place.number, verdict);
      this.indexes.verified(version.stored.object, before?.bytes ?? null, version.stored.bytes);
    }
    batch.status = "verified";
    for (const entry of batch.entries)
      this.objects.verified.addRecord(requestIdOf(entry), place.number, this.firstRecord);
    this.verifiedDigests.add(digest);
    this.#keep(place.number, batch);
  }

  /** Aborts these batches and their successors. Returns all of them, newest first. */
  drop(digests: Iterable<Digest>): StoredBatch[] {
    const aborting = this.#withFollowers(digests);
    if (aborting.size === 0) return [];
    const dropped = [...this.#undecided.values()].filter(({ digest }) => aborting.has(digest)).reverse();
    for (const batch of dropped) {
      const { clusters, versions } = this.#forgetUndecided(batch);
      for (const cluster of clusters) {
        const last = this.clusters.get(cluster).undecided.pop();
        assert(last === batch.digest, "batches are dropped from the tip");
      }
      for (const version of versions.toReversed()) this.objects.drop(version);
      batch.status = "dropped";
    }
    return dropped;
  }

  #withFollowers(digests: Iterable<Digest>): Set<Digest> {
    const aborting = new Set([...digests].filter((digest) => this.#undecided.has(digest)));
    if (aborting.size === 0) return aborting;
    // The order of acceptance puts every batch after its predecessors.
    for (const { digest, summary } of this.#undecided.values())
      if (summary.links.some(({ follows }) => aborting.has(follows))) aborting.add(digest);
    return aborting;
  }

  #forgetUndecided(batch: StoredBatch): Insertion {
    const insertion = this.#insertions.get(batch);
    assert(insertion, "an undecided batch was inserted");
    this.#insertions.delete(batch);
    this.#undecided.delete(batch.digest);
    for (const entry of batch.entries) this.#undecidedByRequest.delete(requestIdOf(entry));
    this.#undecidedSettledBytes -= settledBytesOf(batch);
    this.#undecidedBytes -= batch.bytes;
    return insertion;
  }

  /** Undecided batches in the chains of these clusters, in the order of acceptance. */
  undecidedTouching(touches: (cluster: ObjectClusterNumber) => boolean): StoredBatch[] {
    return [...this.#undecided.values()].filter(({ summary }) => summary.links.some((link) => touches(link.cluster)));
  }

  /** True while a survivor of the epoch's settlement is undecided. `cluster` carries the epoch's chain. */
  hasSurvivors(cluster: ObjectClusterNumber): boolean {
    const state = this.clusters.get(cluster);
    const { epoch } = state.installed;
    if (state.clearOfSurvivors === epoch) return false;
    const isSurvivor = (link: ChainLink): boolean =>
      link.epoch < epoch && this.clusters.get(link.cluster).installed.epoch === epoch;
    for (const { summary } of this.#undecided.values()) if (summary.links.some(isSurvivor)) return true;
    state.clearOfSurvivors = epoch;
    return false;
  }
}
