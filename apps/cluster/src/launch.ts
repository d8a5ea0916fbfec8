/**
 * The launcher behind `redoubt up`, `join`, `down`, `backup` and `restore`: one JSON argument in, progress on stderr, one line
 * of JSON on stdout. Exit codes: 0 done, 1 refused or failed, 2 usage.
 *
 * A start is atomic: if it is interrupted before the cluster is ready (by a signal, the calling command's exit or a
 * failure), the processes that it started are stopped. A cluster that was already running keeps serving if its upgrade
 * is interrupted. A stop always runs to completion.
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Invocation, shellWord, withManualPaths, withRunnableCommands } from "@redoubt/shared";
import { tryOr } from "./adapters/try-or.ts";
import type { BackupRequest } from "./backup/commands.ts";
import { withProgress } from "./backup/progress.ts";
import {
  dropPostgresEnvironment,
  readAdministratorEnvironment,
  readDatabaseEnvironment,
  readSeparationSetting,
} from "./env.ts";
import { ranOtherRevision, runsThisBuild } from "./launch/build.ts";
import { checkPorts } from "./launch/check-ports.ts";
import { refuseNewerFolder } from "./launch/migrations/migrate-folder.ts";
import { exampleRequest } from "./launch/example-request.ts";
import { settleDatabases } from "./launch/databases/external-databases.ts";
import { lockFolder } from "./launch/folder-lock.ts";
import { type HostCommand, join as joinHost, upJoined } from "./launch/join/commands.ts";
import { awaitFirstHost } from "./launch/join/first-host.ts";
import { joinedStatus } from "./launch/join/node-status.ts";
import { awaitFlags, firstHostStart } from "./launch/join/start-flags.ts";
import { refuseCopyOfFirstHost, warnAboutLogins } from "./launch/lost-parts.ts";
import { checkOptions } from "./launch/options.ts";
import { settlePostgres, warnAboutNpmBuild } from "./launch/databases/postgres-build.ts";
import { firstAdministrator, prepareCluster } from "./launch/prepare.ts";
import { servingContract } from "./launch/recorded.ts";
import { CrashLoopError } from "./launch/readiness/crash-watch.ts";
import { warnAboutNode } from "./launch/readiness/node-support.ts";
import { awaitTakeoverReadiness } from "./launch/readiness/takeover.ts";
import { RunningCluster } from "./launch/running-cluster.ts";
import { replaceRunning } from "./launch/replace-running.ts";
import { awaitFirstReplies, stopOtherRevision } from "./launch/restart-together.ts";
import { requireRunningSeparated, requireSeparation, warnAboutSeparation } from "./launch/separation.ts";
import { awaitReady, endDeadCluster, runningAgents, startAgents, stopCluster } from "./launch/start.ts";
import { strayProcesses } from "./launch/stray-processes.ts";
import { refuseMissedRotation } from "./launch/join/missed-rotation.ts";
import { checkFreeSpace, startFailureCause, systemFailure } from "./launch/start-failure.ts";
import { whileReporting } from "./launch/timeouts.ts";
import { RefusedError, UsageError } from "./runtime/command-errors.ts";
import { type ClusterFile, readClusterFile } from "./runtime/configuration/cluster-file.ts";
import { publicUrl } from "./runtime/configuration/listener-settings.ts";
import { readNodeFile } from "./runtime/configuration/node-file.ts";
import { remoteUrl } from "./runtime/configuration/remote-file.ts";
import { writeFlagsFile } from "./runtime/configuration/setting-changes.ts";
import { dataLayout } from "./runtime/data-layout.ts";
import { portsOf } from "./runtime/ports.ts";

interface Request extends BackupRequest {
  readonly command: "up" | "join" | "status" | "down" | "backup" | "list" | "verify" | "restore" | "accept";
  readonly options?: object;
  readonly debug?: boolean;
  readonly invocation?: Invocation;
  /** For `join`: HOST:PORT. */
  readonly manager?: string;
  /** Standard input is a pipe that closes when the calling command exits. */
  readonly isAttached?: boolean;
}

