/**
 * Caches the versions, the chain tip and the last serial of the domain that this server holds. The server is the domain's
 * only writer for the whole epoch, so an entry stays valid until its own next change. A newer epoch clears the cache.
 * Losing it loses no data.
 */
import type { Digest, Epoch, StoredVersion } from "@redoubt/shared";

/** Characters kept; beyond that, the older half of the objects is evicted. */
const CHARACTERS_MAX = 128 * 1024 * 1024;
/** Overhead per object: name, checksums and map entry. An object known to be absent counts too. */
const ENTRY_CHARACTERS = 256;

const weightOf = (version: StoredVersion | null | undefined): number =>
  version === undefined ? 0 : ENTRY_CHARACTERS + (version?.bytes.length ?? 0);

export class DomainCache {
  epoch: Epoch = 0;
  /** Last journalled batch; undefined until fetched. */
  tip: Digest | undefined;
  /** Serial of the last batch sent in this epoch. */
  lastSerial = 0;
  /** Newest version of each object known; null: it does not exist. */
  readonly #objects = new Map<string, StoredVersion | null>();
  #characters = 0;

  enter(epoch: Epoch): void {
    this.epoch = epoch;
    this.lastSerial = 0;
    this.doubt();
  }

  /** Undefined if it has not been fetched. */
  get(object: string): StoredVersion | null | undefined {
    return this.#objects.get(object);
  }

  put(object: string, version: StoredVersion | null): void {
    this.#characters += weightOf(version) - weightOf(this.#objects.get(object));
    this.#objects.set(object, version);
  }

  /** Forgets objects and tip after members refused a batch. The serial is kept, because it was consumed. */
  doubt(): void {
    this.#objects.clear();
    this.#characters = 0;
    this.tip = undefined;
  }

  /** Keeps within the limit by evicting the objects that were fetched longest ago, except `unacknowledged` ones. */
  shrink(unacknowledged: () => ReadonlySet<string>): void {
    if (this.#characters <= CHARACTERS_MAX) return;
    const kept = unacknowledged();
    let left = Math.ceil(this.#objects.size / 2);
    for (const [object, version] of this.#objects) {
      if (left-- === 0) break;
      if (kept.has(object)) continue;
      this.#characters -= weightOf(version);
      this.#objects.delete(object);
    }
  }
}
