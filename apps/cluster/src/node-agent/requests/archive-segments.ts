/**
 * Moves the segments that a replica has dropped to the archive folder (docs/operate/retention.md). A segment is deleted only after its copy
 * is durable and has been read back. The work runs in the background, because the folder may be a hung mount.
 */
import { hash } from "node:crypto";
import { constants } from "node:fs";
import { access, mkdir, open, readFile, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { DROPPED_SUFFIX, realDisk, SnapshotFolder } from "../../adapters/journal/index.ts";
import { fileError, messageOf } from "../../archive/file-errors.ts";
import { defineOperation } from "../../runtime/calls/operation.ts";
import { dataLayout } from "../../runtime/data-layout.ts";

/** Eight times a replica's segment. A compromised replica may have put anything there. */
const SEGMENT_BYTES_MAX = 64 * 1024 * 1024;
const HUNG_MS = 60_000;
const PROBLEM_LENGTH_MAX = 1_500;
const READ_FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

const path = z.string().startsWith("/").max(1_024);
const orderSchema = z.object({
  server: z.string().regex(/^state-replica-\d+$/),
  cluster: z.string().max(256),
  folder: path,
});
type Order = z.infer<typeof orderSchema>;

/** Fails if the folder cannot be used. */
export const checkArchiveFolder = defineOperation("retention.check", path, z.null(), { isRepeatable: true });

/** Starts the archiving unless it is running. Returns why the last attempt failed, or null. */
export const archiveSegments = defineOperation(
  "retention.archive",
  orderSchema,
  z.string().max(PROBLEM_LENGTH_MAX).nullable(),
  { isRepeatable: true },
);

interface Job {
  readonly folder: string;
  problem: string | null;
  /** When it last made progress; undefined once it has ended. */
  activeAtMs: number | undefined;
}

export class SegmentArchiver {
  readonly #data: string;
  readonly #node: string;
  /** By replica. */
  readonly #jobs = new Map<string, Job>();

  constructor({ data, node }: { readonly data: string; readonly node: string }) {
    this.#data = data;
    this.#node = node;
  }

  /** The folder is never created: if it is missing, a network mount may be. */
  async check(folder: string): Promise<null> {
    try {
      if (!(await stat(folder)).isDirectory()) throw new Error(`${folder} is not a folder`);
      if (join(await realpath(folder), "/").startsWith(join(await realpath(this.#data), "/")))
        throw new Error(`${folder} is inside the data folder`);
      await access(folder, constants.W_OK);
      return null;
    } catch (error) {
      throw fileError(error, "write", folder);
    }
  }

  order(order: Order): string | null {
    const { server, folder } = order;
    const last = this.#jobs.get(server);
    if (last?.activeAtMs !== undefined)
      return performance.now() - last.activeAtMs > HUNG_MS ? `${last.folder} does not respond` : last.problem;
    const job: Job = { folder, problem: last?.folder === folder ? last.problem : null, activeAtMs: performance.now() };
    this.#jobs.set(server, job);
    void this.#run(order, job);
    return job.problem;
  }

  async #run({ server, cluster, folder }: Order, job: Job): Promise<void> {
    try {
      await this.check(folder);
      const journal = dataLayout(this.#data).journal(this.#node, server);
      const names = await new SnapshotFolder(journal).dropped().catch((error: NodeJS.ErrnoException) => {
        if (error.code !== "ENOENT") throw error;
        return [];
      });
      // A restored cluster has the original's name and policy, but another history from then on.
      const own = `${cluster.replace(/[^\w-]/g, "_")}-${hash("sha256", await realpath(this.#data), "hex").slice(0, 8)}`;
      for (const name of names) {
        const bytes = await readSegment(join(journal, name));
        const target = await makeFolders(folder, [own, server]);
        await store(target, name.slice(0, -DROPPED_SUFFIX.length), bytes);
        await rm(join(journal, name), { force: true });
        job.activeAtMs = performance.now();
        job.problem = null;
      }
      job.problem = null;
    } catch (error) {
      job.problem = messageOf(fileError(error, "write", folder)).slice(0, PROBLEM_LENGTH_MAX);
    }
    job.activeAtMs = undefined;
  }
}

/** The replica could make the agent copy a file that the replica may not read, or block it with a pipe. */
async function readSegment(file: string): Promise<Buffer> {
  const handle = await open(file, READ_FLAGS).catch((error: unknown) => Promise.reject(fileError(error, "read", file)));
  try {
    const found = await handle.stat();
    if (!found.isFile() || found.size > SEGMENT_BYTES_MAX) throw new Error(`${file} is not a segment`);
    const bytes = Buffer.alloc(found.size);
    const { bytesRead } = await handle.read(bytes, 0, bytes.length, 0);
    if (bytesRead !== bytes.length) throw new Error(`${file} could not be read completely`);
    return bytes;
  } catch (error) {
    throw fileError(error, "read", file);
  } finally {
    await handle.close();
  }
}

async function makeFolders(parent: string, [name, ...below]: readonly string[]): Promise<string> {
  if (name === undefined) return parent;
  await mkdir(join(parent, name), { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EEXIST") throw error;
  });
  await realDisk.syncDirectory(parent);
  return makeFolders(join(parent, name), below);
}

/** A rebuilt or restored replica uses segment numbers again, so the name includes the start of the file's SHA-256. */
async function store(folder: string, name: string, bytes: Buffer): Promise<void> {
  const file = join(folder, name.replace(".", `-${hash("sha256", bytes, "hex").slice(0, 16)}.`));
  const draft = `${file}.part`;
  try {
    await rm(draft, { force: true });
    await writeFile(draft, bytes, { mode: 0o600, flag: "wx", flush: true });
    if (!(await readFile(draft)).equals(bytes)) throw new Error(`${draft} differs from what was written`);
    await rename(draft, file);
    await realDisk.syncDirectory(folder);
  } catch (error) {
    await rm(draft, { force: true }).catch(() => undefined);
    throw error;
  }
}
