/** The credentials for backups in a bucket: those of the command's environment, or those that the schedule has stored. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { S3_ACCESS_MISSING, type S3Access, s3AccessSchema } from "@redoubt/shared";
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { readS3Environment } from "../env.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { readNodeFile } from "../runtime/configuration/node-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";

export function storedAccess(data: string): S3Access | undefined {
  const file = dataLayout(data).bucketAccess;
  if (!existsSync(file)) return undefined;
  try {
    return s3AccessSchema.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    throw new RefusedError(`${file} is unreadable or invalid; set the backup schedule again`);
  }
}

/** Undefined removes the credentials. */
export function storeAccess(data: string, access: S3Access | undefined): void {
  const file = dataLayout(data).bucketAccess;
  if (access === undefined) rmSync(file, { force: true });
  else replaceFile(file, `${JSON.stringify(access)}\n`, { mode: 0o600, folderMode: 0o700 });
}

/** The manager's processes inherit no variables of S3, so they always use the stored credentials. */
export function accessFor(data: string): S3Access {
  const access = readS3Environment() ?? storedAccess(data);
  if (access === undefined) throw new RefusedError(S3_ACCESS_MISSING);
  return access;
}

/** Where a backup's name is valid: on an S3 server, or else on this host. */
export const siteOf = (data: string, access?: S3Access): string =>
  access ? (access.endpoint ?? `Amazon S3 in ${access.region}`) : (readNodeFile(data)?.name ?? "the first host");
