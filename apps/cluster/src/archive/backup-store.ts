/** Finds and deletes earlier backups, on this host or in a bucket. */
import { lstat, rm } from "node:fs/promises";
import type { ObjectStorage, StoredObject } from "../adapters/s3/index.ts";
import { messageOf } from "./file-errors.ts";

interface Written {
  readonly file: string;
  readonly bytes: number;
  /** Of an object, unless an earlier version wrote it. */
  readonly etag?: string | undefined;
}

export interface BackupStore {
  /** False if the file is gone, or has another size or ETag. Rejects if that is unknown. */
  holds(backup: Written): Promise<boolean>;
  /** @returns a warning if its space was not freed */
  remove(backup: Written): Promise<string | undefined>;
}

export const localStore: BackupStore = {
  holds: ({ file, bytes }) =>
    lstat(file).then(
      (stats) => stats.isFile() && stats.size === bytes,
      (error: NodeJS.ErrnoException) =>
        ["ENOENT", "ENOTDIR"].includes(error.code ?? "") ? false : Promise.reject(error),
    ),
  remove: ({ file }) => rm(file).then(() => undefined),
};

const isSame = (object: StoredObject | undefined, { bytes, etag }: Written): boolean =>
  object?.bytes === bytes && (etag === undefined || object.etag === etag);

/** With versioning a deletion only adds a marker. That is left for a lifecycle rule if the version is protected. */
async function removeObject(storage: ObjectStorage, backup: Written): Promise<string | undefined> {
  const { file } = backup;
  const marker = await storage.remove(file);
  if (marker === undefined) return undefined;
  try {
    const versions = await storage.versionsOf(file);
    const own = versions.find((version) => isSame(version, backup));
    if (own?.versionId !== undefined) await storage.removeVersion(file, own.versionId);
    // Without the marker, another version would become the current object.
    if (versions.every((version) => version === own)) await storage.removeVersion(file, marker);
    return undefined;
  } catch (error) {
    return `the bucket keeps a deleted backup until a lifecycle rule removes it: ${messageOf(error)}`;
  }
}

export const bucketStore = (storage: ObjectStorage): BackupStore => ({
  holds: async (backup) => isSame(await storage.find(backup.file), backup),
  remove: (backup) => removeObject(storage, backup),
});
