/**
 * Writes the snapshot as of a mark, from the previous snapshot and the journal. Like a scrub it runs outside the core and
 * recomputes every checksum from the disk. A first pass finds each object's newest version, and a second copies the values,
 * so no more than a part of them is in memory. It does no I/O: its host performs each step and passes the answer back.
 */
import type { Batch, Digest, ObjectClusterNumber, Slot, SnapshotName } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { digestText } from "../../digests.ts";
import type { HistorySources } from "../scrub/sources.ts";
import { type ObjectChain, Sweep } from "../scrub/sweep.ts";
import type { Stretch } from "../scrub/sweep-reader.ts";
import { skipRanges } from "../storage/snapshot.ts";
import {
  type ByteRange,
  encodeManifest,
  encodePart,
  fingerprintOfId,
  openPart,
  readSnapshot,
  type SnapshotManifest,
  type SnapshotPart,
  type SnapshotVersion,
} from "../storage/snapshot-format.ts";
import type { StateReplicaDurable } from "../types.ts";

/** A part ends with the version that reaches this size. Part of the format: all replicas must cut alike. */
const PART_CHARACTERS = 32 * 1024;
const VERSION_CHARACTERS = 160;
/** Batches of different domains are verified out of journal order, so the second pass may step back. */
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
type Value = Omit<SnapshotVersion, "c2">;

export function* buildSnapshot(hasher: Hasher, plan: BuildPlan): Building<BuildResult> {
  const sweep = new Sweep({ hasher, isInShare: () => true, mustHold: () => true });
  const previous = yield* loadPrevious(hasher, plan, sweep);
  if (!previous) return { kind: "corruptSnapshot" };
  const heads = new Map<ObjectClusterNumber, Digest>(previous.heads);
  const source = new ValueSource(hasher, previous);
  const { abandoned, through, slot } = plan;
  for (let number = skipRanges(abandoned, 0); number < through; number = skipRanges(abandoned, number + 1)) {
    const record = yield* source.record(number);
    if (!record || sweep.take(record, number).kind === "lacks" || sweep.isBroken) return corrupt(number);
    for (const decision of record.kind === "applied" ? record.slot.decisions : [])
      if (decision.kind === "verified" && !decision.readOnly)
        for (const cluster of decision.clusters) heads.set(cluster, decision.change.digest);
  }
  const file = new PartWriter(hasher);
  for (const [object, chain] of [...sweep.chains].sort(([, one], [, other]) => one.order - other.order)) {
    const value = yield* source.value(object, chain);
    if (!value) return corrupt(chain.record);
    yield* file.add({ ...value, c2: chain.c2 });
  }
  yield* file.flush();
  const bytes = encodeManifest(slot, { heads: [...heads].sort(([one], [other]) => one - other), parts: file.parts });
  yield { kind: "write", offset: file.end, bytes };
  const snapshot = { slot, digest: hasher.sha256(bytes), bytes: file.end + bytes.length, manifestBytes: bytes.length };
  return { kind: "built", snapshot };
}

const corrupt = (number: RecordNumber): BuildResult =>
  number < 0 ? { kind: "corruptSnapshot" } : { kind: "corruptRecord", number };

function* loadPrevious(hasher: Hasher, { snapshot }: BuildPlan, sweep: Sweep): Building<SnapshotManifest | undefined> {
  if (!snapshot) return { heads: [], parts: [] };
  const reading = readSnapshot(hasher, snapshot, (versions, part) => sweep.begin(versions, part));
  let next = reading.next(undefined);
  while (!next.done) next = reading.next((yield { kind: "read", ...next.value }) as Uint8Array | undefined);
  return next.value;
}

/** Finds values by record number, with the last record or part cached. */
class ValueSource {
  readonly #hasher: Hasher;
  readonly #previous: SnapshotManifest;
  #stretches: Stretch[] = [];
  #number: RecordNumber | undefined;
  #values = new Map<string, Value>();

  constructor(hasher: Hasher, previous: SnapshotManifest) {
    this.#hasher = hasher;
    this.#previous = previous;
  }

  *record(number: RecordNumber): Building<StateReplicaDurable | undefined> {
    let stretch = this.#stretches.find(({ first, next }) => number >= first && number < next);
    if (!stretch) {
      stretch = (yield { kind: "records", from: number }) as Stretch;
      this.#stretches = [stretch, ...this.#stretches].slice(0, STRETCHES_KEPT);
    }
    return stretch.recordAt(number);
  }

  *value(object: string, { record, number }: ObjectChain): Building<Value | undefined> {
    if (record !== this.#number) {
      this.#number = record;
      // A later version in the same batch replaces an earlier one.
      this.#values = new Map((yield* this.#load(record)).map((value) => [value.object, value]));
    }
    const value = this.#values.get(object);
    return value?.number === number ? value : undefined;
  }

  *#load(number: RecordNumber): Building<readonly Value[]> {
    const part = number < 0 ? this.#previous.parts[-1 - number] : undefined;
    if (part) {
      const bytes = (yield { kind: "read", offset: part.offset, length: part.length }) as Uint8Array | undefined;
      return openPart(this.#hasher, part, bytes) ?? [];
    }
    const record = yield* this.record(number);
    return record && "batch" in record ? valuesOf(record.batch) : [];
  }
}

const valuesOf = (batch: Batch): Value[] =>
  batch.flatMap(({ ticket: { body }, writes }) =>
    writes.map((write) => ({ ...write, requestId: body.requestId, executionServer: body.executionServer })),
  );

class PartWriter {
  readonly parts: SnapshotPart[] = [];
  end = 0;
  readonly #hasher: Hasher;
  #versions: SnapshotVersion[] = [];
  #characters = 0;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  *add(version: SnapshotVersion): Building<void> {
    this.#versions.push(version);
    this.#characters += VERSION_CHARACTERS + version.object.length + version.bytes.length;
    if (this.#characters >= PART_CHARACTERS) yield* this.flush();
  }

  *flush(): Building<void> {
    if (this.#versions.length === 0) return;
    const hasher = this.#hasher;
    const bytes = encodePart(this.#versions);
    const fingerprints = this.#versions.map(({ object }) => fingerprintOfId(digestText(hasher, "object", object)));
    this.parts.push({ offset: this.end, length: bytes.length, digest: hasher.sha256(bytes), fingerprints });
    yield { kind: "write", offset: this.end, bytes };
    this.end += bytes.length;
    this.#versions = [];
    this.#characters = 0;
  }
}
