/**
 * Starts a PostgreSQL instance for one data folder, or adopts the one that outlived its killed owner. fsync and synchronous
 * commit are always on.
 *
 * The instance listens on 127.0.0.1 only, requires a password and has no socket file. DatabaseKeeper monitors it afterwards.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { limitLog } from "../logging/log-files.ts";
import type { PostgresBuild } from "./builds/build.ts";
import { buildFor } from "./builds/record.ts";
import { type DataFolder, postgresEnvironment, prepareDataFolder, preparedDataFolder } from "./data-folder.ts";
import { answers, connectionUrl, createDatabases, freePort, lastLogLines, readLockFile } from "./instance-probe.ts";
import { identify, isAlive, type ProcessIdentity, processesWorkingIn, signalProcess, waitForEnd } from "./processes.ts";
import { type PostgresSettings, settingParameters } from "./settings.ts";
import { postgresUserIds, type UserIds } from "./unprivileged-user.ts";

const startTimeoutMs = 60_000;
const setpriv = "/usr/bin/setpriv";

export interface StartPostgresOptions {
  /** Folder for the data; see data-folder.ts for substitutes. Instances in one parent folder share a build (builds/record.ts). */
  readonly dataDirectory: string;
  /** Port on 127.0.0.1; 0 lets the system choose a free one. */
  readonly port: number;
  /** Databases that must exist, created if they do not. */
  readonly databases: readonly string[];
  /** Shown in the process list, for instance `master-1`. */
  readonly name?: string;
  /** The {@link RunningPostgres.dataDirectory} of a stopped instance. A new one begins as its copy, with another password. */
  readonly template?: string | undefined;
  /** Overrides of the settings in settings.ts. */
  readonly settings?: PostgresSettings;
  /** Stops Postgres when this process dies (Linux with setpriv). Default false: a restarted owner adopts it. */
  readonly dieWithParent?: boolean;
  /** Called with the process id before Postgres is ready, so that it can be recorded. */
  readonly onPid?: (pid: number) => void;
  /** Called when it exits. An adopted instance is not a child of this process, so its exit is not reported. */
  readonly onEnd?: () => void;
  /** Receives messages for the administrator. */
  readonly onLog?: (line: string) => void;
}

export interface RunningPostgres {
  /** Connection URL of one of its databases. */
  url(database: string): string;
  readonly port: number;
  readonly pid: number;
  /** True if it was running already. */
  readonly adopted: boolean;
  /** The data's actual location: the requested folder or its substitute. */
  readonly dataDirectory: string;
  isAlive(): boolean;
  /** Stops the instance, gracefully at first and then by force. Acknowledged data is on disk either way. */
  stop(): Promise<void>;
}

interface Instance {
  readonly process: ProcessIdentity;
  readonly port: number;
  readonly adopted: boolean;
}

/**
 * @throws Error if it is not ready within 60 s, or at once when it cannot become ready (port taken, damaged data); the
 *   message holds the last lines of its log
 */
export async function startPostgres(options: StartPostgresOptions): Promise<RunningPostgres> {
  const onLog = options.onLog ?? (() => undefined);
  const ids = await postgresUserIds();
  const prepared = await preparedDataFolder(options.dataDirectory, ids).catch(() => undefined);
  const running = prepared && (await adoptServing(prepared, options));
  const { folder, instance } =
    prepared && running ? { folder: prepared, instance: running } : await adoptOrLaunch(ids, options, onLog);
  const url = (database: string) => connectionUrl(folder, instance.port, database);
  // An adopted instance has already responded for its only database, so that one exists.
  if (!running || options.databases.length > 1) await createDatabases(url("postgres"), options.databases);
  return {
    url,
    port: instance.port,
    pid: instance.process.pid,
    adopted: instance.adopted,
    dataDirectory: folder.path,
    isAlive: () => isAlive(instance.process),
    stop: () => stopPostgres(instance.process),
  };
}

/** The fast path, which most restarts take: adopts this folder's Postgres if it responds. */
async function adoptServing(folder: DataFolder, options: StartPostgresOptions): Promise<Instance | undefined> {
  const lock = await readLockFile(folder);
  if (lock === undefined || !lock.ready || (options.port !== 0 && lock.port !== options.port)) return undefined;
  const postmaster = identify(lock.pid);
  if (!isAlive(postmaster) || !(await answers(folder, lock.port, options.databases[0]))) return undefined;
  options.onPid?.(lock.pid);
  return { process: postmaster, port: lock.port, adopted: true };
}

async function adoptOrLaunch(ids: UserIds, options: StartPostgresOptions, onLog: (line: string) => void) {
  const build = await buildFor(resolve(options.dataDirectory), { onLog });
  const folder = await prepareDataFolder(options.dataDirectory, build.programs, ids, onLog, options.template);
  const instance = (await adopt(folder, ids, options)) ?? (await launch(folder, build, ids, options));
  return { folder, instance };
}

