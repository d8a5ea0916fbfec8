/**
 * Writes the snapshot as of a mark, from the previous snapshot and the journal. Like a scrub it runs outside the core and
 * recomputes every checksum from the disk. A first pass notes which objects the journal writes, a second follows their
 * chains, and a third copies the newest versions. Only the manifests grow with the data; the rest lies in scratch rows.
 * It does no I/O: its host performs each step and passes the answer back.
 */
import type { Batch, Digest, ObjectClusterNumber, Slot, SnapshotName } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import type { HistorySources } from "../scrub/sources.ts";
import type { Stretch } from "../scrub/sweep-reader.ts";
import { skipRanges } from "../storage/snapshot.ts";
import {
  type ByteRange,
  type EncodedVersion,
  encodeManifest,
  encodeVersion,
  RUN_BYTES,
  readSnapshot,
  type SnapshotManifest,
  type SnapshotVersion,
  splitPart,
} from "../storage/snapshot-format.ts";
import type { StateReplicaDurable } from "../types.ts";
import { PartWriter } from "./part-writer.ts";
import { PendingBatches } from "./pending-batches.ts";
import { type BuildScratch, VerifiedVersions } from "./verified-versions.ts";

/** How often a build reads each of its sources, for progress reports. */
export const BUILD_PASSES = { journal: 3, snapshot: 2 } as const;

/** Batches of different domains are verified out of journal order, so the last pass may step back. */
const STRETCHES_KEPT = 2;

export interface BuildPlan extends HistorySources {
  readonly slot: Slot;
  /** The first record after the mark. */
  readonly through: RecordNumber;
}

export type BuildStep =
  /** Answered with a {@link Stretch} that contains the record. */
  | { readonly kind: "records"; readonly from: RecordNumber }
  /** Answered with these bytes of the previous snapshot, or undefined. */
  | ({ readonly kind: "read" } & ByteRange)
  | { readonly kind: "write"; readonly offset: number; readonly bytes: Uint8Array };

export type BuildResult =
  /** The host reports this only after the file is durable. */
  | { readonly kind: "built"; readonly snapshot: SnapshotName }
  | { readonly kind: "corruptRecord"; readonly number: RecordNumber }
  | { readonly kind: "corruptSnapshot" }
  | { readonly kind: "failed"; readonly reason: string };

type Building<Result> = Generator<BuildStep, Result, Stretch | Uint8Array | undefined>;

/** The host should write the scratch rows out between steps. */
export function* buildSnapshot(hasher: Hasher, plan: BuildPlan, scratch: BuildScratch): Building<BuildResult> {
  const build = new Build(hasher, plan, scratch);
  return (
    (yield* build.survey()) ??
    (yield* build.loadPrevious()) ??
    (yield* build.followChains()) ??
    (yield* build.copyNewest()) ??
    (yield* build.finish())
  );
}

/** Returns a result only if the build cannot go on. */
type Phase = Building<BuildResult | undefined>;

const corrupt = (number: RecordNumber): BuildResult => ({ kind: "corruptRecord", number });

const batchOf = (record: StateReplicaDurable | undefined): Batch | undefined =>
  record?.kind === "accepted" || record?.kind === "fetched" ? record.batch : undefined;

class Build {
  readonly #hasher: Hasher;
  readonly #plan: BuildPlan;
  readonly #versions: VerifiedVersions;
  readonly #pending: PendingBatches;
  readonly #file: PartWriter;
  #heads = new Map<ObjectClusterNumber, Digest>();
  #previous: SnapshotManifest | undefined;
  #stretches: Stretch[] = [];

  constructor(hasher: Hasher, plan: BuildPlan, scratch: BuildScratch) {
    this.#hasher = hasher;
    this.#plan = plan;
    this.#versions = new VerifiedVersions(hasher, scratch);
    this.#pending = new PendingBatches(hasher);
    this.#file = new PartWriter(hasher);
  }

