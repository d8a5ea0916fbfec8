/** A pod is a host with one role and one slot. It prepares its data folder or joins, and runs its agent until it is stopped. */
import { chmodSync, existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { describeBuild, settleBuild } from "../../adapters/postgres/index.ts";
import type { ProcessStart } from "../../adapters/supervisor/index.ts";
import { readPostgresEnvironment, readUnseparatedAllowed } from "../../env.ts";
import { joinedAgentStart, keeperStart } from "../../node-agent/agent-start.ts";
import { announceRestart } from "../../node-agent/planned-restart.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import { readNodeFile } from "../../runtime/configuration/node-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { trustedPins } from "../../runtime/identity-files.ts";
import { migrateFolder, refuseNewerFolder } from "../migrations/migrate-folder.ts";
import { warnAboutNode } from "../readiness/node-support.ts";
import { ranOtherRevision } from "../build.ts";
import { awaitOtherManagers } from "../restart-together.ts";
import { allowUnseparated } from "../separation.ts";
import { agentStarts, endDeadCluster, runningAgents, startDetached, stopCluster } from "../start.ts";
import { LogOutput } from "./log-output.ts";
import { prepareFirstManager, prepareJoinedManager } from "./manager-folder.ts";
import { joinAsPod } from "./pod-join.ts";
import { type PodSettings, readPodSettings } from "./pod-settings.ts";
import { type PodIdentity, Probes } from "./probes.ts";

const TICK_MS = 1_000;

type Print = (line: string) => void;

interface Prepared extends PodIdentity {
  readonly starts: readonly ProcessStart[];
}

/** A first manager that has lost its volume finds the pin of its cluster, and joins like any other pod. */
const isFirstHost = ({ data, pod, pin }: PodSettings): boolean =>
  pod.server === "configuration-manager-1" &&
  readNodeFile(data) === undefined &&
  (pin === undefined || existsSync(dataLayout(data).clusterFile));

async function prepareFirstHost(settings: PodSettings, print: Print): Promise<Prepared> {
  const { data, pod, logLevel } = settings;
  const layout = dataLayout(data);
  const cluster = await prepareFirstManager(settings, print);
  return { starts: agentStarts(data, cluster, logLevel), nodeKeyFile: layout.localNodeKey(pod.name) };
}

/** A pod that has joined before starts without a manager, because it may be the only one left. */
async function prepareJoined(settings: PodSettings, print: Print, signal: AbortSignal): Promise<Prepared> {
  const { data, pod, pin, logLevel } = settings;
  const layout = dataLayout(data);
  const before = readNodeFile(data);
  if (before && pin !== undefined && before.pin !== pin && !trustedPins(data, before.name).includes(pin))
    throw new RefusedError(`the volume claim data-${pod.name} holds the data of another cluster`);
  await migrateFolder(data, print);
  const node = before && !before.isRemoved ? before : await joinAsPod(settings, print, signal);
  if (pod.component === "configuration-manager") await prepareJoinedManager(settings, print);
  if (pod.component === "state-master") {
    const build = await settleBuild(layout.postgresInstances, readPostgresEnvironment().choice, {
      onLog: print,
      signal,
    });
    print(`using ${describeBuild(build)}`);
  }
  return { starts: [keeperStart(joinedAgentStart(data, node, logLevel))], nodeKeyFile: layout.nodeKey };
}

/** Resolves after the signal, when the server has stopped. */
export async function runPod(print: Print, signal: AbortSignal): Promise<void> {
  const settings = readPodSettings();
  const { data, pod } = settings;
  if (process.getuid?.() === 0) {
    // In a new volume every user may rename files, and so could a separated server.
    chmodSync(data, 0o755);
    chmodSync(tmpdir(), 0o1777);
  }
  warnAboutNode(print);
  const probes = new Probes(settings);
  await probes.listen();
  const logs = new LogOutput(dataLayout(data).logs, (lines) => process.stdout.write(lines));
  // The wait ends only if Kubernetes goes on to replace the other managers.
  if (pod.component === "configuration-manager")
    await probes.readyDuring(awaitOtherManagers({ data, print, interrupted: signal }));
  refuseNewerFolder(data);
  await endDeadCluster(data, print);
  const prepared = await (isFirstHost(settings) ? prepareFirstHost : prepareJoined)(settings, print, signal);
  // The chart runs masters and regulators without root. Each is alone in its pod, which has no authority.
  const isAlone = pod.component === "state-master" || pod.component === "traffic-regulator";
  if (isAlone || readUnseparatedAllowed()) allowUnseparated(data);
  // Replies pause only for the other pods, so a manager has no reason to defer its console.
  if (pod.component !== "configuration-manager" && ranOtherRevision(data)) announceRestart(data);
  print(`starting the agent of ${pod.server}`);
  try {
    await startDetached(data, prepared.starts, signal);
    for (; runningAgents(data).length > 0; await pause(TICK_MS, undefined, { signal })) {
      logs.copy();
      probes.askManager(prepared).catch((error: unknown) => print(`warning: ${error}`));
    }
    throw new RefusedError("the agent has exited for good");
  } finally {
    await stopCluster(data);
    logs.copy();
  }
}