const INSTALLATION_ROOT = resolve(import.meta.dirname, "..", "..", "..");
const requested = JSON.parse(process.argv[2] ?? "{}") as Request;

function print(line: string): void {
  const text = withManualPaths(line, INSTALLATION_ROOT);
  process.stderr.write(`${requested.invocation ? withRunnableCommands(text, requested.invocation) : text}\n`);
}

const hostCommand = ({ data, debug }: Request, interrupted: AbortSignal): HostCommand => ({
  data: resolve(data),
  logLevel: debug ? "debug" : "info",
  print,
  interrupted,
});

/** Of a joined host. */
async function status({ data }: Request): Promise<unknown> {
  const node = readNodeFile(data);
  if (!node) throw new RefusedError(`${resolve(data)} has not joined a cluster`);
  return joinedStatus(resolve(data), node);
}

async function up(request: Request, interrupted: AbortSignal): Promise<unknown> {
  const data = resolve(request.data);
  const options = checkOptions({ ...request.options, data });
  if (readNodeFile(data)) return upJoined(hostCommand(request, interrupted), options);
  const databases = readDatabaseEnvironment();
  dropPostgresEnvironment();
  // Fails before anything is written if the value is invalid.
  readSeparationSetting();
  if (existsSync(dataLayout(data).restoreMarker))
    throw new RefusedError(
      `the restore into ${data} has not finished; if it was interrupted, run redoubt restore again`,
    );
  const unlock = await lockFolder(data, "up", print);
  try {
    const [agent] = runningAgents(data);
    if (agent && runsThisBuild(data))
      throw new RefusedError(
        `a cluster is running on ${data} already (${agent.name}, pid ${agent.pid}); stop it with: redoubt down --data ${shellWord(data)}`,
      );
    refuseNewerFolder(data);
    const isRolling = agent !== undefined && !ranOtherRevision(data);
    if (!agent) await endDeadCluster(data, print);
    if (!agent) await refuseMissedRotation(data);
    interrupted.throwIfAborted();
    print("preparing the cluster");
    const { saved, flags } = await firstHostStart(options, print);
    const cluster = await whileReporting("preparing the cluster", print, () =>
      prepareCluster(
        saved,
        async (planned, isNew) => {
          interrupted.throwIfAborted();
          checkFreeSpace(data, isNew);
          const running = agent && readClusterFile(data)?.host;
          if (agent && (running?.address !== planned.host?.address || running?.bind !== planned.host?.bind))
            throw new RefusedError("--address: the address of a running cluster cannot change; run redoubt down first");
          await refuseCopyOfFirstHost(readClusterFile(data), planned);
          // Shared settings may be outdated here, or name another host's address.
          if (!agent)
            await checkPorts(flags.isSettled ? planned : { ...planned, door: undefined, remote: undefined }, isNew);
          await requireSeparation(data, planned);
          if (agent) await requireRunningSeparated(data, planned);
          await settleDatabases(data, planned, isNew, databases, print);
          await settlePostgres(data, planned, print, interrupted);
          await stopOtherRevision({ data, print, interrupted });
        },
        { print },
      ),
    );
    writeFlagsFile(data, flags);
    const administrator = firstAdministrator(data, readAdministratorEnvironment());
    const logLevel = request.debug ? "debug" : "info";
    if (isRolling) await replaceRunning({ data, cluster, logLevel, print, interrupted });
    if (isRolling && !flags.isSettled) await awaitFlags(data, print, interrupted);
    const waiting = isRolling
      ? undefined
      : await (agent ? restart : startStopped)(data, cluster, logLevel, interrupted);
    if (!cluster.development) warnAboutNode(print);
    warnAboutNpmBuild(data, cluster, print);
    await warnAboutLogins(data, cluster, print);
    await warnAboutSeparation(data, cluster, print);
    const ports = portsOf(cluster.portBase);
    const { door, remote } = readClusterFile(data) ?? cluster;
    return {
      data,
      wasRunning: agent !== undefined,
      profile: cluster.profile,
      address: cluster.host?.address,
      waiting,
      clientUrl: `http://127.0.0.1:${ports.clientApi}`,
      publicUrl: tryOr(() => publicUrl(door, ports.clientApi), undefined) ?? null,
      consoleUrl: `http://127.0.0.1:${ports.console}`,
      remote: remote && {
        url: remoteUrl(remote, ports.remoteAdministration),
        caFile: remote.tls ? null : join(dataLayout(data).authority, "certificate.pem"),
      },
      administrator: administrator ?? null,
      example: exampleRequest(servingContract(data, cluster)) ?? null,
    };
  } finally {
    unlock();
  }
}

