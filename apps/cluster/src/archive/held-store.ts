/**
 * The files of a paused server's store, with which a restored server starts from its last checkpoint (ADR 0025). LevelDB
 * only appends to a file or deletes it, so an open descriptor and the size hold each one as it is.
 */
import { closeSync, constants, fstatSync, lstatSync, openSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { ENTRY_FILE, STORE_FOLDER } from "../adapters/store/store-folder.ts";
import { tryOr } from "../adapters/try-or.ts";

/** Files of one store in a backup, of up to 8 MiB each. A store with more is left out. @limit Administration */
const BACKUP_STORE_FILES_MAX = 20_000;
const STORE_FILE = new RegExp(`^${STORE_FOLDER}/(${ENTRY_FILE}|MANIFEST-\\d{6,12}|\\d{6,12}\\.(ldb|log))$`);
/** A compromised replica could plant a link to a file that it may not read, or a pipe. */
const READ_ONLY = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

interface HeldStoreFile {
  readonly size: number;
  readonly descriptor: number;
  readonly mayGrow: true;
}

/** @param name relative to the journal's folder */
export const isStoreFile = (name: string): boolean => STORE_FILE.test(name);

/** All of the store's files by their names in the journal's folder, or none: the journal can rebuild it. */
export function holdStore(journal: string): Map<string, HeldStoreFile> {
  const files = new Map<string, HeldStoreFile>();
  const descriptors: number[] = [];
  const hold = (name: string): boolean => {
    const descriptor = openSync(join(journal, name), READ_ONLY);
    descriptors.push(descriptor);
    const stats = fstatSync(descriptor);
    files.set(name, { size: stats.size, descriptor, mayGrow: true });
    return stats.isFile();
  };
  const holdAll = (): boolean => {
    const folder = join(journal, STORE_FOLDER);
    if (!lstatSync(folder).isDirectory()) return false;
    const entries = readdirSync(folder).sort();
    const names = entries.map((entry) => join(STORE_FOLDER, entry)).filter(isStoreFile);
    return entries.includes(ENTRY_FILE) && names.length <= BACKUP_STORE_FILES_MAX && names.every(hold);
  };
  if (tryOr(holdAll, false)) return files;
  for (const descriptor of descriptors) closeSync(descriptor);
  return new Map();
}
