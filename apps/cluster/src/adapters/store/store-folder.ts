/** Where a store lies. Other processes use this file, so it does not load the engine. */
import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { tryOr } from "../try-or.ts";

/** Inside a journal's folder, the only place where a separated server may write. */
export const STORE_FOLDER = "store";

/** Inside a replica's store while it writes a snapshot: a second store, for the builder's notes. */
export const SCRATCH_FOLDER = "scratch";

/** Inside a replica's store: the snapshots that it has written for replicas that join. */
export const SUPPLIED_FOLDER = "supplied";

/** Inside a new replica's journal folder: a second journal with its store, by how far the switch to it has got. */
export const HISTORY_FOLDERS = ["history", "history.complete", "history.moving", "history.replaced"] as const;

/** Every folder that a server makes below its journal's, and how deep they nest. Its agent hands them to the next process. */
export const INNER_FOLDERS = { names: [STORE_FOLDER, SCRATCH_FOLDER, SUPPLIED_FOLDER, ...HISTORY_FOLDERS], depth: 3 };

/** LevelDB finds its files through `CURRENT`, and a folder without it is emptied before it is opened. */
export const ENTRY_FILE = "CURRENT";

/** Needs no free space. An interrupted removal is finished when the store is next opened. */
export function removeStore(directory: string): void {
  tryOr(() => rmSync(join(directory, ENTRY_FILE)), undefined);
  // A background compaction may still be creating files.
  rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
}

export function storeBytes(directory: string): number {
  const sizeOf = (name: string): number => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
  return tryOr(() => readdirSync(directory).reduce((sum, name) => sum + sizeOf(name), 0), 0);
}
