/** The batches that the snapshot builder has read and no decision has verified yet. Aborted ones are evicted in the end. */
import type { Batch, Digest, VersionReference } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { summarize } from "../../digests.ts";

/** Twice the changes that a member keeps pending, so that only aborted batches are evicted. */
const BATCHES_MAX = 65_536;
/** Beyond this, the oldest batches are known only by their record. */
const WRITES_MAX = 32_768;

export class PendingBatches {
  readonly #hasher: Hasher;
  readonly #records = new Map<Digest, RecordNumber>();
  readonly #writes = new Map<Digest, readonly VersionReference[]>();
  #writeCount = 0;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  recordOf(digest: Digest): RecordNumber | undefined {
    return this.#records.get(digest);
  }

  /** Always known for the batch that was added last. */
  writesOf(digest: Digest): readonly VersionReference[] | undefined {
    return this.#writes.get(digest);
  }

  add(batch: Batch, record: RecordNumber): void {
    const { digest, manifest } = summarize(this.#hasher, batch);
    this.remove(digest);
    if (this.#records.size >= BATCHES_MAX) this.remove(this.#records.keys().next().value as Digest);
    while (this.#writeCount > WRITES_MAX) this.#dropWrites(this.#writes.keys().next().value as Digest);
    const writes = manifest.flatMap((entry) => entry.writes);
    this.#records.set(digest, record);
    this.#writes.set(digest, writes);
    this.#writeCount += writes.length;
  }

  remove(digest: Digest): void {
    this.#records.delete(digest);
    this.#dropWrites(digest);
  }

  #dropWrites(digest: Digest): void {
    this.#writeCount -= this.#writes.get(digest)?.length ?? 0;
    this.#writes.delete(digest);
  }
}
