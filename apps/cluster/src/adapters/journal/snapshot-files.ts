/**
 * The files that retention adds to a replica's journal folder (docs/operate/storage.md):
 *
 *   <slot>.snapshot            the state as of a slot; after an erasure it has a number above all slots
 *   horizon.json               names the snapshot that the journal continues from, and the first record it still needs
 *   <segment file>.dropped     a segment from before the horizon that waits to be archived
 */
import { fileOfSnapshot } from "@redoubt/shared";
import { hash } from "node:crypto";
import { constants } from "node:fs";
import { open, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { realDisk } from "./disk.ts";
import { publishFile } from "./publish-file.ts";
import { JournalDamagedError } from "./segments/segment-load.ts";

export const HORIZON_FILE = "horizon.json";
export const SNAPSHOT_FILE = /^(\d{16})\.snapshot$/;
export const DROPPED_SUFFIX = ".dropped";
export const DROPPED_FILE = /^(\d{10}\.(?:segment|archive))\.dropped$/;

export const snapshotFileName = (slot: number): string => `${String(slot).padStart(16, "0")}.snapshot`;

const count = z.number().int().min(0);
const baseSchema = z.looseObject({
  from: count,
  horizon: z.looseObject({
    slot: count,
    digest: z.string(),
    bytes: count,
    manifestBytes: count,
    erasure: count.optional(),
  }),
});
const fileSchema = z.object({ checksum: z.string(), base: z.unknown() });

/** The fields of the replica's base that code outside the replica relies on. */
export type StoredBase = z.infer<typeof baseSchema>;

const checksumOf = (base: unknown): string => hash("sha256", JSON.stringify(base), "hex");

export const encodeHorizonFile = (base: object): Buffer =>
  Buffer.from(`${JSON.stringify({ checksum: checksumOf(base), base })}\n`);

/** Undefined if the file is corrupt. */
export function decodeHorizonFile(bytes: Buffer): StoredBase | undefined {
  try {
    const { checksum, base } = fileSchema.parse(JSON.parse(bytes.toString()));
    return checksumOf(base) === checksum ? baseSchema.parse(base) : undefined;
  } catch {
    return undefined;
  }
}

/** All methods reject with the system's errors. */
export class SnapshotFolder {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  #pathOf(slot: number): string {
    return join(this.#directory, snapshotFileName(slot));
  }

  /** Undefined if there is no horizon. Throws JournalDamagedError if the file is corrupt. */
  async readBase(): Promise<StoredBase | undefined> {
    const bytes = await readFile(join(this.#directory, HORIZON_FILE)).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
    });
    const base = bytes ? decodeHorizonFile(bytes) : undefined;
    if (bytes && !base) throw new JournalDamagedError(HORIZON_FILE, 0, "its checksum is wrong");
    return base;
  }

  /** Undefined if the file is missing, too short or unreadable. */
  async read(slot: number, offset: number, length: number): Promise<Uint8Array | undefined> {
    try {
      const file = await open(this.#pathOf(slot), "r");
      const bytes = new Uint8Array(length);
      const { bytesRead } = await file.read(bytes, 0, length, offset).finally(() => file.close());
      return bytesRead === length ? bytes : undefined;
    } catch {
      return undefined;
    }
  }

  /** Never truncates: the file may be one that this replica has already reported, and it gets the same bytes again. */
  async write(slot: number, offset: number, bytes: Uint8Array): Promise<void> {
    const file = await open(this.#pathOf(slot), constants.O_WRONLY | constants.O_CREAT, 0o600);
    try {
      for (let at = 0; at < bytes.length;)
        at += (await file.write(bytes, at, bytes.length - at, offset + at)).bytesWritten;
    } finally {
      await file.close();
    }
  }

  async sync(slot: number): Promise<void> {
    const file = await open(this.#pathOf(slot), "r+");
    await file.datasync().finally(() => file.close());
    await realDisk.syncDirectory(this.#directory);
  }

  async commit(base: { readonly horizon: Parameters<typeof fileOfSnapshot>[0] }): Promise<void> {
    await this.sync(fileOfSnapshot(base.horizon));
    await publishFile(realDisk, this.#directory, HORIZON_FILE, [encodeHorizonFile(base)]);
  }

  async remove(slot: number): Promise<void> {
    await rm(this.#pathOf(slot), { force: true });
  }

  async removeSnapshots(isObsolete: (file: number) => boolean): Promise<void> {
    const files = (await readdir(this.#directory)).flatMap((name) => SNAPSHOT_FILE.exec(name)?.[1] ?? []).map(Number);
    for (const file of files.filter(isObsolete)) await this.remove(file);
    await realDisk.syncDirectory(this.#directory);
  }

  /** The names of the segments that wait to be archived, oldest first. */
  async dropped(): Promise<string[]> {
    return (await readdir(this.#directory)).filter((name) => DROPPED_FILE.test(name)).sort();
  }

  async removeDropped(): Promise<void> {
    for (const name of await this.dropped()) await rm(join(this.#directory, name), { force: true });
  }
}
