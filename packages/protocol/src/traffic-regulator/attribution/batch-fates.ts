/**
 * Keeps the two ends of a batch apart (I3). Once one of its replies is released, the regulator never asks the masters to
 * abort it. Once it has asked, only the masters' decision releases a reply. The verdicts alone do not guarantee this,
 * because a faulty member can change its verdict between two entries.
 */
import { type Digest, LIMITS } from "@redoubt/shared";
import { RecentKeys } from "../../recent.ts";

/** No member keeps more pending batches than this. */
const BATCHES_MAX = LIMITS.unlabelledChangesMax;

export class BatchFates {
  readonly #released = new RecentKeys<Digest>(BATCHES_MAX);
  readonly #invalidated = new RecentKeys<Digest>(BATCHES_MAX);

  released(digest: Digest): void {
    if (!this.#released.has(digest)) this.#released.add(digest);
  }

  isReleased(digest: Digest): boolean {
    return this.#released.has(digest);
  }

  /** Returns false, and records nothing, if a reply of the batch has been released. */
  invalidate(digest: Digest): boolean {
    if (this.#released.has(digest)) return false;
    this.#invalidated.add(digest);
    return true;
  }

  isInvalidated(digest: Digest): boolean {
    return this.#invalidated.has(digest);
  }
}
