/** A manager's host records digests of the keys that it has used, to recognize another cluster's key, or one that was rotated. */
import { createHash, createPublicKey } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { MEMBERSHIP_PRIVATE_KEY, STAGED_FILE } from "../../../adapters/certificates/staged-secrets.ts";
import { tryWrite } from "../../../adapters/disk/file-systems.ts";
import { replaceFile } from "../../../adapters/disk/replace-file.ts";
import { tryOr } from "../../../adapters/try-or.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import type { LostKey } from "../../../runtime/identity/keys.ts";
import { parseUserKeys } from "../../../traffic-regulator/end-users/user-keys.ts";

interface KeyFile {
  readonly path: string;
  /** A part that no rotation changes. Throws if the file is damaged. */
  readonly constantOf?: (text: string) => string | Buffer;
  /** The file with its public key. */
  readonly publicPath?: string;
}

const KEY_FILES: readonly KeyFile[] = [
  { path: dataLayout("").userKey, constantOf: (text) => parseUserKeys(text).digests },
  { path: "secrets/auth-secret", constantOf: (text) => text.slice(text.lastIndexOf("\n") + 1) },
  { path: "ca/key.pem", publicPath: "ca/certificate.pem" },
  { path: MEMBERSHIP_PRIVATE_KEY, publicPath: `${MEMBERSHIP_PRIVATE_KEY}.pub` },
];

/** By path. The current version is the last. */
const recordsSchema = z.record(z.string(), z.object({ constant: z.string(), versions: z.array(z.string()) }));
type Records = z.infer<typeof recordsSchema>;

const digestOf = (value: string | Buffer): string => createHash("sha256").update(value).digest("hex");
const textOf = (data: string, path: string): string => readFileSync(join(data, path), "utf8").trim();
/** A rotation replaces the files one after another, and may write some twice. */
const isRotating = (data: string): boolean => existsSync(join(dataLayout(data).authority, STAGED_FILE));

const readRecords = (data: string): Records =>
  tryOr(() => recordsSchema.parse(JSON.parse(readFileSync(dataLayout(data).keyRecords, "utf8"))), {});

interface Key {
  readonly constant: string;
  readonly version: string;
}

const keyOf = ({ constantOf }: KeyFile, text: string): Key => ({
  constant: constantOf ? digestOf(constantOf(text)) : "",
  version: digestOf(text),
});

/** Undefined if the file is missing or damaged. */
const presentKey = (data: string, file: KeyFile): Key | undefined =>
  tryOr(() => keyOf(file, textOf(data, file.path)), undefined);

function isPair(data: string, path: string, publicPath: string): boolean {
  const keyIn = (file: string) => createPublicKey(textOf(data, file));
  return tryOr(() => keyIn(path).equals(keyIn(publicPath)), false);
}

function problemOf(data: string, file: KeyFile, known: Records[string]): LostKey | undefined {
  const { path, publicPath } = file;
  const present = presentKey(data, file);
  if (present === undefined) return { path, problem: "is damaged" };
  if (present.constant !== known.constant) return { path, problem: "is not this cluster's" };
  if (isRotating(data)) return undefined;
  const isCurrent = present.version === known.versions.at(-1);
  if (!isCurrent && known.versions.includes(present.version))
    return { path, problem: "is a copy from before a rotation" };
  if (publicPath === undefined || isPair(data, path, publicPath)) return undefined;
  const [wrong, right] = isCurrent ? [publicPath, path] : [path, publicPath];
  return { path: wrong, problem: `is not the counterpart of ${right}` };
}

/** @param lost paths that are known to be missing */
export function replacedKeys(data: string, lost: readonly string[]): LostKey[] {
  const records = readRecords(data);
  return KEY_FILES.flatMap((file) => {
    const known = records[file.path];
    if (known === undefined || lost.some((path) => path === file.path || path === file.publicPath)) return [];
    return problemOf(data, file, known) ?? [];
  });
}

/** Call only while no key has a problem. */
export function recordKeys(data: string): void {
  if (!isRotating(data)) record(data, (file) => presentKey(data, file));
}

/** Call before a rotation ends. Otherwise an old key that is put back before the next check would pass as the current one. */
export function recordRotatedKeys(data: string, texts: Readonly<Record<string, string>>): void {
  record(data, (file) => {
    const text = texts[file.path];
    return text === undefined ? undefined : keyOf(file, text.trim());
  });
}

function record(data: string, currentKey: (file: KeyFile) => Key | undefined): void {
  const known = readRecords(data);
  const records = { ...known };
  for (const file of KEY_FILES) {
    const key = currentKey(file);
    if (key === undefined) continue;
    const { constant = key.constant, versions = [] } = known[file.path] ?? {};
    records[file.path] = { constant, versions: [...new Set([...versions, key.version])] };
  }
  if (!isDeepStrictEqual(records, known))
    tryWrite(() => replaceFile(dataLayout(data).keyRecords, JSON.stringify(records), { mode: 0o600 }));
}