/**
 * Adopts a Postgres that a dead owner left running on the requested port. One on another port is stopped. The helper
 * processes and lock file of a killed one are removed, so that a new one can start.
 */
async function adopt(folder: DataFolder, ids: UserIds, options: StartPostgresOptions): Promise<Instance | undefined> {
  const lock = await readLockFile(folder);
  const found = await processesWorkingIn(folder.cluster, ids);
  const postmaster = found.find(({ pid }) => pid === lock?.pid) ?? withoutProcFileSystem(lock?.pid);
  if (lock !== undefined && postmaster !== undefined) {
    if (options.port === 0 || lock.port === options.port) {
      options.onPid?.(lock.pid);
      const end = performance.now() + startTimeoutMs;
      while (isAlive(postmaster) && performance.now() < end) {
        if (await answers(folder, lock.port)) return { process: postmaster, port: lock.port, adopted: true };
        await pause(50);
      }
    }
    await stopPostgres(postmaster);
  }
  for (const remaining of found) {
    // The helpers of a killed Postgres exit by themselves. A Postgres whose folder was deleted holds the port for a
    // minute.
    if (lock !== undefined && (await waitForEnd(remaining, 2_000))) continue;
    signalProcess(remaining, "SIGKILL");
    await waitForEnd(remaining, 5_000);
  }
  // No process uses the folder now. A stale lock file could name a PID that has been reused.
  if (process.platform === "linux") await rm(join(folder.cluster, "postmaster.pid"), { force: true });
  return undefined;
}

/** Without /proc, a lock file that names a live process is trusted. */
function withoutProcFileSystem(pid: number | undefined): ProcessIdentity | undefined {
  if (process.platform === "linux" || pid === undefined) return undefined;
  const candidate = identify(pid);
  return isAlive(candidate) ? candidate : undefined;
}

async function launch(
  folder: DataFolder,
  build: PostgresBuild,
  ids: UserIds,
  options: StartPostgresOptions,
): Promise<Instance> {
  const port = options.port === 0 ? await freePort() : options.port;
  const child = await spawnPostgres(folder, build, ids, port, options);
  const pid = child.pid;
  if (pid === undefined) throw new Error(`Postgres could not be started from ${build.programs}`);
  options.onPid?.(pid);
  const postmaster = identify(pid);
  const end = performance.now() + startTimeoutMs;
  for (let pauseMs = 10; ; pauseMs = Math.min(pauseMs * 1.5, 200)) {
    const lock = await readLockFile(folder);
    if (lock?.pid === pid && lock.ready && (await answers(folder, port))) {
      return { process: postmaster, port, adopted: false };
    }
    if (child.exitCode !== null || child.signalCode !== null) {
      throw new Error(`Postgres on port ${port} ended while starting:\n${await lastLogLines(folder)}`);
    }
    if (performance.now() > end) {
      await stopPostgres(postmaster);
      throw new Error(
        `Postgres on port ${port} was not ready after ${startTimeoutMs} ms:\n${await lastLogLines(folder)}`,
      );
    }
    await pause(pauseMs);
  }
}

/** In a session of its own, so that Ctrl-C in a terminal reaches only its owner; with no other inherited streams. */
async function spawnPostgres(
  folder: DataFolder,
  build: PostgresBuild,
  ids: UserIds,
  port: number,
  options: StartPostgresOptions,
): Promise<ChildProcess> {
  const settings: PostgresSettings = { ...options.settings, port };
  if (options.name !== undefined) settings.cluster_name = options.name;
  const program = [join(build.programs, "postgres"), "-D", folder.cluster, ...settingParameters(build.major, settings)];
  const dieWithParent = options.dieWithParent === true && existsSync(setpriv);
  const asUser = ids.uid === undefined ? [] : [`--reuid=${ids.uid}`, `--regid=${ids.gid}`, "--clear-groups"];
  const [command = "", ...parameters] = dieWithParent
    ? [setpriv, ...asUser, "--pdeathsig", "INT", ...program]
    : program;

  await limitLog(folder.logFile);
  const log = await open(folder.logFile, "a", 0o600);
  try {
    const child = spawn(command, parameters, {
      ...(dieWithParent ? {} : ids),
      env: postgresEnvironment,
      cwd: "/",
      detached: true,
      stdio: ["ignore", log.fd, log.fd],
    });
    child.on("error", () => undefined); // seen as a missing process id by the caller
    child.once("exit", () => options.onEnd?.());
    child.unref();
    return child;
  } finally {
    await log.close();
  }
}

async function stopPostgres(postmaster: ProcessIdentity): Promise<void> {
  const attempts: [NodeJS.Signals, number][] = [
    ["SIGINT", 20_000],
    ["SIGQUIT", 5_000],
    ["SIGKILL", 2_000],
  ];
  for (const [signal, timeoutMs] of attempts) {
    signalProcess(postmaster, signal);
    if (await waitForEnd(postmaster, timeoutMs)) return;
  }
}
