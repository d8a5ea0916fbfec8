/**
 * The IDs that requests have introduced as `$new` in this epoch. Nobody knew such an ID before, so this server has written
 * every object that has it in its key. If the cache has never held one of those, such as a like of a new post, it is absent.
 */
import { RecentlyUsed } from "@redoubt/shared";
import { BloomFilter } from "../store/bloom-filter.ts";
import { hashOf, mix } from "../store/name-filter.ts";

const IDS_MAX = 16_384;
/** At two names a word, about one absent object in a hundred looks evicted and is fetched. */
const FILTER_WORDS = 32_768;
const EVICTED_MAX = 2 * FILTER_WORDS;

export class NewIds {
  readonly #ids = new RecentlyUsed<string, true>(IDS_MAX);
  readonly #evicted = new BloomFilter(FILTER_WORDS);
  #evictedCount = 0;

  add(id: string): void {
    this.#ids.add(id, true);
  }

  /** For an object that the cache lacks. */
  provesAbsent(object: string): boolean {
    if (!this.#covers(object)) return false;
    const hash = hashOf(object);
    return !this.#evicted.mayHave(wordOf(hash), mix(hash));
  }

  /** The object exists, and leaves the cache. */
  noteEvicted(object: string): void {
    if (!this.#covers(object)) return;
    const hash = hashOf(object);
    this.#evicted.add(wordOf(hash), mix(hash));
    if (++this.#evictedCount > EVICTED_MAX) this.clear();
  }

  clear(): void {
    this.#ids.trim(0);
    if (this.#evictedCount > 0) this.#evicted.clear(0, FILTER_WORDS);
    this.#evictedCount = 0;
  }

  #covers(object: string): boolean {
    return this.#ids.size > 0 && object.split("/").some((part) => this.#ids.get(part));
  }
}

const wordOf = (hash: number): number => (hash >>> 1) % FILTER_WORDS;
