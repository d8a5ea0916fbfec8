/**
 * Tracks which batches are final, for condition (c) of the release rule: a reply may be sent only when all ancestors of
 * its batch have been released or verified (docs/internals/protocol.md §3.4). Forgetting an ancestor only delays the reply,
 * because the masters' decision on a batch also covers its ancestors.
 */
import { type Digest, LIMITS, type ObjectClusterNumber, ZERO_DIGEST } from "@redoubt/shared";

/** Pending chains are short: no member keeps more pending changes than this. */
const RECENT_MAX = LIMITS.unlabelledChangesMax;

export class Ancestors<Waiter> {
  /** Two generations: when the newer is full the older is forgotten. */
  #recent = new Set<Digest>();
  #older = new Set<Digest>();
  /** The last verified batch of each chain. The next batch there follows it, however old it is. */
  readonly #heads = new Map<ObjectClusterNumber, Digest>();
  /** Built on demand. Heads that are newer than it are among the recent batches. */
  #headDigests: Set<Digest> | undefined;
  readonly #waiting = new Map<Digest, Set<Waiter>>();

  has(digest: Digest): boolean {
    if (this.#recent.has(digest) || this.#older.has(digest)) return true;
    this.#headDigests ??= new Set(this.#heads.values());
    return this.#headDigests.has(digest);
  }

  /** Records the masters' newest verified batch in these clusters' chains. Call after {@link settle}. */
  verified(digest: Digest, clusters: readonly ObjectClusterNumber[]): void {
    for (const cluster of clusters) this.#heads.set(cluster, digest);
  }

  headOf(cluster: ObjectClusterNumber): Digest {
    return this.#heads.get(cluster) ?? ZERO_DIGEST;
  }

  /** Marks a batch as released or verified, and returns its waiters. Nothing follows a read batch. */
  settle(digest: Digest): readonly Waiter[] {
    if (this.#recent.has(digest) || this.#older.has(digest)) return [];
    this.#recent.add(digest);
    if (this.#recent.size >= RECENT_MAX) {
      this.#older = this.#recent;
      this.#recent = new Set();
      this.#headDigests = undefined;
    }
    const waiters = this.#waiting.get(digest);
    this.#waiting.delete(digest);
    return waiters ? [...waiters] : [];
  }

  /** The heads, saved with the stream position. After a restart nothing else shows that they are final. */
  export(): (readonly [ObjectClusterNumber, Digest])[] {
    return [...this.#heads];
  }

  restore(heads: readonly (readonly [ObjectClusterNumber, Digest])[]): void {
    for (const [cluster, digest] of heads) this.#heads.set(cluster, digest);
    this.#headDigests = undefined;
  }

  waitFor(digest: Digest, waiter: Waiter): void {
    const waiters = this.#waiting.get(digest);
    if (waiters) waiters.add(waiter);
    else this.#waiting.set(digest, new Set([waiter]));
  }

  forget(digest: Digest, waiter: Waiter): void {
    const waiters = this.#waiting.get(digest);
    if (waiters?.delete(waiter) && waiters.size === 0) this.#waiting.delete(digest);
  }
}
