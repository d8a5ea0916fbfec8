/** From this size on, a collection may exceed its limit by an eighth, which is then evicted in one batch. */
const LARGE = 1_024;

/**
 * Evicts the oldest entries of a map or set beyond `countMax`, in insertion order. Finding the oldest entry is slow
 * after many deletions, because iteration skips each deleted slot, so large collections evict an eighth at a time.
 */
export function trimOldest<Key>(
  kept: { readonly size: number; keys(): Iterable<Key>; delete(key: Key): boolean },
  countMax: number,
): void {
  if (kept.size <= (countMax < LARGE ? countMax : countMax * 1.125)) return;
  for (const oldest of kept.keys()) {
    kept.delete(oldest);
    if (kept.size <= countMax) return;
  }
}
