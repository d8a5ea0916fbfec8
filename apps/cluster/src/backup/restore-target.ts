/**
 * The folder that a backup is restored into. It is filled in place and never renamed, so it may be a mount point, a symbolic link, or
 * the only writable folder below a read-only parent. It may be prepared with empty folders, mounts and links to other disks.
 *
 * A marker file exists until the restore is complete. `redoubt up` refuses a folder with the marker, and the next restore cleans it.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmdirSync, rmSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { lockHolder, takeLock } from "../adapters/supervisor/process-lock.ts";
import { syncFolder } from "../archive/archive-writer.ts";
import { brokenLink } from "../archive/file-errors.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { dataLayout } from "../runtime/data-layout.ts";

/** What a restore creates at the top level. Nothing else is ever deleted. */
const CREATED = [
  "cluster.json",
  "cluster.json.tmp",
  "ca",
  "secrets",
  "first-start",
  "nodes",
  "applications",
  "postgres",
  "backup-runs",
];
/** mkfs puts it on every new ext4 volume. */
const LOST_AND_FOUND = "lost+found";

/** The prepared folders below `data`, as relative paths. Throws at the first thing that is not an empty folder. */
function preparedFolders(data: string, below = "", seen = new Set<string>()): string[] {
  const real = realpathSync(join(data, below));
  if (seen.has(real)) throw new RefusedError(`${join(data, below)} leads to ${real}, which is already part of ${data}`);
  seen.add(real);
  return readdirSync(real).flatMap((entry) => {
    const name = join(below, entry);
    if (entry === LOST_AND_FOUND) return [];
    if (statSync(join(data, name)).isDirectory()) return [name, ...preparedFolders(data, name, seen)];
    throw new RefusedError(
      `${data} is not empty (it contains ${name}); restore into a new or empty folder with --data`,
    );
  });
}

/** The folders that the marker's restore found prepared; they are stored as the purpose of its lock. */
function preparedBefore(marker: string): string[] {
  const text = readFileSync(marker, "utf8");
  try {
    const { purpose = "[]" } = JSON.parse(text) as { purpose?: string };
    return JSON.parse(purpose) as string[];
  } catch {
    throw new RefusedError(`${marker} is damaged; empty ${dirname(marker)} and restore again`);
  }
}

const removeTree = (path: string): void =>
  rmSync(path, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });

/** A database whose user cannot enter the data folder is stored elsewhere, and the file `location` points there. */
function removeRelocatedDatabases(data: string): void {
  const children = (folder: string): string[] =>
    statSync(folder, { throwIfNoEntry: false })?.isDirectory() && basename(folder) !== LOST_AND_FOUND
      ? readdirSync(folder).map((entry) => join(folder, entry))
      : [];
  const instances = children(dirname(dataLayout(data).postgres("any")));
  for (const folder of [...instances, ...instances.flatMap(children)]) {
    const pointer = join(folder, "location");
    const location = existsSync(pointer) ? readFileSync(pointer, "utf8").trim() : "";
    if (basename(location).startsWith("redoubt-postgres-")) removeTree(location);
  }
}

function removeRestored(data: string, prepared: readonly string[]): void {
  removeRelocatedDatabases(data);
  const remove = (name: string): void => {
    if (!prepared.includes(name)) removeTree(join(data, name));
    else if (existsSync(join(data, name)))
      for (const entry of readdirSync(join(data, name))) if (entry !== LOST_AND_FOUND) remove(join(name, entry));
  };
  for (const name of CREATED) remove(name);
}

/** Throws if the folder cannot be restored into. Changes nothing. */
export function checkTarget(data: string): void {
  const broken = brokenLink(data);
  if (broken !== undefined) throw new RefusedError(broken);
  const stats = statSync(data, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (!stats.isDirectory()) throw new RefusedError(`${data} is a file; restore into a new or empty folder with --data`);
  const { restoreMarker } = dataLayout(data);
  const holder = lockHolder(restoreMarker);
  if (holder) throw new RefusedError(`another restore into ${data} is running (pid ${holder.pid})`);
  if (!existsSync(restoreMarker)) preparedFolders(data);
}

export class RestoreTarget {
  readonly #data: string;
  readonly #prepared: readonly string[];
  /** The topmost folder that had to be created, if any. */
  readonly #created: string | undefined;
  readonly #removeMarker: () => void;

  constructor(data: string) {
    checkTarget(data);
    const { restoreMarker } = dataLayout(data);
    this.#data = data;
    this.#created = mkdirSync(data, { recursive: true });
    if (existsSync(restoreMarker)) {
      removeRestored(data, preparedBefore(restoreMarker));
      rmSync(restoreMarker);
    }
    this.#prepared = preparedFolders(data);
    const lock = takeLock(restoreMarker, JSON.stringify(this.#prepared));
    if (!lock.taken) throw new RefusedError(`another restore into ${data} is running (pid ${lock.holder.pid})`);
    this.#removeMarker = lock.release;
  }

  /** @param folders those in which files were created */
  async commit(folders: Iterable<string>): Promise<void> {
    const all = new Set([this.#data]);
    for (const folder of folders) for (let path = folder; !all.has(path); path = dirname(path)) all.add(path);
    for (const folder of all) await syncFolder(folder);
    this.#removeMarker();
    await syncFolder(this.#data);
  }

  /** Leaves everything as it was before. */
  undo(): void {
    removeRestored(this.#data, this.#prepared);
    this.#removeMarker();
    if (this.#created === undefined) return;
    for (let path = this.#data; path.length >= this.#created.length; path = dirname(path)) rmdirSync(path);
  }
}
