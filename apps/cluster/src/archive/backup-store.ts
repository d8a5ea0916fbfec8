/** Finds and deletes earlier backups, on this host or in a bucket. */
import { lstat, rm } from "node:fs/promises";
import type { ObjectStorage } from "../adapters/s3/index.ts";

export interface BackupStore {
  /** False if the file is gone or has another size. Rejects if that is unknown. */
  holds(file: string, bytes: number): Promise<boolean>;
  remove(file: string): Promise<void>;
}

export const localStore: BackupStore = {
  holds: (file, bytes) =>
    lstat(file).then(
      (stats) => stats.isFile() && stats.size === bytes,
      (error: NodeJS.ErrnoException) =>
        ["ENOENT", "ENOTDIR"].includes(error.code ?? "") ? false : Promise.reject(error),
    ),
  remove: (file) => rm(file),
};

export const bucketStore = (storage: ObjectStorage): BackupStore => ({
  holds: async (url, bytes) => (await storage.find(url))?.bytes === bytes,
  remove: (url) => storage.remove(url),
});
