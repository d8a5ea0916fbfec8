/**
 * The old and the new secrets of a rotation that is in progress. The file is in the authority's folder on every manager's
 * host before anything is replaced, so any manager can continue, and both versions are accepted while it exists.
 */
import { createPublicKey } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";

export const STAGED_FILE = "rotation.json";
export const AUTHORITY_CERTIFICATE = "ca/certificate.pem";
export const MEMBERSHIP_PRIVATE_KEY = "ca/membership-key.pem";

/** Contents by path in the data folder. */
const files = z.record(z.string(), z.string());
const stagedSchema = z.object({ id: z.string(), before: files, meanwhile: files, after: files });
export type StagedSecrets = z.infer<typeof stagedSchema>;

export function readStaged(authorityFolder: string): StagedSecrets | undefined {
  const file = join(authorityFolder, STAGED_FILE);
  if (!existsSync(file)) return undefined;
  try {
    return stagedSchema.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    // The parser's message could quote a secret.
    throw new Error(`${file} is damaged`);
  }
}

/** The old and the new content of a file that is being replaced; otherwise nothing. */
export function stagedVersions(authorityFolder: string, path: string): string[] {
  const staged = readStaged(authorityFolder);
  return [staged?.before[path], staged?.after[path]].filter((text) => text !== undefined);
}

/** The private membership keys that are valid, the one in use first. */
export function membershipKeys(authorityFolder: string): string[] {
  const current = readFileSync(join(authorityFolder, "membership-key.pem"), "utf8");
  return [...new Set([current, ...stagedVersions(authorityFolder, MEMBERSHIP_PRIVATE_KEY)])];
}

/** What agents verify memberships with. */
export const publicMembershipKeys = (authorityFolder: string): string =>
  membershipKeys(authorityFolder)
    .map((key) => createPublicKey(key).export({ type: "spki", format: "pem" }))
    .join("");
