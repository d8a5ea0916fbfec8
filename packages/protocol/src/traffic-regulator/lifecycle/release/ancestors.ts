/**
 * Tracks which changes are final, for condition (c) of the release rule: a reply may be sent only when all ancestors of
 * its change have been released or verified (docs/PROTOCOL.md §3.4). Forgetting an ancestor only delays the reply,
 * because the masters' decision on a change also covers its ancestors.
 */
import { type Digest, LIMITS, type ObjectClusterNumber } from "@redoubt/shared";

/** Pending chains are short: no member keeps more pending changes than this. */
const RECENT_MAX = LIMITS.unlabelledChangesMax;

export class Ancestors<Waiter> {
  /** Two generations: when the newer is full the older is forgotten. */
  #recent = new Set<Digest>();
  #older = new Set<Digest>();
  /** The last final change of each object cluster. The next change there follows it, however old it is. */
  readonly #heads = new Map<ObjectClusterNumber, Digest>();
  readonly #waiting = new Map<Digest, Set<Waiter>>();

  has(digest: Digest): boolean {
    return this.#recent.has(digest) || this.#older.has(digest);
  }

  isHead(digest: Digest, clusters: readonly ObjectClusterNumber[]): boolean {
    return clusters.some((cluster) => this.#heads.get(cluster) === digest);
  }

  /** Marks a change as released or verified, and returns its waiters. Nothing follows a read-only change. */
  settle(digest: Digest, clusters: readonly ObjectClusterNumber[]): readonly Waiter[] {
    if (this.has(digest)) return [];
    this.#recent.add(digest);
    if (this.#recent.size >= RECENT_MAX) {
      this.#older = this.#recent;
      this.#recent = new Set();
    }
    for (const cluster of clusters) this.#heads.set(cluster, digest);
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
