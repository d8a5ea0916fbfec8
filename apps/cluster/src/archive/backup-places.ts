/** Where a backup and its key may be stored, relative to the data folder. Symbolic links are resolved first. */
import { existsSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isUrl } from "@redoubt/shared";
import { RefusedError } from "../runtime/command-errors.ts";
import { type BackupKey, readKeyFile } from "./encryption.ts";

/** The parts of a data folder that the cluster reads, backs up or cleans. */
const MANAGED = ["ca", "secrets", "first-start", "nodes", "applications", "postgres", "run", "backup-runs"];

const real = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(real(dirname(path)), basename(path));

const isWithin = (path: string, folder: string): boolean => join(real(path), "/").startsWith(join(real(folder), "/"));

const deviceOf = (path: string): number => (existsSync(path) ? statSync(path).dev : deviceOf(dirname(path)));

/**
 * @returns a warning if backups in this folder would be lost together with the data folder
 * @throws RefusedError if the folder is one that the cluster manages
 */
export function checkTargetFolder(data: string, folder: string): string | undefined {
  const managed = MANAGED.map((name) => join(data, name)).find((path) => isWithin(folder, path));
  if (managed !== undefined)
    throw new RefusedError(`backups cannot be stored in ${managed}; choose a folder outside the data folder`);
  // Earlier versions took a URL for a relative path, and their schedules are still in force.
  if (/\/s3:(\/|$)/.test(folder)) return `${folder} is a local folder, not a bucket`;
  return isWithin(folder, data) && deviceOf(folder) === deviceOf(data)
    ? `${folder} is inside the data folder, so a backup there is lost together with the data`
    : undefined;
}

/** A key that is stored with the data is lost with it, and then no backup can be restored. */
export function readKeyOutside(data: string, keyFile: string): BackupKey {
  if ([data, ...MANAGED.map((name) => join(data, name))].some((folder) => isWithin(keyFile, folder)))
    throw new RefusedError(`--key-file: ${keyFile} is inside the data folder and would be lost with it; move it`);
  return readKeyFile(keyFile);
}

/** @throws RefusedError if a bucket would get the cluster's keys in the clear, and nobody has chosen that */
export function requireEncryption(place: string, keyFile: string | null | undefined, allowUnencrypted = false): void {
  if (!isUrl(place) || keyFile || allowUnencrypted) return;
  throw new RefusedError(
    `whoever can read ${place} would get all of the cluster's keys and data: encrypt the backup with --key-file, or accept that with --allow-unencrypted (see docs/operate/backup.md#encryption)`,
  );
}
