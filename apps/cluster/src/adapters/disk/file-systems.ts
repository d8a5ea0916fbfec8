/** Finds the file systems that hold a set of folders, and checks whether each has space and accepts writes. */
import { constants } from "node:fs";
import { access, open, realpath, stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";

export interface FileSystemReading {
  /** The mount point, or the folder itself if only that folder is not writable. */
  readonly path: string;
  readonly folders: readonly string[];
  /** Used and available space, as in a node's report: without the free blocks that are reserved for root. */
  readonly sizeBytes: number;
  /** Available to unprivileged users. */
  readonly freeBytes: number;
  /** 0 on file systems without a fixed number of inodes. */
  readonly inodes: number;
  readonly freeInodes: number;
  /** Why a write fails, as in "the disk is full"; null if it succeeds. */
  readonly fault: string | null;
}

const FULL = "is full";
const HUNG = "does not respond";
const HUNG_MS = 20_000;
const FAULTS: Readonly<Record<string, string>> = {
  ENOSPC: FULL,
  EDQUOT: "is over its quota",
  EROFS: "is read-only",
  EACCES: "is not writable for this user",
  EPERM: "is not writable for this user",
  EIO: "reports I/O errors",
  ESTALE: "has a stale network mount",
  ENOTCONN: "is disconnected",
};
/** Below this, a small test write may still succeed while real ones fail. */
const FULL_BELOW_BYTES = 1024 * 1024;
/** Linux's O_TMPFILE. The file has no name, so backups and journals never see it. */
const UNNAMED_FILE = 0o20000000 | constants.O_DIRECTORY | constants.O_WRONLY;
const BLOCK = Buffer.alloc(4096);

const faultOf = (error: unknown): string | null => FAULTS[(error as NodeJS.ErrnoException).code ?? ""] ?? null;

/** Runs a write that a process can do without for a while. Returns false if the disk refused it; other errors are thrown. */
export function tryWrite(write: () => void): boolean {
  try {
    write();
    return true;
  } catch (error) {
    // `rmSync` gives most errors of a disk no code.
    const { syscall, code } = error as NodeJS.ErrnoException;
    if (faultOf(error) === null && !(syscall === "rm" && code === "")) throw error;
    return false;
  }
}

const NO_FIGURES = { sizeBytes: 0, freeBytes: 0, inodes: 0, freeInodes: 0 };

/** Follows symbolic links. Folders that do not exist are left out. */
export const readFileSystems = (folders: readonly string[]): Promise<FileSystemReading[]> =>
  new FileSystemReader().read(folders);

/** For repeated checks. A call to a hung disk blocks one of Node.js's four I/O threads, so that disk gets no second one. */
export class FileSystemReader {
  /** The folders with a call that has timed out and not yet returned. */
  readonly #hung = new Set<string>();
  #last: readonly FileSystemReading[] = [];

  async read(folders: readonly string[]): Promise<FileSystemReading[]> {
    const groups = new Map<string, { first: string; folders: string[]; denied: string | null }>();
    const readings: FileSystemReading[] = [];
    for (const folder of folders) {
      const place = await this.#ask(folder, () => placeOf(folder));
      if (place === undefined) continue;
      const key = place === HUNG ? `hung ${this.#lastOf(folder)?.path}` : `${place.device} ${place.denied}`;
      const group = groups.get(key) ?? { first: folder, folders: [], denied: place === HUNG ? HUNG : place.denied };
      group.folders.push(folder);
      groups.set(key, group);
    }
    for (const { first, folders: held, denied } of groups.values()) {
      const read = () =>
        readOne(first, denied).catch((error: unknown) => {
          const fault = faultOf(error);
          return fault === null ? undefined : { path: first, ...NO_FIGURES, fault };
        });
      const reading = denied === HUNG ? HUNG : await this.#ask(first, read);
      if (reading === undefined) continue;
      const figures = reading === HUNG ? { path: first, ...NO_FIGURES, ...this.#lastOf(first), fault: HUNG } : reading;
      const same = readings.findIndex(({ path, fault }) => path === figures.path && fault === HUNG);
      const [merged] = same === -1 ? [] : readings.splice(same, 1);
      readings.push({ ...figures, ...merged, folders: [...(merged?.folders ?? []), ...held] });
    }
    this.#last = readings;
    return readings;
  }

  #lastOf(folder: string): FileSystemReading | undefined {
    return this.#last.find(({ folders }) => folders.includes(folder));
  }

  /** While a disk hangs, a folder that was never seen is left out, because it may be on that disk. */
  async #ask<Value>(folder: string, call: () => Promise<Value>): Promise<Value | typeof HUNG | undefined> {
    const known = this.#lastOf(folder);
    if ((known?.folders ?? [folder]).some((each) => this.#hung.has(each))) return HUNG;
    if (known === undefined && this.#hung.size > 0) return undefined;
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<typeof HUNG>((resolve) => {
      timer = setTimeout(() => {
        this.#hung.add(folder);
        resolve(HUNG);
      }, HUNG_MS).unref();
    });
    const answer = call().finally(() => {
      clearTimeout(timer);
      this.#hung.delete(folder);
    });
    return Promise.race([answer, timeout]);
  }
}

/** Undefined if the folder does not exist. */
async function placeOf(folder: string): Promise<{ device: number | undefined; denied: string | null } | undefined> {
  const device = await stat(folder).then(
    ({ dev }) => dev,
    () => undefined,
  );
  const denied = await access(folder, constants.W_OK).then(() => null, faultOf);
  return device === undefined && denied === null ? undefined : { device, denied };
}

async function readOne(folder: string, denied: string | null): Promise<Omit<FileSystemReading, "folders">> {
  const { bsize, blocks, bavail, bfree, files, ffree } = await statfs(folder);
  const usableBytes = (process.getuid?.() === 0 ? bfree : bavail) * bsize;
  const refused = denied ?? (await testWrite(folder)) ?? (blocks > 0 && usableBytes < FULL_BELOW_BYTES ? FULL : null);
  return {
    path: denied === null ? await mountPointOf(folder) : folder,
    sizeBytes: (blocks - bfree + bavail) * bsize,
    freeBytes: bavail * bsize,
    inodes: files,
    freeInodes: ffree,
    fault: denied === null && files > 0 && ffree === 0 ? "has no free inodes" : refused,
  };
}

/** Null also where the system has no unnamed files; the free space then decides alone. */
async function testWrite(folder: string): Promise<string | null> {
  if (process.platform !== "linux") return null;
  try {
    const file = await open(folder, UNNAMED_FILE, 0o600);
    // Without the sync, a write to a hung device would succeed in the page cache.
    await file
      .write(BLOCK)
      .then(() => file.datasync())
      .finally(() => file.close());
    return null;
  } catch (error) {
    return faultOf(error);
  }
}

async function mountPointOf(folder: string): Promise<string> {
  let path = await realpath(folder);
  const { dev } = await stat(path);
  while (dirname(path) !== path && (await stat(dirname(path))).dev === dev) path = dirname(path);
  return path;
}