  *#numbers(): Generator<RecordNumber> {
    const { abandoned, through } = this.#plan;
    for (let number = skipRanges(abandoned, 0); number < through; number = skipRanges(abandoned, number + 1))
      yield number;
  }

  *#record(number: RecordNumber): Building<StateReplicaDurable | undefined> {
    let stretch = this.#stretches.find(({ first, next }) => number >= first && number < next);
    if (!stretch) {
      stretch = (yield { kind: "records", from: number }) as Stretch;
      this.#stretches = [stretch, ...this.#stretches].slice(0, STRETCHES_KEPT);
    }
    return stretch.recordAt(number);
  }

  *survey(): Phase {
    for (const number of this.#numbers()) {
      const record = yield* this.#record(number);
      if (!record) return corrupt(number);
      for (const { writes } of batchOf(record) ?? []) for (const { object } of writes) this.#versions.expect(object);
    }
    return undefined;
  }

  *loadPrevious(): Phase {
    if (!this.#plan.snapshot) return undefined;
    this.#previous = yield* this.#readPrevious(this.#plan.snapshot, (versions) => this.#versions.begin(versions));
    this.#heads = new Map(this.#previous?.heads);
    return this.#previous ? undefined : { kind: "corruptSnapshot" };
  }

  /** Undefined if it is corrupt. */
  *#readPrevious(name: SnapshotName, take: (part: EncodedVersion[]) => void): Building<SnapshotManifest | undefined> {
    const reading = readSnapshot(this.#hasher, name, (part) => take(splitPart(part)));
    let next = reading.next(undefined);
    while (!next.done) {
      next = reading.next((yield { kind: "read", ...next.value }) as Uint8Array | undefined);
      yield* this.#write();
    }
    return next.value;
  }

  *#write(bytesMin = RUN_BYTES): Building<void> {
    const unwritten = this.#file.takeUnwritten(bytesMin);
    if (unwritten) yield { kind: "write", ...unwritten };
  }

  *followChains(): Phase {
    for (const number of this.#numbers()) {
      const record = yield* this.#record(number);
      if (!record) return corrupt(number);
      const batch = batchOf(record);
      if (batch) this.#pending.add(batch, number);
      for (const decision of record.kind === "applied" ? record.slot.decisions : []) {
        if (decision.kind !== "verified" || decision.readOnly) continue;
        if (!(yield* this.#verify(decision.change.digest))) return corrupt(number);
        for (const cluster of decision.clusters) this.#heads.set(cluster, decision.change.digest);
      }
    }
    return undefined;
  }

  /** False if the batch is missing, or does not continue its objects' chains. */
  *#verify(digest: Digest): Building<boolean> {
    const pending = this.#pending;
    const record = pending.recordOf(digest);
    if (record === undefined) return false;
    const evicted = pending.writesOf(digest) ? undefined : batchOf(yield* this.#record(record));
    if (evicted) pending.add(evicted, record);
    const writes = pending.writesOf(digest);
    pending.remove(digest);
    return writes !== undefined && this.#versions.extend(digest, record, writes);
  }

  *copyNewest(): Phase {
    const newest = this.#versions.newest();
    const { snapshot } = this.#plan;
    let position = 0;
    const copy = (versions: readonly EncodedVersion[]): void => {
      for (const version of versions) {
        const fingerprint = this.#previous?.fingerprints[position++];
        if (newest.next().value) this.#file.add(version, fingerprint);
      }
    };
    if (snapshot && !(yield* this.#readPrevious(snapshot, copy))) return { kind: "corruptSnapshot" };
    for (const { record, checksums } of this.#versions.batches()) {
      const isKept = checksums.map(() => newest.next().value);
      if (!isKept.includes(true)) continue;
      const batch = batchOf(yield* this.#record(record));
      const versions = batch && versionsOf(batch, checksums);
      if (versions?.length !== checksums.length) return corrupt(record);
      for (const version of versions.filter((_, index) => isKept[index])) this.#file.add(encodeVersion(version));
      yield* this.#write();
    }
    return undefined;
  }

  *finish(): Building<BuildResult> {
    this.#file.endPart();
    yield* this.#write(1);
    const { parts, fingerprints, end } = this.#file;
    const { slot } = this.#plan;
    const heads = [...this.#heads].sort(([one], [other]) => one - other);
    const bytes = encodeManifest(slot, { heads, parts, fingerprints });
    yield { kind: "write", offset: end, bytes };
    const digest = this.#hasher.sha256(bytes);
    return { kind: "built", snapshot: { slot, digest, bytes: end + bytes.length, manifestBytes: bytes.length } };
  }
}

function versionsOf(batch: Batch, checksums: readonly Digest[]): SnapshotVersion[] {
  const versions: SnapshotVersion[] = [];
  for (const { ticket, writes } of batch) {
    const { requestId, executionServer } = ticket.body;
    for (const { object, number, epoch, parent, bytes } of writes) {
      const c2 = checksums[versions.length] as Digest;
      versions.push({ object, number, epoch, parent, bytes, requestId, executionServer, c2 });
    }
  }
  return versions;
}
