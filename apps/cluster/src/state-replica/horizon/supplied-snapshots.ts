/** Keeps views of a member's store, and writes them to snapshot files for replicas that join. Neither survives the process. */
import { rmSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { type Hasher, StateSnapshot, type StateSnapshotPlan } from "@redoubt/protocol";
import type { Slot, SnapshotName } from "@redoubt/shared";
import { SnapshotFolder } from "../../adapters/journal/index.ts";
import type { DiskStore } from "../../adapters/store/disk-store.ts";
import { SUPPLIED_FOLDER } from "../../adapters/store/store-folder.ts";
import type { StoreView } from "../../adapters/store/store-view.ts";

interface Supply {
  readonly view: StoreView;
  written: Promise<unknown>;
}

export class SuppliedSnapshots {
  /** Objects written so far to the snapshot in progress; 0 if there is none. */
  writtenObjects = 0;
  readonly #store: DiskStore;
  readonly #hasher: Hasher;
  readonly #supplies = new Map<Slot, Supply>();

  constructor(store: DiskStore, hasher: Hasher) {
    this.#store = store;
    this.#hasher = hasher;
    rmSync(this.#directory, { recursive: true, force: true });
  }

  get #directory(): string {
    return join(this.#store.directory, SUPPLIED_FOLDER);
  }

  get #folder(): SnapshotFolder {
    return new SnapshotFolder(this.#directory);
  }

  open(slot: Slot, prefix: string): void {
    this.#supplies.set(slot, { view: this.#store.view(prefix), written: Promise.resolve() });
  }

  /** Undefined if the slot is not one of these snapshots'. */
  folderOf(slot: Slot): SnapshotFolder | undefined {
    return this.#supplies.has(slot) ? this.#folder : undefined;
  }

  /** Resolves with undefined if it was dropped meanwhile, and rejects with the system's errors. */
  write(plan: StateSnapshotPlan): Promise<SnapshotName | undefined> {
    const supply = this.#supplies.get(plan.slot);
    if (!supply) return Promise.resolve(undefined);
    const writing = this.#write(plan, supply.view).finally(() => {
      this.writtenObjects = 0;
      return supply.view.close();
    });
    supply.written = writing.catch(() => undefined);
    return writing;
  }

  async #write(plan: StateSnapshotPlan, view: StoreView): Promise<SnapshotName | undefined> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const file = new StateSnapshot(this.#hasher, plan);
    for await (const page of view.pages()) {
      if (!this.#supplies.has(plan.slot)) return undefined;
      const write = file.add(page);
      this.writtenObjects += page.length;
      if (write) await this.#folder.write(plan.slot, write.offset, write.bytes);
    }
    const { writes, snapshot } = file.finish();
    for (const { offset, bytes } of writes) await this.#folder.write(plan.slot, offset, bytes);
    return snapshot;
  }

  async drop(slot: Slot): Promise<void> {
    const supply = this.#supplies.get(slot);
    this.#supplies.delete(slot);
    await supply?.written;
    await supply?.view.close();
    await this.#folder.remove(slot);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#supplies.keys()].map((slot) => this.drop(slot)));
  }
}
