/**
 * Installs conda-forge's PostgreSQL with micromamba, once per user, into a cache that concurrent starts share.
 *
 * A conda environment cannot be moved, so each attempt installs into a folder of its own, and a link with a fixed name
 * publishes the finished one. An attempt that is killed therefore leaves nothing that looks complete.
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, mkdir, mkdtemp, readFile, rm, stat, symlink, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { takeLock } from "../../supervisor/process-lock.ts";
import { makeReadable } from "../native-files.ts";
import { namesIn } from "./build.ts";

const run = promisify(execFile);

/** Exact versions, newest first. New data folders get the first; the others open folders of their major version. */
const VERSIONS = ["18.6", "17.10", "16.14", "15.18", "14.23"];
const INSTALL_TIMEOUT_MS = 300_000;
const LOCK_POLL_MS = 200;
/** A machine without a network should not wait for the same failure at every start. */
const RETRY_AFTER_MS = 600_000;

export interface CondaOptions {
  readonly cache: string;
  /** Path of the program; undefined when the machine has none. */
  readonly micromamba: string | undefined;
  /** For micromamba, which takes its proxy and certificate settings from it. */
  readonly environment: NodeJS.ProcessEnv;
  readonly onLog: (line: string) => void;
  readonly signal?: AbortSignal | undefined;
}

export const condaVersion = (major: number | undefined): string | undefined =>
  VERSIONS.find((version) => major === undefined || version.startsWith(`${major}.`));

/**
 * @returns the folder of the programs; undefined when they are not cached and there is no micromamba
 * @throws Error when the installation fails or the cache cannot be trusted
 */
export async function condaPrograms(version: string, options: CondaOptions): Promise<string | undefined> {
  const { cache, micromamba } = options;
  const published = join(cache, `postgresql-${version}-${process.arch}`);
  const programs = join(published, "environment", "bin");
  const isInstalled = (): boolean => existsSync(join(programs, "postgres"));
  if (isInstalled()) {
    await checkCache(cache);
    return programs;
  }
  if (micromamba === undefined) return undefined;
  if ((await mkdir(cache, { recursive: true })) !== undefined) await chmod(cache, 0o755);
  await checkCache(cache);
  const release = await lock(`${published}.lock`, options);
  try {
    if (!isInstalled()) await install(micromamba, version, published, options);
  } finally {
    release();
  }
  return programs;
}

/** Programs that another user could have replaced are never run. */
async function checkCache(cache: string): Promise<void> {
  const { uid, mode } = await stat(cache);
  if (uid !== (process.getuid?.() ?? uid) || (mode & 0o022) !== 0)
    throw new Error(`the cache ${cache} belongs to another user or is writable by others`);
}

async function lock(file: string, { onLog, signal }: CondaOptions): Promise<() => void> {
  const deadline = performance.now() + INSTALL_TIMEOUT_MS;
  for (let isFirst = true; ; isFirst = false) {
    const attempt = takeLock(file, "install");
    if (attempt.taken) return attempt.release;
    const { pid } = attempt.holder;
    if (isFirst) onLog(`waiting for process ${pid}, which is installing PostgreSQL`);
    if (performance.now() > deadline) throw new Error(`process ${pid} has not finished installing it`);
    await pause(LOCK_POLL_MS, undefined, { signal });
  }
}

async function install(micromamba: string, version: string, published: string, options: CondaOptions): Promise<void> {
  const { cache, environment, onLog, signal } = options;
  const failureFile = `${published}.failed`;
  await throwRecentFailure(failureFile);
  const prefix = `${basename(published)}.attempt-`;
  const leftovers = namesIn(cache).filter((name) => name.startsWith(prefix));
  for (const path of [published, failureFile, ...leftovers.map((name) => join(cache, name))]) await remove(path);

  onLog(`installing PostgreSQL ${version} from conda-forge into ${cache} (once, about 170 MB)`);
  const attempt = await mkdtemp(join(cache, prefix));
  const downloads = join(attempt, "downloads");
  // Copies, because links would lead into the downloads or into the user's own package cache.
  const flags = ["--yes", "--quiet", "--always-copy", "--override-channels", "--channel", "conda-forge"];
  const places = ["--root-prefix", downloads, "--prefix", join(attempt, "environment")];
  try {
    await run(micromamba, ["create", ...flags, ...places, `postgresql==${version}`], {
      env: environment,
      timeout: INSTALL_TIMEOUT_MS,
      signal,
    });
    await remove(downloads);
    await makeReadable(attempt);
    await symlink(basename(attempt), published);
  } catch (error) {
    await remove(attempt);
    signal?.throwIfAborted();
    const reason = reasonOf(error as Error);
    await writeFile(failureFile, reason).catch(() => undefined);
    throw new Error(reason, { cause: error });
  }
}

async function throwRecentFailure(file: string): Promise<void> {
  const found = await stat(file).catch(() => undefined);
  if (found === undefined || Math.abs(Date.now() - found.mtimeMs) > RETRY_AFTER_MS) return;
  throw new Error(`${await readFile(file, "utf8")} (less than ten minutes ago; delete ${file} to retry now)`);
}

function reasonOf({ killed, stderr, message }: Error & { killed?: boolean; stderr?: string }): string {
  if (killed) return `micromamba did not finish within ${INSTALL_TIMEOUT_MS / 1000} s`;
  if (!stderr?.trim()) return message;
  return `micromamba failed: ${stderr.trim().replace(/\s+/g, " ").slice(-300)}`;
}

const remove = (path: string): Promise<void> => rm(path, { recursive: true, force: true, maxRetries: 3 });
