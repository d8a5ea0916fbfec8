/**
 * Recently confirmed read batches. They are not journalled, so a restarted replica confirms no reads in the epochs that it
 * had before (see `ClusterState.readBarrier`).
 */
import type { Digest, RequestId } from "@redoubt/shared";
import { type ChangeEntry, requestIdOf, type StoredBatch } from "./stored-batch.ts";

/** They are kept only to answer the regulator's retries, so a read that is forgotten is merely executed again. */
const BYTES_MAX = 16 * 1024 * 1024;

export class ReadConfirmations {
  /** In the order of confirmation. */
  readonly #byDigest = new Map<Digest, StoredBatch>();
  readonly #byRequest = new Map<RequestId, ChangeEntry>();
  #bytes = 0;

  add(batch: StoredBatch): void {
    this.#byDigest.set(batch.digest, batch);
    this.#bytes += batch.bytes;
    for (const entry of batch.entries) this.#byRequest.set(requestIdOf(entry), entry);
    for (const oldest of this.#byDigest.values()) {
      if (this.#bytes <= BYTES_MAX || oldest === batch) return;
      this.#byDigest.delete(oldest.digest);
      this.#bytes -= oldest.bytes;
      for (const entry of oldest.entries)
        if (this.byRequest(requestIdOf(entry)) === entry) this.forget(requestIdOf(entry));
    }
  }

  forget(requestId: RequestId): void {
    this.#byRequest.delete(requestId);
  }

  byRequest(requestId: RequestId): ChangeEntry | undefined {
    return this.#byRequest.get(requestId);
  }

  /** Oldest first. */
  all(): IterableIterator<StoredBatch> {
    return this.#byDigest.values();
  }

  get(digest: Digest): StoredBatch | undefined {
    return this.#byDigest.get(digest);
  }
}
