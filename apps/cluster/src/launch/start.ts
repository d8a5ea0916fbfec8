/**
 * Starts and stops a cluster on this machine: kills leftover processes, starts the node agents and waits until the
 * cluster is ready.
 */

import { setTimeout as pause } from "node:timers/promises";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { NODE_KEEPER } from "@redoubt/shared";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import {
  endLeftovers,
  isAlive,
  listProcessRecords,
  type ProcessRecord,
  type ProcessStart,
  ProcessSupervisor,
  stop,
} from "../adapters/supervisor/index.ts";
import { tryOr } from "../adapters/try-or.ts";
import { agentStart, keeperStart } from "../node-agent/agent-start.ts";
import { SavedReports } from "../node-agent/saved-reports.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { readNodeFile } from "../runtime/configuration/node-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { portsOf } from "../runtime/ports.ts";
import { buildFile, recordBuild } from "./build.ts";
import { CrashLoopError, CrashWatch } from "./readiness/crash-watch.ts";
import { probe } from "./readiness/probe.ts";
import { RunningCluster } from "./running-cluster.ts";
import { lastErrorOf } from "./start-failure.ts";
import { strayProcesses } from "./stray-processes.ts";
import { timeoutUsed, processorPressure, stillAt, PROGRESS_PERIOD_MS } from "./timeouts.ts";

/** The recorded agents of a data folder, and their keeper. */
function agentRecords(data: string): ProcessRecord[] {
  const records = listProcessRecords(dataLayout(data).run);
  let joined: string | undefined;
  try {
    joined = readNodeFile(data)?.name;
  } catch {
    // A damaged node.json must not prevent a stop, which then finds the agent among the leftovers.
  }
  return records.filter(({ name }) => /^node-\d+$/.test(name) || name === NODE_KEEPER || name === joined);
}

/** The live agents of a data folder; the cluster is running if there is at least one. */
export const runningAgents = (data: string): ProcessRecord[] => agentRecords(data).filter(isAlive);

/** Marks the cluster as shutting down, so that no manager restarts an agent. */
export function printExitReason(data: string): void {
  const { run, ending } = dataLayout(data);
  if (existsSync(run)) writeFileSync(ending, "");
}

export async function endDeadCluster(data: string, print: (line: string) => void): Promise<void> {
  printExitReason(data);
  const ended = await endProcesses(data, 3_000);
  if (ended > 0) print(`killed ${ended} processes left over from a crashed cluster`);
}

/** Resolves with the number of stopped processes, and only after a search has found none left. */
async function endProcesses(data: string, graceMs: number): Promise<number> {
  const { run } = dataLayout(data);
  let count = 0;
  // A process that was starting while the others were stopped is caught in the next round.
  for (let round = 1; ; round++) {
    count += (await endLeftovers(run, { graceMs })).ended.length;
    const strays = strayProcesses(data);
    const left = [...listProcessRecords(run).filter((each) => each.pid !== process.pid && isAlive(each)), ...strays];
    if (left.length === 0) return count;
    if (round === KILL_ROUNDS_MAX)
      throw new RefusedError(`these processes have not exited although they were killed: ${namesOf(left)}`);
    count += (await Promise.all(strays.map((stray) => stop(stray, { graceMs })))).filter(Boolean).length;
  }
}

export const namesOf = (records: readonly ProcessRecord[]): string =>
  records.map(({ name, pid }) => `${name} (pid ${pid})`).join(", ");

/** The agents of one folder restart each other. The only agent of a host needs a keeper instead. */
export function agentStarts(data: string, cluster: ClusterFile, logLevel: "info" | "debug"): ProcessStart[] {
  const starts = cluster.nodes.map((node) => agentStart(data, cluster, node, logLevel));
  return cluster.host && starts.length === 1 ? starts.map(keeperStart) : starts;
}

/** Starts the node agents detached; they start everything else. */
export const startAgents = (
  data: string,
  cluster: ClusterFile,
  logLevel: "info" | "debug",
  interrupted: AbortSignal,
): Promise<void> => startDetached(data, agentStarts(data, cluster, logLevel), interrupted);

export async function startDetached(
  data: string,
  starts: readonly ProcessStart[],
  interrupted: AbortSignal,
): Promise<void> {
  const layout = dataLayout(data);
  const supervisor = new ProcessSupervisor({ runDirectory: layout.run, logDirectory: layout.logs });
  // From here on, a manager may restart processes that exit.
  rmSync(layout.ending, { force: true });
  rmSync(layout.databaseRefusal, { force: true });
  try {
    for (const start of starts) {
      interrupted.throwIfAborted();
      await supervisor.start(start);
    }
    recordBuild(data);
  } finally {
    supervisor.close();
  }
}

