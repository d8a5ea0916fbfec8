/** Deletes old scheduled backups. It runs only after a new backup has been written and verified. */
import { dirname } from "node:path";
import type { BackupState } from "../archive/backup-records.ts";
import { type BackupStore, localStore } from "../archive/backup-store.ts";
import { fileError, messageOf } from "../archive/file-errors.ts";

export interface Pruned {
  /** Deleted, gone, or replaced by a different file. */
  readonly forgotten: string[];
  readonly warnings: string[];
}

/**
 * Only files that a schedule of this cluster wrote into this folder are candidates, and only if they are unchanged.
 * @param earlier oldest first
 * @param keep includes the new file
 */
export async function prune(
  earlier: BackupState["scheduledFiles"],
  newFile: string,
  keep: number,
  store: BackupStore = localStore,
): Promise<Pruned> {
  const pruned: Pruned = { forgotten: [], warnings: [] };
  let kept = 1;
  for (const backup of [...earlier].reverse()) {
    const { file } = backup;
    if (file === newFile || dirname(file) !== dirname(newFile)) continue;
    try {
      const isOurs = await store.holds(backup);
      if (isOurs && ++kept <= keep) continue;
      const warning = isOurs && (await store.remove(backup));
      if (warning) pruned.warnings.push(warning);
      pruned.forgotten.push(file);
    } catch (error) {
      pruned.warnings.push(`an old backup was not deleted: ${messageOf(fileError(error, "write", file))}`);
    }
  }
  return pruned;
}
