/** Deletes a master's rows up to the retention horizon, in short steps, and then reclaims their space (ADR 0038). */
import type { MasterStore, Reduce } from "@redoubt/database";
import { reducePayload } from "./reduced-slots.ts";

export type PrunedStore = Pick<
  MasterStore,
  | "appliedSlot"
  | "prunedThrough"
  | "recordPruned"
  | "recordHorizon"
  | "reduceOldest"
  | "dropSuperseded"
  | "reclaimSpace"
  | "rebuildRequestIndex"
>;

const keepLeases: Reduce = ({ kinds, payload }) => (kinds.includes("primary") ? reducePayload(payload) : undefined);

export class HistoryPruner {
  /** The horizon up to which everything has been deleted. */
  prunedThrough = 0;
  #work: AsyncGenerator<void, void> | undefined;
  /** The newest slot when the index was last rebuilt. Once the horizon passes it, all its keys of then are dead. */
  #indexedThrough = 0n;

  /** Returns false if there was nothing to do. After an error it starts over. */
  async step(store: PrunedStore, horizon: number): Promise<boolean> {
    if (!this.#work && horizon > this.prunedThrough) this.prunedThrough = Number(await store.prunedThrough());
    if (!this.#work && (horizon <= this.prunedThrough || (await store.appliedSlot()) <= horizon)) return false;
    const work = this.#work ?? this.#prune(store, BigInt(horizon));
    this.#work = undefined;
    if (!(await work.next()).done) this.#work = work;
    return true;
  }

  async *#prune(store: PrunedStore, horizon: bigint): AsyncGenerator<void, void> {
    await store.recordHorizon(horizon);
    while (await store.reduceOldest(horizon + 1n, keepLeases)) yield;
    for (let after: bigint | undefined = 0n; after !== undefined; yield)
      after = (await store.dropSuperseded(after)).next;
    if (horizon >= this.#indexedThrough) {
      const newest = await store.appliedSlot();
      await store.rebuildRequestIndex();
      this.#indexedThrough = newest;
    }
    await store.reclaimSpace();
    await store.recordPruned(horizon);
    this.prunedThrough = Number(horizon);
  }
}
