/**
 * Upgrades a running cluster to another build of its protocol revision. Agents go first, because they start everything else,
 * and the manager is next. It then replaces the other servers one at a time while clients are served
 * (configuration-manager/cluster/rejuvenation/rejuvenation.ts).
 */
import { setTimeout as pause } from "node:timers/promises";
import { rmSync } from "node:fs";
import type { ServerComponent } from "@redoubt/protocol";
import { NODE_KEEPER } from "@redoubt/shared";
import {
  isAlive,
  listProcessRecords,
  ProcessSupervisor,
  readProcessRecord,
  stop,
} from "../adapters/supervisor/index.ts";
import type { ServerAge } from "../configuration-manager/cluster/rejuvenation/types.ts";
import { agentStart } from "../node-agent/agent-start.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { recordBuild } from "./build.ts";
import { RunningCluster } from "./running-cluster.ts";
import { agentStarts, printExitReason } from "./start.ts";
import { timeoutUsed, processorPressure, stillAt, PROGRESS_PERIOD_MS } from "./timeouts.ts";

const POLL_MS = 250;
const GRACE_MS = 15_000;
/** How long a server may make no progress, excluding time in which the machine was overloaded. */
const SERVER_LIMIT_MS = 180_000;
const ORDER: readonly ServerComponent[] = [
  "state-master",
  "state-replica",
  "acceptance-test-server",
  "execution-server",
  "traffic-regulator",
];

export interface Replacement {
  readonly data: string;
  readonly cluster: ClusterFile;
  readonly logLevel: "info" | "debug";
  readonly print: (line: string) => void;
  readonly interrupted: AbortSignal;
}

/** Polls until nothing is missing. On timeout, rejects with what is still missing. */
async function until(replacement: Replacement, missing: () => Promise<string | undefined>): Promise<void> {
  const { data, cluster, print, interrupted } = replacement;
  const progress = new RunningCluster(data, cluster).watchProgress(print);
  const startedAt = performance.now();
  let reportedAt = startedAt;
  let polledAt = startedAt;
  for (let used = 0; ;) {
    interrupted.throwIfAborted();
    const lack = await missing();
    if (lack === undefined) return;
    const now = performance.now();
    used += timeoutUsed(now - polledAt, processorPressure());
    polledAt = now;
    if (await progress.poll(now)) [used, reportedAt] = [0, now];
    if (used > SERVER_LIMIT_MS)
      throw new RefusedError(
        `${lack} after ${Math.round((now - startedAt) / 1000)} s. The cluster is still running, partly on the previous version. Repeat the command when redoubt status shows every server up`,
      );
    if (now - reportedAt > PROGRESS_PERIOD_MS) {
      reportedAt = now;
      print(stillAt(`waiting: ${lack}`, startedAt));
    }
    await pause(POLL_MS);
  }
}

async function replaceAgents({ data, cluster, logLevel }: Replacement): Promise<void> {
  const layout = dataLayout(data);
  const supervisor = new ProcessSupervisor({ runDirectory: layout.run, logDirectory: layout.logs });
  // Agents restart each other; this keeps them from doing so with the old build.
  printExitReason(data);
  const keeper = agentStarts(data, cluster, logLevel).find(({ name }) => name === NODE_KEEPER);
  try {
    const oldKeeper = readProcessRecord(layout.run, NODE_KEEPER);
    if (oldKeeper) await stop(oldKeeper, { graceMs: GRACE_MS });
    for (const node of cluster.nodes) {
      const record = readProcessRecord(layout.run, node.name);
      if (record) await stop(record, { graceMs: GRACE_MS });
      await supervisor.start(agentStart(data, cluster, node, logLevel));
    }
    rmSync(layout.ending, { force: true });
    // It adopts the agent.
    if (keeper) await supervisor.start(keeper);
  } finally {
    rmSync(layout.ending, { force: true });
    supervisor.close();
  }
}

/** Stops the managers and the console, which their agents restart. Only administrators notice. */
async function replaceAdministration(replacement: Replacement, running: RunningCluster): Promise<void> {
  const { run } = dataLayout(replacement.data);
  const before = listProcessRecords(run).filter(({ name }) => /^(configuration-manager-\d+|console)$/.test(name));
  for (const record of before) {
    await stop(record, { graceMs: GRACE_MS });
    await until(replacement, async () => {
      const now = readProcessRecord(run, record.name);
      return now && isAlive(now) && now.pid !== record.pid ? undefined : `${record.name} has not started`;
    });
  }
  await until(replacement, async () => {
    const ages = await running.ages().catch(() => []);
    return ages.length > 0 ? undefined : "the configuration manager does not answer";
  });
}

/** The running servers whose process started before `since`. */
const olderThan = (ages: readonly ServerAge[], since: number): string[] =>
  ages.filter(({ startedAt }) => startedAt !== null && Date.parse(startedAt) < since).map(({ name }) => name);

/** Other hosts are upgraded one at a time, with their own installations. */
async function serversHere({ cluster }: Replacement, running: RunningCluster): Promise<(age: ServerAge) => boolean> {
  if (!cluster.host) return () => true;
  const nodes = (await running.status()).nodes.filter((node) => cluster.nodes.some(({ name }) => name === node.name));
  const names = nodes.flatMap(({ servers }) => servers.map(({ name }) => name));
  return ({ name }) => names.includes(name);
}

async function replaceServers(replacement: Replacement, running: RunningCluster, since: number): Promise<void> {
  const { print } = replacement;
  const isHere = await serversHere(replacement, running);
  for (const component of ORDER) {
    const ofComponent = async () => (await running.ages()).filter((age) => age.component === component && isHere(age));
    let left = olderThan(await ofComponent(), since);
    if (left.length === 0) continue;
    await running.renew(left, "another version of Redoubt");
    while (left.length > 0) {
      const before = left;
      await until(replacement, async () => {
        const ages = await ofComponent().catch(() => undefined);
        if (!ages) return "the configuration manager does not answer";
        left = olderThan(ages, since);
        const isWhole = ages.every(({ name, state }) => state === "up" || !before.includes(name));
        if (left.length < before.length && isWhole) return undefined;
        const waits = ages.flatMap(({ name, renewal }) =>
          before.includes(name) && renewal ? `${name}: ${renewal}` : [],
        );
        return waits.join("; ") || `${before.join(", ")}: no new process`;
      });
      print(`replaced ${before.filter((name) => !left.includes(name)).join(", ")}`);
    }
  }
}

export async function replaceRunning(replacement: Replacement): Promise<void> {
  const { data, cluster, print } = replacement;
  const since = Date.now();
  const running = new RunningCluster(data, cluster);
  print("this cluster runs another version of Redoubt: starting a rolling upgrade");
  await replaceAgents(replacement);
  print(`replaced the agents of ${cluster.nodes.length} nodes`);
  await replaceAdministration(replacement, running);
  print("replaced the configuration manager and the console");
  await replaceServers(replacement, running, since);
  recordBuild(data);
  print("all processes now run this version");
}
