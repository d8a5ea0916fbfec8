/**
 * The durable files of a cluster, held as they are at one moment without writing anything to disk.
 *
 * Small files and each journal's open segment are read into memory. Closed segments and checkpoints are kept open, so they stay
 * readable if their server deletes them. Compressed segments and application bundles are never deleted and are read by path later.
 * Every path is followed through symbolic links and across file systems.
 */
import {
  closeSync,
  existsSync,
  fstatSync,
  lstatSync,
  openSync,
  read,
  readdirSync,
  readFileSync,
  statSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { isServerId } from "../adapters/supervisor/index.ts";
import { BUNDLE_FILES, loadApplication } from "../applications/load-application.ts";
import type { ReadContent } from "../archive/archive-writer.ts";
import { brokenLink, fileError, messageOf } from "../archive/file-errors.ts";
import { fitsInArchive } from "../archive/tar.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { CHECKPOINT_FILE, type SavedFile, SEGMENT_FILE } from "./completeness.ts";
import { type Inventory, names, readInventory } from "./inventory.ts";

const SMALL_FOLDERS = [names.authority, names.secrets, "first-start"];
const BUNDLE = /^[0-9a-f]{64}$/;
const PIECE_BYTES = 1024 * 1024;

const readAt = promisify(read);

interface HeldFile extends SavedFile {
  readonly descriptor?: number;
}

export class HeldFiles {
  readonly inventory: Inventory;
  /** By path in the data folder. */
  readonly files = new Map<string, HeldFile>();
  /** Why a server's journal could not be read, by server. */
  readonly unreadable = new Map<string, string>();
  readonly warnings: string[] = [];
  readonly #data: string;

  /** @throws RefusedError naming the path, if anything but a journal cannot be read */
  constructor(data: string) {
    this.#data = data;
    try {
      this.inventory = readInventory((name) => this.#holdInMemory(name));
      for (const folder of SMALL_FOLDERS) this.#holdFolder(folder);
    } catch (error) {
      throw fileError(error, "read", data);
    }
    for (const { server, folder } of this.inventory.journals) {
      try {
        this.#holdJournal(folder);
      } catch (error) {
        this.unreadable.set(server, messageOf(fileError(error, "read", join(data, folder))));
        this.release(folder);
      }
    }
  }

  /** Adds the application bundles. Those that the cluster has deployed are checked against their manifests. */
  addBundles(): void {
    const folder = join(this.#data, names.applications);
    try {
      for (const hash of this.inventory.applications) loadApplication(join(folder, hash));
      for (const hash of readdirSync(folder).filter((name) => BUNDLE.test(name)))
        for (const file of ["manifest.json", ...BUNDLE_FILES])
          if (existsSync(join(folder, hash, file))) this.#holdByPath(join(names.applications, hash, file));
    } catch (error) {
      throw fileError(error, "read", folder);
    }
  }

  /** Leaves out any copy of the backup's own key. */
  omitCopiesOf(secret: Buffer): void {
    for (const [name, { bytes }] of this.files) {
      if (!SMALL_FOLDERS.some((folder) => name.startsWith(`${folder}/`)) || !bytes?.includes(secret)) continue;
      this.files.delete(name);
      this.warnings.push(`${join(this.#data, name)} is left out: it contains the key of this backup`);
    }
  }

  /** Releases the files in one folder, or all of them. */
  release(folder?: string): void {
    for (const [name, { descriptor }] of this.files) {
      if (folder !== undefined && !name.startsWith(`${folder}/`)) continue;
      if (descriptor !== undefined) closeSync(descriptor);
      this.files.delete(name);
    }
  }

  /** Sorted by name. */
  contents(onBytes: (bytes: number) => void): ReadContent[] {
    return [...this.files]
      .sort(([left], [right]) => (left < right ? -1 : 1))
      .map(([name, file]) => ({ name, size: file.size, read: () => piecesOf(join(this.#data, name), file, onBytes) }));
  }

  #holdInMemory(name: string): Buffer {
    const bytes = readFileSync(join(this.#data, name));
    this.files.set(name, { size: bytes.length, bytes });
    return bytes;
  }

  #holdByPath(name: string): void {
    this.files.set(name, { size: statSync(join(this.#data, name)).size });
  }

  #holdFolder(folder: string): void {
    const path = join(this.#data, folder);
    if (!existsSync(path) && brokenLink(path) === undefined) return;
    for (const entry of readdirSync(path)) {
      const name = join(folder, entry);
      // Two clusters must not share external databases, so their URLs stay behind.
      if (entry.includes(".tmp") || name === names.databases) continue;
      if (fitsInArchive(name) && statSync(join(path, entry)).isFile()) this.#holdInMemory(name);
      else this.warnings.push(`${join(path, entry)} is left out: it is not one of Redoubt's files`);
    }
  }

  #holdJournal(folder: string): void {
    const entries = readdirSync(join(this.#data, folder))
      .filter((entry) => SEGMENT_FILE.test(entry) || CHECKPOINT_FILE.test(entry))
      .sort();
    const open = entries.findLast((entry) => entry.endsWith(".segment"));
    for (const entry of entries) {
      const name = join(folder, entry);
      refusePlanted(join(this.#data, name));
      if (entry === open) this.#holdInMemory(name);
      else if (entry.endsWith(".archive")) this.#holdByPath(name);
      else {
        const descriptor = openSync(join(this.#data, name), "r");
        this.files.set(name, { size: fstatSync(descriptor).size, descriptor });
      }
    }
  }
}

/** A compromised replica could block the backup with a pipe, or have it copy a file that the replica may not read. */
function refusePlanted(path: string): void {
  const entry = lstatSync(path);
  const target = entry.isSymbolicLink() ? statSync(path) : entry;
  if ((entry.isSymbolicLink() && isServerId(entry.uid)) || !(target.isFile() || target.isDirectory()))
    throw new RefusedError(`${path} is not a regular file`);
}

async function* piecesOf(
  path: string,
  { size, bytes, descriptor: held }: HeldFile,
  onBytes: (bytes: number) => void,
): AsyncGenerator<Buffer, void> {
  if (bytes !== undefined) {
    yield bytes;
    onBytes(size);
    return;
  }
  let opened: number | undefined;
  try {
    if (held === undefined) opened = openSync(path, "r");
    const descriptor = (held ?? opened) as number;
    if (fstatSync(descriptor).size !== size) throw new RefusedError(`${path} changed during the backup; try again`);
    for (let position = 0; position < size; ) {
      const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, size - position));
      const { bytesRead } = await readAt(descriptor, piece, 0, piece.length, position);
      if (bytesRead === 0) return;
      position += bytesRead;
      yield piece.subarray(0, bytesRead);
      onBytes(bytesRead);
    }
  } catch (error) {
    throw fileError(error, "read", path);
  } finally {
    if (opened !== undefined) closeSync(opened);
  }
}
