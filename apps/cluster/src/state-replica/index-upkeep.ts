/** The driver's part in a replica's local indexes: it names the versions that need them, and lists keys for their builds and audits. */
import { setTimeout as pause } from "node:timers/promises";
import type { ListKeysEffect, StateReplica, StateReplicaEffect, StateReplicaInput } from "@redoubt/protocol";
import type { ToStateReplica } from "@redoubt/shared";
import type { DiskStore } from "../adapters/store/disk-store.ts";
import type { Driver } from "../runtime/driver.ts";
import type { ComponentBasis } from "../server-base/component.ts";

/** The core indexes this many objects in one step, which takes some 20 ms. */
const KEYS_MAX = 512;
/** A step blocks the thread that serves requests. While they arrive, it is followed by a rest this many times as long. */
const REST_RATIO = 3;
/** A longer step has mostly waited for the disk or the CPU. */
const REST_MS_MAX = 2_000;
/** There is traffic if a request came within this time. */
const TRAFFIC_MS = 3_000;
const REQUEST_KINDS: ReadonlySet<string> = new Set<ToStateReplica["kind"]>(["fetch", "change", "readRound", "pinRead"]);
const RETRY_MS = 1_000;
const POLL_MS = 10;
/** Turns objects into the bytes in which a start reports its progress. */
const OBJECT_BYTES = 512;

interface IndexUpkeepParts extends Pick<ComponentBasis, "server" | "applications"> {
  readonly core: StateReplica;
  readonly store: DiskStore;
  readonly driver: () => Driver<StateReplicaInput, StateReplicaEffect>;
}

export class IndexUpkeep {
  /** Undefined once it is closed, so that a listener does not keep a replaced core in memory. */
  #parts: IndexUpkeepParts | undefined;
  #last = { building: 0, damaged: 0 };
  /** The objects that finished builds have read. */
  #scannedBefore = 0;
  #lastRequestAt = Number.NEGATIVE_INFINITY;
  #restUntil = 0;

  constructor(parts: IndexUpkeepParts) {
    this.#parts = parts;
  }

  /** Call between the replay and the start. After an upgrade or a restore, no other replica could answer queries meanwhile. */
  async build(onProgress: (leftBytes: number) => void): Promise<void> {
    this.#parts?.applications.onReady(this.#nameVersions);
    this.#nameVersions();
    for (let core = this.#parts?.core; core?.localIndexes.building; core = this.#parts?.core) {
      onProgress(OBJECT_BYTES * Math.max(1, core.memory.objects - core.localIndexes.scanned));
      await pause(POLL_MS);
    }
    onProgress(0);
  }

  readonly #nameVersions = (): void =>
    this.#parts?.driver().input({ kind: "readyVersions", versions: [...this.#parts.applications.ready] });

  /**
   * Leaves out the versions whose indexes are being built, so that their deployment waits. A replica that has the indexes of
   * none, as after a join, would serve the active version no better, and must not hold up a rollback.
   */
  reported(loaded: readonly string[]): readonly string[] {
    return this.#canServe ? loaded.filter(this.#isBuilt) : loaded;
  }

  readonly #isBuilt = (version: string): boolean => this.#parts?.core.hasIndexesOf(version) === true;

  get #canServe(): boolean {
    return [...(this.#parts?.applications.ready ?? [])].some(this.#isBuilt);
  }

  /** Call with every message that the replica receives. */
  received({ kind }: { readonly kind: string }): void {
    if (REQUEST_KINDS.has(kind)) this.#lastRequestAt = performance.now();
  }

  /**
   * For a deployment or `data verify`, all replicas go through their objects at the same time, and would serve almost nothing
   * without rests. A replica that has the indexes of no version does not rest, because the cluster needs it for queries.
   */
  async #rest(): Promise<void> {
    const now = performance.now();
    if (now < this.#restUntil && now - this.#lastRequestAt < TRAFFIC_MS && this.#canServe)
      await pause(this.#restUntil - now, undefined, { ref: false });
  }

  /** For health reports. */
  counters({ localIndexes: { building, scanned } }: StateReplica): Record<string, number> {
    return { indexesBuilding: building, indexedObjects: scanned - this.#scannedBefore };
  }

  async list({ token, prefix, after }: ListKeysEffect): Promise<void> {
    while (this.#parts) {
      const { store, driver, server } = this.#parts;
      const keys = await store.keysAfter(prefix, after, KEYS_MAX).catch(({ message: error }: Error) => {
        if (this.#parts) server.log.warn({ error }, "the store's keys could not be listed");
      });
      if (!keys) {
        await pause(RETRY_MS, undefined, { ref: false });
        continue;
      }
      await this.#rest();
      await driver().untilStoreHasRoom();
      this.#report();
      const startedAt = performance.now();
      driver().input({ kind: "keysListed", token, keys });
      const endedAt = performance.now();
      this.#restUntil = endedAt + Math.min(REST_MS_MAX, REST_RATIO * (endedAt - startedAt));
      this.#report();
      return;
    }
  }

  #report(): void {
    if (!this.#parts) return;
    const { core, server } = this.#parts;
    const [before, now] = [this.#last, core.localIndexes];
    this.#last = now;
    if (now.damaged > before.damaged) server.log.warn("an index was damaged, and is being built again");
    if (now.building > 0 || before.building === 0) return;
    server.log.info({ objects: now.scanned - this.#scannedBefore }, "the indexes are built");
    this.#scannedBefore = now.scanned;
    // A deployment waits for this report.
    server.healthChanged();
  }

  close(): void {
    this.#parts = undefined;
  }
}
