/**
 * What planning and carrying out an erasure share. Both read the journal outside the core, like a scrub, and do no I/O:
 * their host performs each step and passes the answer back.
 */
import {
  type Batch,
  type Digest,
  erasureMarker,
  fileOfSnapshot,
  type RequestId,
  type SnapshotName,
  type VerifiedDecision,
} from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { computeC1, summarize } from "../../digests.ts";
import { PartWriter } from "../horizon/part-writer.ts";
import type { Stretch } from "../scrub/sweep-reader.ts";
import {
  type ByteRange,
  decodeVersion,
  type EncodedVersion,
  encodeManifest,
  encodeVersion,
  RUN_BYTES,
  readSnapshot,
  type SnapshotManifest,
  splitPart,
} from "../storage/snapshot-format.ts";
import type { StateReplicaDurable } from "../types.ts";

/** Batches are verified soon after they are journalled, so few are read twice. */
const BATCHES_KEPT = 64;
const STRETCHES_KEPT = 2;

export type ErasureStep =
  /** Answered with a {@link Stretch} that contains the record. */
  | { readonly kind: "records"; readonly from: RecordNumber }
  /** Answered with these bytes of a snapshot file, or undefined. */
  | ({ readonly kind: "read"; readonly file: number } & ByteRange)
  | { readonly kind: "write"; readonly file: number; readonly offset: number; readonly bytes: Uint8Array }
  /** Replace these records of one stretch, atomically and durably. Null wipes one that is corrupt. */
  | { readonly kind: "replace"; readonly records: ReadonlyMap<RecordNumber, StateReplicaDurable | null> };

export type Passing<Result> = Generator<ErasureStep, Result, Stretch | Uint8Array | undefined>;

export type PassFailure =
  | { readonly kind: "corruptRecord"; readonly number: RecordNumber }
  | { readonly kind: "corruptSnapshot" }
  | { readonly kind: "failed"; readonly reason: string };

/** Ends a pass. */
export class PassError extends Error {
  readonly failure: PassFailure;

  constructor(failure: PassFailure) {
    super(failure.kind);
    this.failure = failure;
  }
}

export class JournalPass {
  readonly #hasher: Hasher;
  /** The records of the batches that no decision has verified so far, by their first request. */
  readonly #unverified = new Map<RequestId, RecordNumber[]>();
  readonly #batches = new Map<RecordNumber, Batch>();
  #stretches: Stretch[] = [];

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  *stretchOf(number: RecordNumber): Passing<Stretch> {
    const known = this.#stretches.find(({ first, next }) => number >= first && number < next);
    if (known) return known;
    const stretch = (yield { kind: "records", from: number }) as Stretch;
    this.#stretches = [stretch, ...this.#stretches].slice(0, STRETCHES_KEPT);
    return stretch;
  }

  *record(number: RecordNumber): Passing<StateReplicaDurable> {
    const record = (yield* this.stretchOf(number)).recordAt(number);
    if (!record) throw new PassError({ kind: "corruptRecord", number });
    return record;
  }

  *batch(number: RecordNumber): Passing<Batch> {
    return this.#batches.get(number) ?? ((yield* this.record(number)) as { readonly batch: Batch }).batch;
  }

  /** Call with each record, in order. */
  note(number: RecordNumber, record: StateReplicaDurable): void {
    if (!("batch" in record)) return;
    const { requestId } = record.batch[0].ticket.body;
    this.#unverified.set(requestId, [...(this.#unverified.get(requestId) ?? []), number]);
    this.#batches.set(number, record.batch);
    if (this.#batches.size > BATCHES_KEPT) this.#batches.delete(this.#batches.keys().next().value as RecordNumber);
  }

  /** The records that hold the batch. Only rivals with the same first request have to be hashed. */
  *verify({ change }: VerifiedDecision, decidedIn: RecordNumber): Passing<RecordNumber[]> {
    const candidates = this.#unverified.get(change.requestId) ?? [];
    const rivals: RecordNumber[] = [];
    for (const number of candidates.length > 1 ? candidates : [])
      if (summarize(this.#hasher, yield* this.batch(number)).digest !== change.digest) rivals.push(number);
    if (rivals.length === candidates.length) throw new PassError({ kind: "corruptRecord", number: decidedIn });
    if (rivals.length > 0) this.#unverified.set(change.requestId, rivals);
    else this.#unverified.delete(change.requestId);
    return candidates.filter((number) => !rivals.includes(number));
  }

  /** Aborted or pending. */
  get unverified(): RecordNumber[] {
    return [...this.#unverified.values()].flat();
  }
}

export const verifiedIn = (record: StateReplicaDurable): VerifiedDecision[] =>
  record.kind === "applied"
    ? record.slot.decisions.flatMap((each) => (each.kind === "verified" && !each.readOnly ? [each] : []))
    : [];

/** `between` runs after each run of parts. */
export function* eachInSnapshot(
  hasher: Hasher,
  name: SnapshotName,
  take: (version: EncodedVersion) => void,
  between?: () => Passing<void>,
): Passing<SnapshotManifest> {
  const reading = readSnapshot(hasher, name, (part) => splitPart(part).forEach(take));
  let next = reading.next(undefined);
  while (!next.done) {
    next = reading.next((yield { kind: "read", file: fileOfSnapshot(name), ...next.value }) as Uint8Array | undefined);
    if (between) yield* between();
  }
  if (!next.value) throw new PassError({ kind: "corruptSnapshot" });
  return next.value;
}

/** The snapshot without the values of these objects, each with the time of its erasure. A dry run writes nothing. */
export function* eraseInSnapshot(
  hasher: Hasher,
  name: SnapshotName,
  { objects, erasure, isDryRun }: { objects: ReadonlyMap<string, number>; erasure: number; isDryRun: boolean },
): Passing<SnapshotName> {
  const { slot } = name;
  const file = fileOfSnapshot({ slot, erasure });
  const writer = new PartWriter(hasher);
  function* write(bytesMin = RUN_BYTES): Passing<void> {
    const unwritten = writer.takeUnwritten(bytesMin);
    if (unwritten && !isDryRun) yield { kind: "write", file, ...unwritten };
  }
  const erased = (encoded: EncodedVersion, at: number): EncodedVersion => {
    const version = decodeVersion(encoded);
    const digest: Digest = computeC1(hasher, version, version.requestId);
    return encodeVersion({ ...version, bytes: erasureMarker({ at, digest }) });
  };
  const copy = (version: EncodedVersion): void => {
    const at = objects.get(version.object);
    writer.add(at === undefined ? version : erased(version, at));
  };
  const { heads } = yield* eachInSnapshot(hasher, name, copy, write);
  writer.endPart();
  yield* write(1);
  const { parts, fingerprints, end } = writer;
  const bytes = encodeManifest(slot, { heads, parts, fingerprints });
  if (!isDryRun) yield { kind: "write", file, offset: end, bytes };
  return { slot, digest: hasher.sha256(bytes), bytes: end + bytes.length, manifestBytes: bytes.length, erasure };
}
