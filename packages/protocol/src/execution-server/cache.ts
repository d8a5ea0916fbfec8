/**
 * Caches the versions, the chain tip and the last serial of each object cluster that this server holds. The server is a
 * cluster's only writer for the whole epoch, so an entry stays valid until its own next change. A newer epoch clears
 * the entries. Losing the cache loses no data.
 */
import type {
  Digest,
  Epoch,
  ObjectClusterNumber,
  ServerName,
  StoredVersion,
  TicketBody,
  TicketCluster,
} from "@redoubt/shared";

/** Characters kept; beyond that, the older half of the objects is evicted. */
const CHARACTERS_MAX = 128 * 1024 * 1024;

/** Overhead per object: name, checksums and map entry. An object known to be absent counts too. */
const ENTRY_CHARACTERS = 256;

const weightOf = (version: StoredVersion | null | undefined): number =>
  version === undefined ? 0 : ENTRY_CHARACTERS + (version?.bytes.length ?? 0);

export interface CachedCluster {
  readonly cluster: ObjectClusterNumber;
  readonly epoch: Epoch;
  readonly members: readonly ServerName[];
  /** Last journalled change; undefined until fetched. */
  tip: Digest | undefined;
  /** Serial of the last change sent in this cluster and epoch. */
  lastSerial: number;
  /** Newest version of each object known; null: it does not exist. */
  readonly objects: Map<string, StoredVersion | null>;
}

export class ClusterCache {
  readonly #clusters = new Map<ObjectClusterNumber, CachedCluster>();
  #characters = 0;

  /** Enters the ticket's epochs and returns those that this ends, or "stale" if newer ones have been seen. */
  enter(body: TicketBody): "stale" | readonly Epoch[] {
    if (body.clusters.some(({ cluster, epoch }) => epoch < (this.#clusters.get(cluster)?.epoch ?? 0))) return "stale";
    const ended = new Set<Epoch>();
    for (const entry of body.clusters) {
      const known = this.#clusters.get(entry.cluster);
      if (known?.epoch === entry.epoch) continue;
      if (known) ended.add(known.epoch);
      this.#forget(known);
      this.#open(entry);
    }
    return [...ended];
  }

  #open({ cluster, epoch, members }: TicketCluster): void {
    const cached = { cluster, epoch, members, tip: undefined, lastSerial: 0, objects: new Map() };
    this.#clusters.set(cluster, cached);
  }

  #forget(cached: CachedCluster | undefined): void {
    for (const version of cached?.objects.values() ?? []) this.#characters -= weightOf(version);
    cached?.objects.clear();
  }

  /** The cluster as of this epoch; undefined when another epoch is known. */
  get(cluster: ObjectClusterNumber, epoch: Epoch): CachedCluster | undefined {
    const cached = this.#clusters.get(cluster);
    return cached?.epoch === epoch ? cached : undefined;
  }

  put(cached: CachedCluster, object: string, version: StoredVersion | null): void {
    this.#characters += weightOf(version) - weightOf(cached.objects.get(object));
    cached.objects.delete(object);
    cached.objects.set(object, version);
  }

  /** Invalidates the ticket's clusters after members refused a change. Serials are kept, because they were consumed. */
  doubt(body: TicketBody): void {
    for (const { cluster, epoch } of body.clusters) {
      const cached = this.get(cluster, epoch);
      if (!cached) continue;
      this.#forget(cached);
      cached.tip = undefined;
    }
  }

  /** Keeps within the limit by evicting the objects that were fetched or written longest ago, except `unacknowledged` ones. */
  shrink(unacknowledged: () => ReadonlySet<string>): void {
    if (this.#characters <= CHARACTERS_MAX) return;
    const kept = unacknowledged();
    for (const { objects } of this.#clusters.values()) {
      let left = Math.ceil(objects.size / 2);
      for (const [object, version] of objects) {
        if (left-- === 0) break;
        if (kept.has(object)) continue;
        this.#characters -= weightOf(version);
        objects.delete(object);
      }
    }
  }
}
