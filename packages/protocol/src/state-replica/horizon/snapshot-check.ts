/**
 * Makes the local snapshot file match the digest that the masters named. It reads the manifest and then the parts, and
 * fetches whatever is missing or corrupt from the other replicas, one at a time. The same procedure checks a snapshot that
 * this replica wrote, repairs one, and copies one to a replica that has none.
 */
import { fileOfSnapshot, type ServerName, type SnapshotBytesMessage, type SnapshotName } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { type Replica, type Step, suppliersOf } from "../context.ts";
import {
  type ByteRange,
  intactParts,
  manifestRangeOf,
  openManifest,
  RUN_BYTES,
  rangeOf,
  runFrom,
  type SnapshotManifest,
  type SnapshotPart,
} from "../storage/snapshot-format.ts";

/** The timeout doubles after each round in which no peer delivered. */
const TIMEOUT_MS = { first: 200, max: 8_000 } as const;

export interface CheckListener {
  /** Called once for each part, in order. */
  readonly part: (step: Step, bytes: Uint8Array) => void;
  /** `manifest` is undefined if the disk refused a write. */
  readonly ended: (step: Step, manifest: SnapshotManifest | undefined) => void;
}

interface Fetch extends ByteRange {
  readonly use: (step: Step, bytes: Uint8Array) => void;
  /** Undefined until the rate limit allows the request. */
  peer: ServerName | undefined;
  dueAt: number;
}

export class SnapshotCheck {
  readonly snapshot: SnapshotName;
  readonly #replica: Replica;
  readonly #listener: CheckListener;
  #isCancelled = false;
  /** The file lacked its manifest and its first part, so looking for the others would only read holes. */
  #isEmpty = false;
  #fetch: Fetch | undefined;
  #peerIndex = 0;
  #failures = 0;

  constructor(replica: Replica, snapshot: SnapshotName, listener: CheckListener) {
    this.#replica = replica;
    this.snapshot = snapshot;
    this.#listener = listener;
  }

  get wakeAt(): number {
    return this.#fetch?.dueAt ?? Number.POSITIVE_INFINITY;
  }

  begin(step: Step): void {
    this.#read(step, manifestRangeOf(this.snapshot), (later, bytes) => {
      const manifest = openManifest(this.#replica.hasher, this.snapshot, bytes);
      this.#isEmpty = !manifest;
      if (manifest) this.#checkParts(later, manifest, 0);
      else this.#fetchManifest(later, new Uint8Array(this.snapshot.manifestBytes), 0);
    });
  }

  cancel(): void {
    this.#isCancelled = true;
  }

  #fetchManifest(step: Step, whole: Uint8Array, filled: number): void {
    const { offset } = manifestRangeOf(this.snapshot);
    const length = Math.min(RUN_BYTES, whole.length - filled);
    this.#ask(step, { offset: offset + filled, length }, (later, bytes) => {
      whole.set(bytes, filled);
      const isComplete = filled + length === whole.length;
      const manifest = isComplete ? openManifest(this.#replica.hasher, this.snapshot, whole) : undefined;
      if (isComplete && !manifest) this.#nextPeer();
      if (manifest) this.#write(later, offset, whole, (next) => this.#checkParts(next, manifest, 0));
      else this.#fetchManifest(later, whole, isComplete ? 0 : filled + length);
    });
  }

  #checkParts(step: Step, manifest: SnapshotManifest, first: number): void {
    const run = runFrom(manifest.parts, first);
    if (run.length === 0) {
      this.#listener.ended(step, manifest);
      return;
    }
    if (this.#isEmpty && first > 0) {
      this.#fetchParts(step, manifest, first);
      return;
    }
    this.#read(step, rangeOf(run), (later, bytes) => {
      const intact = this.#takeIntact(later, run, bytes);
      this.#isEmpty &&= intact === 0;
      if (intact === run.length) this.#checkParts(later, manifest, first + intact);
      else this.#fetchParts(later, manifest, first + intact);
    });
  }

  #fetchParts(step: Step, manifest: SnapshotManifest, first: number): void {
    const run = runFrom(manifest.parts, first);
    this.#ask(step, rangeOf(run), (later, bytes) => {
      const intact = this.#takeIntact(later, run, bytes);
      if (intact < run.length) this.#nextPeer();
      else this.#failures = 0;
      if (intact === 0) {
        this.#fetchParts(later, manifest, first);
        return;
      }
      const { offset, length } = rangeOf(run.slice(0, intact));
      this.#write(later, offset, bytes.subarray(0, length), (next) => this.#checkParts(next, manifest, first + intact));
    });
  }

  /** Passes on the parts before the first corrupt one, and returns their number. */
  #takeIntact(step: Step, run: readonly SnapshotPart[], bytes: Uint8Array | undefined): number {
    const intact = intactParts(this.#replica.hasher, run, bytes);
    for (const part of intact) this.#listener.part(step, part);
    return intact.length;
  }

  #read(step: Step, range: ByteRange, use: (step: Step, bytes: Uint8Array | undefined) => void): void {
    this.#replica.files.read(step, fileOfSnapshot(this.snapshot), range, (later, bytes) => {
      if (!this.#isCancelled) use(later, bytes);
    });
  }

  #write(step: Step, offset: number, bytes: Uint8Array, then: (step: Step) => void): void {
    this.#replica.files.write(step, fileOfSnapshot(this.snapshot), offset, bytes, (later, written) => {
      if (this.#isCancelled) return;
      if (written) then(later);
      else this.#listener.ended(later, undefined);
    });
  }

  #ask(step: Step, { offset, length }: ByteRange, use: Fetch["use"]): void {
    this.#fetch = { offset, length, use, peer: undefined, dueAt: Math.max(step.now, this.#replica.transfer.mayAskAt) };
    this.run(step);
  }

  #nextPeer(): void {
    this.#peerIndex++;
    this.#failures++;
  }

  run(step: Step): void {
    const fetch = this.#fetch;
    if (!fetch || step.now < fetch.dueAt) return;
    if (fetch.peer !== undefined) this.#nextPeer();
    const peers = suppliersOf(this.#replica);
    const count = Math.max(1, peers.length);
    fetch.peer = peers[this.#peerIndex % count];
    fetch.dueAt = step.now + Math.min(TIMEOUT_MS.max, TIMEOUT_MS.first * 2 ** Math.floor(this.#failures / count));
    const { offset, length, peer } = fetch;
    const message = { kind: "fetchSnapshotBytes", slot: fileOfSnapshot(this.snapshot), offset, length } as const;
    if (peer !== undefined) put(step, send("state-replica", peer, message));
  }

  received(step: Step, from: ServerName, { slot, offset, bytes }: SnapshotBytesMessage): void {
    const fetch = this.#fetch;
    if (fetch?.peer !== from || slot !== fileOfSnapshot(this.snapshot)) return;
    if (offset !== fetch.offset || bytes.length !== fetch.length) return;
    this.#fetch = undefined;
    this.#replica.transfer.received(bytes.length, 0, step.now);
    // The message's bytes may be a view of the link's buffer.
    fetch.use(step, new Uint8Array(bytes));
  }
}