/** Resolves with the reason if the cluster needs other hosts before it can serve. */
async function awaitServing(data: string, cluster: ClusterFile, interrupted: AbortSignal): Promise<string | undefined> {
  if (cluster.host) return awaitFirstHost(cluster, data, print, interrupted);
  await awaitReady(cluster, data, print, interrupted);
  await awaitTakeoverReadiness(new RunningCluster(data, cluster), print, interrupted);
  return undefined;
}

/** Clients are waiting, so neither an interruption nor a failure stops the servers again. */
const restart: typeof startStopped = async (data, cluster, logLevel, interrupted) => {
  await startAgents(data, cluster, logLevel, new AbortController().signal);
  await awaitFirstReplies({ data, print, interrupted }, cluster.portBase);
  return awaitServing(data, cluster, interrupted);
};

async function startStopped(
  data: string,
  cluster: ClusterFile,
  logLevel: "info" | "debug",
  interrupted: AbortSignal,
): Promise<string | undefined> {
  const startedAt = Date.now();
  try {
    print(`starting ${cluster.nodes.length} ${cluster.nodes.length === 1 ? "node" : "nodes"}`);
    await startAgents(data, cluster, logLevel, interrupted);
    return await awaitServing(data, cluster, interrupted);
  } catch (error) {
    const isExplained = interrupted.aborted || error instanceof UsageError || error instanceof CrashLoopError;
    const cause = isExplained ? undefined : startFailureCause(data, startedAt);
    print("stopping what was started");
    await stopCluster(data);
    if (cause === undefined) throw error;
    throw new RefusedError(
      `${error instanceof Error ? error.message : error}: ${cause} (see ${dataLayout(data).logs})`,
    );
  }
}

async function down(request: Request): Promise<unknown> {
  const data = resolve(request.data);
  if (!existsSync(dataLayout(data).run) && strayProcesses(data).length === 0) return { ended: 0 };
  const unlock = await lockFolder(data, "down", print);
  try {
    return { ended: await withProgress(print, () => stopCluster(data), "stopping the cluster") };
  } finally {
    unlock();
  }
}

/** Loaded on demand: `up` and `down` do not need this code. */
const backupCommand =
  (name: "backup" | "list" | "verify" | "restore" | "accept") => async (request: Request, interrupted: AbortSignal) =>
    (await import("./backup/commands.ts"))[name](request, print, interrupted);

const COMMANDS = {
  up,
  join: (request: Request, interrupted: AbortSignal) =>
    joinHost(hostCommand(request, interrupted), request.manager ?? "", request.options),
  status,
  down,
  backup: backupCommand("backup"),
  list: backupCommand("list"),
  verify: backupCommand("verify"),
  restore: backupCommand("restore"),
  accept: backupCommand("accept"),
};

/** A signal that aborts when a user or the system interrupts the command. */
function interruption({ isAttached }: Request): AbortSignal {
  const controller = new AbortController();
  const interrupt = (): void => controller.abort(new RefusedError("interrupted"));
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, interrupt);
  if (isAttached)
    process.stdin
      .resume()
      .once("close", interrupt)
      .once("error", () => undefined);
  return controller.signal;
}

// Writes to a closed terminal fail, which must not abort a stop.
for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);

try {
  const interrupted = interruption(requested);
  const result = await COMMANDS[requested.command](requested, interrupted);
  process.stdout.write(`${JSON.stringify(result)}\n`);
} catch (error) {
  print(systemFailure(error, resolve(requested.data)) ?? (error instanceof Error ? error.message : String(error)));
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
process.stdin.destroy();
