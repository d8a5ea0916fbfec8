/**
 * Chooses and prepares the folder of an instance: `cluster/` (PostgreSQL's data directory), `password` and `postgres.log`.
 *
 * If the database user cannot enter the requested folder (root's data below /root, for example), the data goes into a
 * substitute folder (kept-directory.ts), and the file `location` in the requested folder points to it. Nothing else refers
 * to the substitute, so a folder that is deleted and created again starts with empty databases.
 */
import { execFile } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { chmod, chown, link, lstat, mkdir, open, readdir, readFile, rename, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import { keptDirectory, TIDIED } from "./kept-directory.ts";
import { isAlive, processesWorkingIn, signalProcess, waitForEnd } from "./processes.ts";
import { canUse, type UserIds } from "./unprivileged-user.ts";

const run = promisify(execFile);
const initTimeoutMs = 120_000;
/** Beside the data, in the folder of the instance. */
export const LOG_FILE = "postgres.log";

/** Superuser of every instance this program creates. */
export const databaseUser = "redoubt";
/** Postgres inherits none of the caller's environment. */
export const postgresEnvironment = { PATH: "/usr/bin:/bin", LANG: "C", LC_ALL: "C", TZ: "UTC" };

export interface DataFolder {
  /** The requested folder, or its substitute. */
  readonly path: string;
  /** Postgres's data folder inside it. */
  readonly cluster: string;
  readonly password: string;
  readonly logFile: string;
}

/**
 * Chooses the folder, and runs initdb in it if it holds no data yet.
 * @param programs the folder that holds initdb
 * @param template the folder of a stopped instance, which is copied instead
 */
export async function prepareDataFolder(
  wanted: string,
  programs: string,
  ids: UserIds,
  onLog: (line: string) => void,
  template?: string,
): Promise<DataFolder> {
  const path = await chooseFolder(resolve(wanted), ids, onLog);
  if (!isInitialised(path)) await initialise(path, programs, ids, template);
  return openFolder(path);
}

/** The folder, if it has been prepared before; otherwise undefined. */
export async function preparedDataFolder(wanted: string, ids: UserIds): Promise<DataFolder | undefined> {
  const pointer = join(resolve(wanted), "location");
  const path = existsSync(pointer) ? await locate(pointer) : resolve(wanted);
  if (!isInitialised(path)) return undefined;
  await refuseForeignFolder(path, ids);
  return openFolder(path);
}

const isInitialised = (path: string): boolean => existsSync(join(path, "cluster", "PG_VERSION"));

async function openFolder(path: string): Promise<DataFolder> {
  const password = (await readFile(join(path, "password"), "utf8")).trim();
  return { path, cluster: join(path, "cluster"), password, logFile: join(path, LOG_FILE) };
}

async function chooseFolder(wanted: string, ids: UserIds, onLog: (line: string) => void): Promise<string> {
  // Parent folders get the default mode, because the database user must be able to traverse them.
  await mkdir(dirname(wanted), { recursive: true });
  await mkdir(wanted, { recursive: true, mode: 0o700 });
  const pointer = join(wanted, "location");
  if (existsSync(pointer)) {
    const chosen = await locate(pointer);
    if (!existsSync(chosen))
      throw new Error(`${pointer} names ${chosen}, where this database was stored, but that folder is missing`);
    await refuseForeignFolder(chosen, ids);
    return keepForGood(chosen, pointer, ids, onLog);
  }
  await own(wanted, ids);
  if (await canUse(wanted, ids)) return wanted;
  if (process.getuid?.() === 0) await chown(wanted, 0, 0);

  const stem = `redoubt-postgres-${createHash("sha256").update(wanted).digest("hex").slice(0, 16)}-`;
  await removeLeftovers(stem, ids);
  const chosen = join(await keptDirectory(), stem + randomBytes(8).toString("hex"));
  await mkdir(chosen, { mode: 0o700 });
  await own(chosen, ids);
  if (!(await canUse(chosen, ids))) {
    throw new Error(`the user who runs Postgres (uid ${ids.uid}) can use neither ${wanted} nor ${chosen}`);
  }
  await createFile(pointer, `${chosen}\n`, {});
  onLog(`the user who runs Postgres (uid ${ids.uid}) cannot enter ${wanted}: its data is kept in ${chosen} instead`);
  return chosen;
}

/** Resolves the file `location`. If a move to permanent storage was interrupted, the data may already be there. */
async function locate(pointer: string): Promise<string> {
  const named = (await readFile(pointer, "utf8")).trim();
  const moved = join(await keptDirectory(), basename(named));
  return !existsSync(named) && existsSync(moved) ? moved : named;
}

/** Moves a database out of a temporary directory, unless it is running or the target is on another file system. */
async function keepForGood(
  chosen: string,
  pointer: string,
  ids: UserIds,
  onLog: (line: string) => void,
): Promise<string> {
  const kept = join(await keptDirectory(), basename(chosen));
  if (dirname(chosen) !== TIDIED || kept === chosen) return chosen;
  if ((await processesWorkingIn(join(chosen, "cluster"), ids)).length > 0) return chosen;
  try {
    await rename(chosen, kept);
  } catch (error) {
    onLog(
      `${chosen} holds a database that the system may delete as a temporary file; it could not be moved to ${kept}: ${error}`,
    );
    return chosen;
  }
  await createFile(`${pointer}.new`, `${kept}\n`, {});
  await rename(`${pointer}.new`, pointer);
  onLog(`the database of ${dirname(pointer)} was moved to ${kept}`);
  return kept;
}

/** Removes orphaned substitutes, whose requested folder has been deleted. */
async function removeLeftovers(stem: string, ids: UserIds): Promise<void> {
  const parents = [...new Set([TIDIED, await keptDirectory()])];
  const names = await Promise.all(
    parents.map(async (parent) => (await readdir(parent)).map((name) => ({ parent, name }))),
  );
  for (const { parent, name } of names.flat()) {
    const folder = join(parent, name);
    if (!name.startsWith(stem) || (await lstat(folder)).uid !== ids.uid) continue;
    for (const leftover of await processesWorkingIn(join(folder, "cluster"), ids)) {
      signalProcess(leftover, "SIGKILL");
      await waitForEnd(leftover, 5_000);
    }
    await rm(folder, { recursive: true, force: true });
  }
}

/** initdb runs in a sibling folder that is then renamed, so a killed initdb leaves nothing that looks complete. */
async function initialise(path: string, programs: string, ids: UserIds, template?: string): Promise<void> {
  for (const name of await readdir(path)) {
    const pid = Number(/^cluster\.new-(\d+)-/.exec(name)?.[1] ?? Number.NaN);
    if (!Number.isNaN(pid) && !isAlive({ pid, startTime: undefined }))
      await rm(join(path, name), { recursive: true, force: true });
  }
  const passwordFile = join(path, "password");
  await createFile(passwordFile, randomBytes(18).toString("base64url"), ids);
  const cluster = join(path, `cluster.new-${process.pid}-${randomBytes(4).toString("hex")}`);
  if (template === undefined) await initdb(cluster, passwordFile, programs, ids);
  else await copyCluster(join(template, "cluster"), cluster, passwordFile, programs, ids);
  await rename(cluster, join(path, "cluster")).catch(async (error) => {
    await rm(cluster, { recursive: true, force: true });
    if (!existsSync(join(path, "cluster/PG_VERSION"))) throw error; // otherwise another process was faster
  });
}

async function initdb(cluster: string, passwordFile: string, programs: string, ids: UserIds): Promise<void> {
  const parameters = ["-D", cluster, "-U", databaseUser, "-A", "scram-sha-256", `--pwfile=${passwordFile}`];
  // The C locale sorts by bytes in every build, so indexes stay valid under another libc or ICU. Checksums are off by default
  // before version 18. An idle instance keeps up to two segments of its log.
  const format = ["-E", "UTF8", "--locale=C", "--data-checksums", "--wal-segsize=4"];
  await run(join(programs, "initdb"), [...parameters, ...format, "--no-instructions"], {
    ...ids,
    env: postgresEnvironment,
    cwd: "/",
    timeout: initTimeoutMs,
  }).catch((error) => {
    throw new Error(`initdb failed in ${dirname(cluster)}: ${error.stderr || error.message}`, { cause: error });
  });
}

/** The copy gets its own password, in single-user mode. */
async function copyCluster(
  from: string,
  to: string,
  passwordFile: string,
  programs: string,
  ids: UserIds,
): Promise<void> {
  const options = { ...ids, env: postgresEnvironment, cwd: "/" };
  await run("cp", ["-Rp", from, to], options);
  await run(join(programs, "initdb"), ["--sync-only", "-D", to], options);
  const password = await readFile(passwordFile, "utf8");
  const settings = [
    "exit_on_error=on",
    "log_min_error_statement=panic",
    "shared_buffers=16MB",
    "wal_level=minimal",
    "max_wal_senders=0",
    "wal_recycle=off",
  ];
  const parameters = ["--single", "-D", to, ...settings.flatMap((setting) => ["-c", setting]), "postgres"];
  const single = run(join(programs, "postgres"), parameters, { ...options, timeout: initTimeoutMs });
  single.child.stdin?.on("error", () => undefined).end(`ALTER ROLE ${databaseUser} PASSWORD '${password}'\n`);
  await single;
}

async function own(path: string, ids: UserIds): Promise<void> {
  if (ids.uid !== undefined && ids.gid !== undefined) await chown(path, ids.uid, ids.gid);
  await chmod(path, 0o700);
}

/** Verifies that a substitute folder has not been replaced by someone else's. */
async function refuseForeignFolder(path: string, ids: UserIds): Promise<void> {
  const found = await lstat(path);
  const owner = ids.uid ?? process.getuid?.() ?? found.uid;
  if (found.isDirectory() && found.uid === owner && (found.mode & 0o077) === 0) return;
  throw new Error(`${path} is not a private folder of uid ${owner}: refusing to keep a database there`);
}

/** Creates a private file atomically; an existing file is left unchanged. */
async function createFile(path: string, text: string, ids: UserIds): Promise<void> {
  if (existsSync(path)) return;
  const temporary = `${path}.${crypto.randomUUID()}`;
  const file = await open(temporary, "wx", 0o600);
  try {
    await file.writeFile(text);
    if (ids.uid !== undefined && ids.gid !== undefined) await file.chown(ids.uid, ids.gid);
    await file.sync();
  } finally {
    await file.close();
  }
  try {
    await link(temporary, path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  } finally {
    await rm(temporary);
  }
}
