/**
 * Caches the versions, the chain tip and the last serial of the domain that this server holds. The server is the domain's
 * only writer for the whole epoch, so an entry stays valid until its own next change. A newer epoch clears the cache.
 * Losing it loses no data.
 */
import type { Digest, Epoch, StoredVersion } from "@redoubt/shared";
import { NewIds } from "./new-ids.ts";

const BYTES_DEFAULT = 96 * 1024 * 1024;
/** The heap of a map entry, and of a version without its value: three checksums and two records. */
const [ENTRY_BYTES, VERSION_BYTES] = [96, 416];
/** The share of the limit that one eviction frees. */
const EVICTED_SHARE = 1 / 4;

/** A character counts as one byte. A value with characters beyond Latin-1 takes two for each. */
const weightOf = (object: string, version: StoredVersion | null | undefined): number =>
  version === undefined ? 0 : ENTRY_BYTES + object.length + (version ? VERSION_BYTES + version.bytes.length : 0);

export class DomainCache {
  epoch: Epoch = 0;
  /** Last journalled batch; undefined until fetched. */
  tip: Digest | undefined;
  /** Serial of the last batch sent in this epoch. */
  lastSerial = 0;
  /** Newest version of each object known; null: it does not exist. */
  readonly #objects = new Map<string, StoredVersion | null>();
  readonly newIds = new NewIds();
  readonly #bytesMax: number;
  #bytes = 0;
  /** What the last eviction had to leave. */
  #bytesLeft = 0;

  constructor(bytesMax: number = BYTES_DEFAULT) {
    this.#bytesMax = bytesMax;
  }

  enter(epoch: Epoch): void {
    this.epoch = epoch;
    this.lastSerial = 0;
    this.doubt();
  }

  /** Undefined if it has to be fetched. */
  get(object: string): StoredVersion | null | undefined {
    const version = this.#objects.get(object);
    return version === undefined && this.newIds.provesAbsent(object) ? null : version;
  }

  put(object: string, version: StoredVersion | null): void {
    this.#bytes += weightOf(object, version) - weightOf(object, this.#objects.get(object));
    this.#objects.set(object, version);
  }

  /** Forgets objects and tip after members refused a batch. The serial is kept, because it was consumed. */
  doubt(): void {
    this.#objects.clear();
    this.newIds.clear();
    this.#bytes = 0;
    this.#bytesLeft = 0;
    this.tip = undefined;
  }

  /** Keeps within the limit by evicting the objects that were fetched longest ago, except those `inUse`. */
  shrink(inUse: () => ReadonlySet<string>): void {
    const margin = this.#bytesMax * EVICTED_SHARE;
    if (this.#bytes <= Math.max(this.#bytesMax, this.#bytesLeft + margin)) return;
    const kept = inUse();
    for (const [object, version] of this.#objects) {
      if (this.#bytes <= this.#bytesMax - margin) break;
      if (kept.has(object)) continue;
      this.#bytes -= weightOf(object, version);
      this.#objects.delete(object);
      if (version) this.newIds.noteEvicted(object);
    }
    this.#bytesLeft = this.#bytes;
  }
}