export interface Readiness {
  readonly what: string;
  readonly url: string;
}

/** It starts again whenever a server makes progress. Time in which the machine was overloaded counts for less; see timeoutUsed. */
const READY_LIMIT_MS = 240_000;
const POLL_MS = 150;
const KILL_ROUNDS_MAX = 5;

function failOnCrashLoop(watch: CrashWatch, data: string, cluster: ClusterFile): void {
  const layout = dataLayout(data);
  const refusal = tryOr(() => readFileSync(layout.databaseRefusal, "utf8"), undefined);
  if (refusal !== undefined) throw new CrashLoopError(refusal);
  const reports = cluster.nodes.flatMap(({ name }) => [...new SavedReports(layout.nodeFolder(name)).read().values()]);
  const loop = watch.look(reports, Date.now(), cluster.host === undefined);
  if (!loop) return;
  const error = lastErrorOf(data, loop.server, cluster.startedAt) ?? "it has logged no error";
  throw new CrashLoopError(
    `${loop.server} has crashed ${loop.crashes} times in a row (${loop.cause}): ${error} (see ${layout.logs})`,
  );
}

/** Waits until clients, administrators and the console's users would be served. Rejects naming what is missing. */
export async function awaitReady(
  cluster: ClusterFile,
  data: string,
  print: (line: string) => void,
  interrupted: AbortSignal,
  only?: readonly string[],
): Promise<void> {
  const ports = portsOf(cluster.portBase);
  const waiting: Readiness[] = [
    { what: "configuration manager", url: `http://127.0.0.1:${ports.administration}/healthz` },
    { what: "traffic regulator", url: `http://127.0.0.1:${ports.clientApi}/readyz` },
    { what: "console", url: `http://127.0.0.1:${ports.console}/login` },
  ];
  let used = 0;
  const progress = new RunningCluster(data, cluster).watchProgress(print);
  const crashes = new CrashWatch(cluster.startedAt);
  for (const { what, url } of waiting.filter((each) => only?.includes(each.what) ?? true)) {
    // A monotonic clock, because the wall clock may be changed during the wait.
    const startedAt = performance.now();
    let polledAt = startedAt;
    let reportedAt = startedAt;
    for (let answer = await probe(url, interrupted); answer !== 200; answer = await probe(url, interrupted)) {
      interrupted.throwIfAborted();
      if (runningAgents(data).length === 0) throw new RefusedError("all node agents exited");
      failOnCrashLoop(crashes, data, cluster);
      await pause(POLL_MS);
      const now = performance.now();
      const pressure = processorPressure();
      // A process that answers with an internal error is not merely slow.
      used += timeoutUsed(now - polledAt, answer === 500 ? 0 : pressure);
      polledAt = now;
      if (await progress.poll(now)) [used, reportedAt] = [0, now];
      const last = `${url} gave ${typeof answer === "number" ? `status ${answer}` : answer}`;
      if (used > READY_LIMIT_MS)
        throw new RefusedError(`the ${what} was not ready within ${Math.round((now - startedAt) / 1000)} s (${last})`);
      if (now - reportedAt < PROGRESS_PERIOD_MS) continue;
      reportedAt = now;
      print(`${stillAt(`waiting for the ${what}`, startedAt, pressure)}; ${last}`);
    }
    print(`${what} ready (${((performance.now() - startedAt) / 1000).toFixed(1)} s)`);
  }
}

/** Stops all processes of the cluster, agents first so that nothing is restarted. */
export async function stopCluster(data: string): Promise<number> {
  const layout = dataLayout(data);
  // Without a free inode, a file that only a running cluster needs becomes the marker.
  if (!tryWrite(() => printExitReason(data)) && existsSync(buildFile(data)))
    tryWrite(() => renameSync(buildFile(data), layout.ending));
  const agents = agentRecords(data);
  await Promise.all(agents.map((record) => stop(record, { graceMs: 3_000 })));
  const count = agents.length + (await endProcesses(data, 15_000));
  for (const file of [layout.endpoints, layout.lastGoodCertificate]) tryWrite(() => rmSync(file, { force: true }));
  return count;
}
