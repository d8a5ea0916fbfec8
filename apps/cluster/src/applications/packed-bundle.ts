/** A bundle as one piece of data, for uploads and for storage in a database: its files as a JSON object, compressed with gzip. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { z } from "zod";
import { succeeds } from "../adapters/try-or.ts";
import { openBundle } from "./bundle-access.ts";
import {
  BUNDLE_FILES,
  bundleHash,
  type Digests,
  filesOf,
  loadApplication,
  readManifest,
  SERVED_FILES,
  STORED_WORKERS,
  sha256,
} from "./load-application.ts";
import { migrateBundle } from "./migration/migrate-bundle.ts";

/** Bytes of an uploaded bundle, compressed. @limit Administration */
export const PACKED_BYTES_MAX = 16 * 2 ** 20;
/** Bytes of an uploaded bundle, uncompressed. @limit Administration */
const UNPACKED_BYTES_MAX = 64 * 2 ** 20;

/** The data is not the expected bundle. */
export class InvalidBundle extends Error {}

const filesSchema = z.union([
  z.record(z.enum(BUNDLE_FILES), z.string()),
  z.strictObject({
    ...Object.fromEntries(SERVED_FILES.map((name) => [name, z.string()])),
    workers: z.record(z.enum(STORED_WORKERS), z.hash("sha256")),
  }),
]);
const contractSchema = z.object({
  name: z.string(),
  title: z.string(),
  version: z.int(),
  operations: z.record(z.string(), z.object({})),
  objects: z.record(z.string(), z.object({})),
});

interface Contents {
  /** Their texts, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** Only of a bundle of format 1. */
  readonly workers?: Digests | undefined;
}

async function readContents(directory: string): Promise<Contents> {
  const manifest = readManifest(directory);
  const texts = filesOf(manifest).map(async (name) => [name, await readFile(join(directory, name), "utf8")]);
  const files = Object.fromEntries(await Promise.all(texts));
  if (manifest.format !== 1) return { files };
  return { files, workers: Object.fromEntries(STORED_WORKERS.map((name) => [name, manifest.files[name]])) };
}

/** Throws InvalidBundle if the bundle is too large. */
export async function packBundle(directory: string): Promise<Buffer> {
  const { files, workers } = await readContents(directory);
  const plain = Buffer.from(JSON.stringify({ ...files, workers }));
  const packed = await promisify(gzip)(plain);
  if (plain.length > UNPACKED_BYTES_MAX || packed.length > PACKED_BYTES_MAX) throw tooLarge();
  return packed;
}

const tooLarge = (): InvalidBundle =>
  new InvalidBundle(
    `the bundle is too large: at most ${UNPACKED_BYTES_MAX / 2 ** 20} MiB expected, and ${PACKED_BYTES_MAX / 2 ** 20} MiB compressed`,
  );

/** Stores it as `applications/<hash>`, in place of a damaged copy. Throws InvalidBundle before anything is written. */
export async function unpackBundle(packed: Uint8Array, hash: string, applications: string): Promise<void> {
  const contents = await contentsOf(packed);
  const found = bundleHash(digestsOf(contents));
  if (found !== hash) throw new InvalidBundle(`the files have the hash ${found}, not ${hash}`);
  await storeBundle(contents, applications);
}

/** Stores a bundle with the code of `applications/<source>` and this contract, and returns its hash. */
export async function deriveBundle(source: string, contract: object, applications: string): Promise<string> {
  const { files } = await readContents(join(applications, source));
  const contents = { files: { "sources.json": "{}", ...files, "contract.json": JSON.stringify(contract) } };
  await storeBundle(contents, applications);
  return bundleHash(digestsOf(contents));
}

const digestsOf = ({ files, workers }: Contents): Digests => ({
  ...Object.fromEntries(Object.entries(files).map(([name, text]) => [name, sha256(text)])),
  ...workers,
});

async function storeBundle(contents: Contents, applications: string): Promise<void> {
  const files = digestsOf(contents);
  const hash = bundleHash(files);
  const contract = contents.files["contract.json"] ?? "";
  const { name, title, version } = parse(contractSchema, contract, "contract.json is not a contract");
  const directory = join(applications, hash);
  if (isIntactBundle(directory)) return;
  await mkdir(applications, { recursive: true });
  const work = await mkdtemp(join(applications, ".unpacking-"));
  try {
    const draft = join(work, hash);
    await mkdir(draft, { mode: 0o700 });
    const manifest = { format: contents.workers ? 1 : 2, name, title, version, hash, files };
    const all = { ...contents.files, "manifest.json": `${JSON.stringify(manifest, null, 2)}\n` };
    for (const [file, text] of Object.entries(all)) await writeFile(join(draft, file), text, { flush: true });
    migrateBundle(draft);
    openBundle(draft, applications);
    if (existsSync(directory) && !isIntactBundle(directory)) await rm(directory, { recursive: true, force: true });
    await rename(draft, directory).catch((error: unknown) => {
      // The same bundle may have arrived twice.
      if (!isIntactBundle(directory)) throw error;
    });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

export function isIntactBundle(directory: string): boolean {
  return succeeds(() => loadApplication(directory));
}

async function contentsOf(packed: Uint8Array): Promise<Contents> {
  const plain = await promisify(gunzip)(packed, { maxOutputLength: UNPACKED_BYTES_MAX }).catch(
    ({ code }: NodeJS.ErrnoException) => {
      throw code === "ERR_BUFFER_TOO_LARGE" ? tooLarge() : new InvalidBundle("complete gzip data expected");
    },
  );
  const problem = `exactly these files expected: ${BUNDLE_FILES.join(", ")}`;
  const { workers, ...files } = parse<{ workers?: Digests }>(
    filesSchema as z.ZodType<object>,
    plain.toString("utf8"),
    problem,
  );
  return { files, workers };
}

function parse<Value>(schema: z.ZodType<Value>, text: string, problem: string): Value {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw new InvalidBundle(problem);
  }
}
