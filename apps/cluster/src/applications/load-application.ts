/**
 * Loads an application bundle, a folder named by the hash of its contents. Every file is verified against the manifest,
 * and the manifest against the folder name, so a node that was given one hash cannot run other code.
 */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { ContractJson } from "@redoubt/application/internal";
import { z } from "zod";
import { tryOr } from "../adapters/try-or.ts";

/** What servers read of a bundle. */
export const SERVED_FILES = ["contract.json", "execution.mjs", "acceptance.mjs"] as const;
/** The files of a bundle besides the manifest. */
export const BUNDLE_FILES = [...SERVED_FILES, "sources.json"] as const;
export type BundleFile = (typeof BUNDLE_FILES)[number];
const STORED_TEST_PROGRAM = "acceptance-worker.mjs";
/** A bundle of format 1 has these instead of its sources. Serving it needs only their digests, for its hash. */
export const STORED_WORKERS = ["execution-worker.mjs", "execution-watch.cjs", STORED_TEST_PROGRAM] as const;
/**
 * What a bundle of format 1 is served by, and its checksum. The hash cannot cover them, so they are never copied: each host
 * derives its own from the verified files (migration/migrate-bundle.ts).
 */
export const MIGRATED_CONTRACT = "migrated-contract.json";
export const MIGRATED_CHECKSUM = "migrated-contract.sha256";

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const described = { name: z.string(), title: z.string(), version: z.int(), hash: digest };
const manifestSchema = z.discriminatedUnion("format", [
  z.strictObject({
    format: z.literal(1),
    ...described,
    files: z.record(z.enum([...SERVED_FILES, ...STORED_WORKERS]), digest),
  }),
  z.strictObject({ format: z.literal(2), ...described, files: z.record(z.enum(BUNDLE_FILES), digest) }),
]);

/** `manifest.json` of a bundle: what it is, and the SHA-256 of every file. */
export type ApplicationManifest = z.output<typeof manifestSchema>;
export type Digests = Readonly<Partial<Record<string, string>>>;

export interface LoadedApplication {
  /** Content address: 64 hexadecimal digits. The `applicationVersion` of tickets. */
  readonly hash: string;
  readonly directory: string;
  readonly contract: ContractJson;
  /** The name of the file with that contract. Default: `contract.json`. */
  readonly contractFile?: string;
  /** It is loaded only for replays. */
  readonly isCandidate?: boolean;
}

export const sha256 = (bytes: string | Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** The content address of a bundle: SHA-256 over the names and digests of its files. */
export const bundleHash = (files: Digests): string =>
  sha256(
    [...BUNDLE_FILES, ...STORED_WORKERS].map((name) => (name in files ? `${name} ${files[name]}\n` : "")).join(""),
  );

/** Reads a bundle's manifest without verifying its files. */
export const readManifest = (directory: string): ApplicationManifest =>
  manifestSchema.parse(JSON.parse(readFileSync(join(directory, "manifest.json"), "utf8")));

/** What a copy of the bundle needs besides the manifest. */
export const filesOf = ({ files }: ApplicationManifest): BundleFile[] => BUNDLE_FILES.filter((name) => name in files);

/** Throws an error that names the file if the bundle does not match its manifest and its folder's name. */
export function verifyBundle(directory: string): ApplicationManifest {
  const manifest = readManifest(directory);
  const digests: Digests = manifest.files;
  for (const name of filesOf(manifest))
    if (sha256(readFileSync(join(directory, name))) !== digests[name])
      throw new Error(`${join(directory, name)} does not match the checksum in its manifest`);
  const hash = bundleHash(digests);
  if (hash !== manifest.hash || hash !== basename(directory)) throw new Error(`${directory} is not the bundle ${hash}`);
  return manifest;
}

/** The path of the test program in a bundle of format 1. Undefined unless it is there and intact. */
export function storedTestProgram(directory: string): string | undefined {
  const path = join(directory, STORED_TEST_PROGRAM);
  return tryOr(() => {
    const digests: Digests = verifyBundle(directory).files;
    return sha256(readFileSync(path)) === digests[STORED_TEST_PROGRAM] ? path : undefined;
  }, undefined);
}

/** Raise it when the conversion changes, so that each host converts again and all serve the same contract. */
const CONVERSION = 2;

export const migratedChecksum = (directory: string, text: string): string =>
  sha256(`${CONVERSION} ${basename(directory)}${text}`);

/** Throws if it is missing, damaged or of another bundle. */
export function readMigratedContract(directory: string): string {
  const text = readFileSync(join(directory, MIGRATED_CONTRACT), "utf8");
  if (migratedChecksum(directory, text) !== readFileSync(join(directory, MIGRATED_CHECKSUM), "utf8"))
    throw new Error(`${join(directory, MIGRATED_CONTRACT)} does not match its checksum`);
  return text;
}

/** Throws unless the bundle is intact and can be served. */
export function loadApplication(directory: string): LoadedApplication {
  const { hash, format } = verifyBundle(directory);
  const contractFile = format === 1 ? MIGRATED_CONTRACT : "contract.json";
  const text = format === 1 ? readMigratedContract(directory) : readFileSync(join(directory, contractFile), "utf8");
  return { hash, directory, contract: JSON.parse(text) as ContractJson, contractFile };
}
