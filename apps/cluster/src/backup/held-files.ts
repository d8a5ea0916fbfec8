/**
 * The durable files of a cluster, held as they are at one moment without writing anything to disk.
 *
 * Small files are read into memory, and journals are held as archive/held-journal.ts describes. Application bundles are never deleted
 * and are read by path later. Every path is followed through symbolic links and across file systems.
 */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { STAGED_FILE } from "../adapters/certificates/staged-secrets.ts";
import { BUNDLE_FILES, STORED_WORKERS, verifyBundle } from "../applications/load-application.ts";
import type { ReadContent } from "../archive/archive-writer.ts";
import { brokenLink, fileError, messageOf } from "../archive/file-errors.ts";
import { type HeldFile, holdJournal, piecesOf, releaseFiles } from "../archive/held-journal.ts";
import { fitsInArchive } from "../archive/tar.ts";
import { type Inventory, names, readInventory } from "./inventory.ts";

const FIRST_START = "first-start";
const SMALL_FOLDERS = [names.authority, names.secrets, FIRST_START];
/**
 * Two clusters must not share external databases or a schedule's bucket, so their credentials stay behind. So do a joined host's
 * copy of `--tls-cert`, and the secrets of an unfinished rotation, which the restored cluster starts again.
 */
const NOT_SAVED = [
  names.databases,
  names.bucketAccess,
  join(names.authority, STAGED_FILE),
  ...Object.values(names.clientTls),
];
const BUNDLE = /^[0-9a-f]{64}$/;

export interface SourceFile extends HeldFile {
  /** Fetches a file of another host. */
  readonly read?: () => AsyncIterable<Buffer>;
}

export class HeldFiles {
  readonly inventory: Inventory;
  /** By path in the data folder. */
  readonly files = new Map<string, SourceFile>();
  /** Why a server's journal could not be read, by server. */
  readonly unreadable = new Map<string, string>();
  readonly warnings: string[] = [];
  readonly #data: string;

  /**
   * @param memory the manager's memory, for a cluster of several hosts; the caller then adds the journals
   * @throws RefusedError naming the path, if anything but a journal cannot be read
   */
  constructor(data: string, memory?: string) {
    this.#data = data;
    const isLocal = memory === undefined;
    try {
      this.inventory = readInventory((name) =>
        this.#holdInMemory(name, isLocal || name === names.clusterFile ? undefined : Buffer.from(memory)),
      );
      // A marker on this host may be left over from a master that started on another.
      for (const folder of SMALL_FOLDERS) if (isLocal || folder !== FIRST_START) this.#holdFolder(folder);
    } catch (error) {
      throw fileError(error, "read", data);
    }
    for (const { server, folder } of isLocal ? this.inventory.journals : []) {
      try {
        for (const [name, file] of holdJournal(join(data, folder))) this.files.set(join(folder, name), file);
      } catch (error) {
        this.unreadable.set(server, messageOf(error));
      }
    }
  }

  /** Adds the application bundles. Those that the cluster has deployed are checked against their manifests. */
  addBundles(): void {
    const folder = join(this.#data, names.applications);
    try {
      for (const hash of this.inventory.applications) verifyBundle(join(folder, hash));
      // The release that stored a bundle's workers needs them, if this backup is taken in order to return to it.
      for (const hash of readdirSync(folder).filter((name) => BUNDLE.test(name)))
        for (const file of ["manifest.json", ...BUNDLE_FILES, ...STORED_WORKERS])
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
    for (const [name, file] of this.files) {
      if (folder !== undefined && !name.startsWith(`${folder}/`)) continue;
      releaseFiles([file]);
      this.files.delete(name);
    }
  }

  /** Sorted by name. */
  contents(onBytes: (bytes: number) => void): ReadContent[] {
    const data = this.#data;
    async function* read(name: string, file: SourceFile): AsyncGenerator<Buffer, void> {
      for await (const piece of file.read?.() ?? piecesOf(join(data, name), file)) {
        yield piece;
        onBytes(piece.length);
      }
    }
    return [...this.files]
      .sort(([left], [right]) => (left < right ? -1 : 1))
      .map(([name, file]) => ({ name, size: file.size, read: () => read(name, file) }));
  }

  #holdInMemory(name: string, bytes: Buffer = readFileSync(join(this.#data, name))): Buffer {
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
      if (entry.includes(".tmp") || NOT_SAVED.includes(name)) continue;
      if (fitsInArchive(name) && statSync(join(path, entry)).isFile()) this.#holdInMemory(name);
      else this.warnings.push(`${join(path, entry)} is left out: it is not one of Redoubt's files`);
    }
  }
}
