/** Background work on a replica's store: the scrub's check of every row, and the removal of old values. */
import { setTimeout as pause } from "node:timers/promises";
import type { StateReplica, SweepPlan } from "@redoubt/protocol";
import type { Slot } from "@redoubt/shared";
import type { Logger } from "pino";
import type { DiskStore } from "../adapters/store/disk-store.ts";

/** The horizon of the last complete erasure, so that a start repeats only one that was interrupted. */
const ERASED_KEY = "erased";
/** Likewise, the number of the last erasure that the masters decided. */
const ERASURE_KEY = "erasure";

const RETRY_MS = 30_000;

export class StoreUpkeep {
  /** Counts the horizons and erasures that need a checkpoint, and then {@link erase}. */
  erasures = 0;
  /** The store holds no value that was overwritten or deleted before this slot. */
  erasedThrough: Slot = 0;
  /** The store holds no value that the erasures up to this number removed. */
  lastErasure = 0;
  readonly #store: DiskStore;
  readonly #core: Pick<StateReplica, "obsoleteRows">;
  readonly #log: Logger;
  #horizon: Slot = 0;
  #erasure = 0;
  #erasing = Promise.resolve();
  #isChecking = false;

  constructor(store: DiskStore, core: Pick<StateReplica, "obsoleteRows">, log: Logger) {
    this.#store = store;
    this.#core = core;
    this.#log = log;
  }

  horizonMoved(slot: Slot): void {
    this.erasedThrough = this.#stored(ERASED_KEY);
    this.#horizon = slot;
    if (slot > this.erasedThrough) this.erasures++;
  }

  /** Call when the journal reflects the erasures up to this number. */
  journalErased(number: number): void {
    this.lastErasure = this.#stored(ERASURE_KEY);
    this.#erasure = number;
    if (number > this.lastErasure) this.erasures++;
  }

  #stored(key: string): number {
    return Number(Buffer.from(this.#store.get(key) ?? []).toString());
  }

  /** Call when a checkpoint is in the store that was taken at this count of {@link erasures}. */
  erase(erasures: number): void {
    this.#erasing = this.#erasing
      .then(() => (erasures === this.erasures ? this.#erase(this.#horizon, this.#erasure) : undefined))
      .catch((error: Error) => {
        this.#log.warn({ error: error.message }, "old values could not be erased from the store");
        setTimeout(() => this.erasures++, RETRY_MS).unref();
      });
  }

  async #erase(slot: Slot, erasure: number): Promise<void> {
    for (const { prefix, isObsolete } of this.#core.obsoleteRows())
      for await (const _ of this.#store.sweep(prefix, isObsolete));
    await this.#store.erase();
    this.#store.set(ERASED_KEY, Buffer.from(String(slot)));
    this.erasedThrough = slot;
    this.lastErasure = Math.max(this.lastErasure, erasure);
    if (erasure > 0) this.#store.set(ERASURE_KEY, Buffer.from(String(this.lastErasure)));
    this.#log.info({ slot }, "old values are erased from the store");
  }

  /** Runs beside each periodic scrub. A damaged row makes the server rebuild its store. */
  async check({ withinMs, bytesPerSecondMax }: SweepPlan): Promise<void> {
    if (withinMs === undefined || this.#isChecking) return;
    this.#isChecking = true;
    try {
      for await (const bytes of this.#store.sweep(""))
        await pause((bytes * 1000) / bytesPerSecondMax, undefined, { ref: false });
    } catch (error) {
      this.#log.warn({ error: (error as Error).message }, "the store's scrub did not finish");
    }
    this.#isChecking = false;
  }
}
