/** Checks of a schedule's folder before it is saved, and of a backup's files before it is verified again. */
import { constants } from "node:fs";
import { access, mkdir } from "node:fs/promises";
import { isUrl, S3_ACCESS_MISSING, type S3Access } from "@redoubt/shared";
import { openObjectStorage } from "../../../adapters/s3/index.ts";
import { checkTargetFolder, readKeyOutside, requireEncryption } from "../../../archive/backup-places.ts";
import type { BackupDestination, FinishedRun } from "../../../archive/backup-records.ts";
import { messageOf } from "../../../archive/file-errors.ts";
import { RefusedError } from "../../../runtime/command-errors.ts";
import { AdministrationError } from "../../api/actor.ts";
import { isPresent } from "./missing-files.ts";

/** Well below the time that the command line waits. */
const PROBE_MS = 20_000;

/** @throws RefusedError or a system error unless backups can be written there */
export async function prepareTarget(data: string, destination: BackupDestination, s3?: S3Access): Promise<void> {
  const { folder, keyFile, allowUnencrypted } = destination;
  requireEncryption(folder, keyFile, allowUnencrypted);
  if (keyFile !== null) readKeyOutside(data, keyFile);
  if (isUrl(folder)) return probeBucket(folder, s3);
  // Asynchronous, so that a hung mount blocks this request and not the manager.
  await access(folder).catch(() => undefined);
  const warning = checkTargetFolder(data, folder);
  if (warning !== undefined) throw new RefusedError(`${warning}; choose another folder`);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await access(folder, constants.W_OK);
}

async function probeBucket(folder: string, s3: S3Access | undefined): Promise<void> {
  if (s3 === undefined) throw new RefusedError(S3_ACCESS_MISSING);
  const storage = openObjectStorage(s3, AbortSignal.timeout(PROBE_MS));
  try {
    await storage.list(folder);
    // A policy may allow the listing of the folder, but not that of a name in it, which each backup needs.
    await storage.find(`${folder}/write-check`);
    await storage.checkWritable(`${folder}/write-check`);
  } catch (error) {
    throw new RefusedError(messageOf(error));
  }
}

/** A file that was moved, or is on another manager's host, is not a damaged one. */
export async function requireFiles(data: string, run: FinishedRun): Promise<void> {
  const { file, isEncrypted, keyFile } = run;
  const refusal = (cause: string) => new AdministrationError("refused", `${cause}. Use redoubt backup verify instead.`);
  if (isEncrypted && keyFile === undefined) throw refusal("The key file of this backup was not recorded");
  if (isUrl(file) && !(await isPresent(data, run))) throw refusal(`The active manager cannot read ${file}`);
  for (const path of [file, keyFile])
    if (path !== undefined && !isUrl(path))
      await access(path, constants.R_OK).catch(() => {
        throw refusal(`The active manager's host cannot read ${path}`);
      });
}
