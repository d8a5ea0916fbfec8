/**
 * Gives a stored bundle of format 1 a contract of the current shape. It only adds files, so the bundle keeps its hash, and a
 * crash at any point leaves it to be migrated again.
 */
import { chmodSync, existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { migrateContract } from "@redoubt/application/internal";
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { succeeds } from "../../adapters/try-or.ts";
import {
  MIGRATED_CHECKSUM,
  MIGRATED_CONTRACT,
  migratedChecksum,
  readManifest,
  readMigratedContract,
  verifyBundle,
} from "../load-application.ts";
import { acceptanceCodeOf } from "../trusted-code/acceptance-code.ts";

const needsMigration = (directory: string): boolean =>
  readManifest(directory).format === 1 && !succeeds(() => readMigratedContract(directory));

/** Returns false if there was nothing to do. Throws for a damaged bundle. */
export function migrateBundle(directory: string): boolean {
  if (!needsMigration(directory)) return false;
  verifyBundle(directory);
  const read = (file: string): string => readFileSync(join(directory, file), "utf8");
  const contract = migrateContract(JSON.parse(read("contract.json")));
  const text = JSON.stringify({ ...contract, acceptanceCode: acceptanceCodeOf(read("acceptance.mjs"), contract) });
  // Servers with user IDs of their own must be able to read them whenever they can read the rest.
  const mode = statSync(join(directory, "contract.json")).mode & 0o777;
  const options = { mode, isShared: true, prepare: (draft: string) => chmodSync(draft, mode) };
  replaceFile(join(directory, MIGRATED_CONTRACT), text, options);
  replaceFile(join(directory, MIGRATED_CHECKSUM), migratedChecksum(directory, text), options);
  return true;
}

/** A bundle that is damaged, or was never deployed, must not keep the others from being served. So it is only reported. */
export function migrateBundles(applications: string, print: (line: string) => void): void {
  const hashes = existsSync(applications) ? readdirSync(applications) : [];
  for (const hash of hashes.filter((name) => /^[0-9a-f]{64}$/.test(name)))
    try {
      migrateBundle(join(applications, hash));
    } catch (error) {
      print(`warning: the bundle ${hash.slice(0, 12)} cannot be loaded: ${(error as Error).message}`);
    }
}
