/**
 * Keeps the two ends of a batch apart (I3). Once one of its replies is released, the regulator never asks the masters to
 * abort it. Once it has asked, only the masters' decision releases a reply. The verdicts alone do not guarantee this,
 * because a faulty member can change its verdict between two entries.
 */
import { type Digest, LIMITS, type RequestId } from "@redoubt/shared";
import { Queue } from "../../queue.ts";
import { RecentKeys } from "../../recent.ts";

/** No member keeps more pending batches than this. */
const BATCHES_MAX = LIMITS.unlabelledChangesMax;

export class BatchFates {
  readonly #released = new RecentKeys<Digest>(BATCHES_MAX);
  readonly #maybeReleased = new RecentKeys<Digest>(BATCHES_MAX);
  readonly #invalidated = new RecentKeys<Digest>(BATCHES_MAX);
  readonly #heldBack = new RecentKeys<Digest>(BATCHES_MAX);
  readonly #batchOf = new Map<RequestId, Digest>();
  readonly #requests = new Queue<RequestId>();

  released(digest: Digest, requestId: RequestId): void {
    this.#released.add(digest);
    if (!this.#batchOf.has(requestId)) this.#requests.push(requestId);
    this.#batchOf.set(requestId, digest);
    if (this.#batchOf.size > BATCHES_MAX) this.#batchOf.delete(this.#requests.shift() as RequestId);
  }

  /** The recently released batch that holds this request. */
  batchOf(requestId: RequestId): Digest | undefined {
    return this.#batchOf.get(requestId);
  }

  /** One of its requests has been answered, but possibly from elsewhere. */
  maybeReleased(digest: Digest): void {
    this.#maybeReleased.add(digest);
  }

  isReleased(digest: Digest): boolean {
    return this.#released.has(digest) || this.#maybeReleased.has(digest);
  }

  /** Every entry of such a batch has had enough passes. */
  isSurelyReleased(digest: Digest): boolean {
    return this.#released.has(digest);
  }

  /** Returns false, and records nothing, if a reply of the batch has been released. */
  invalidate(digest: Digest): boolean {
    if (!this.holdBack(digest)) return false;
    this.#invalidated.add(digest);
    return true;
  }

  /** Like {@link invalidate}, for an abort that the masters may refuse. The batch does not count as failed. */
  holdBack(digest: Digest): boolean {
    if (this.isReleased(digest)) return false;
    this.#heldBack.add(digest);
    return true;
  }

  isHeldBack(digest: Digest): boolean {
    return this.#heldBack.has(digest);
  }

  isInvalidated(digest: Digest): boolean {
    return this.#invalidated.has(digest);
  }
}
