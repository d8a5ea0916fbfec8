/** `redoubt join`, and `redoubt up` in a joined folder. A start that fails stops what it has started, unless it is an upgrade. */
import { setTimeout as pause } from "node:timers/promises";
import { shellWord } from "@redoubt/shared";
import { describeBuild, settleBuild } from "../../adapters/postgres/index.ts";
import { readJoinToken, readPostgresEnvironment, readSeparationSetting } from "../../env.ts";
import { joinedAgentStart, keeperStart } from "../../node-agent/agent-start.ts";
import { RefusedError, UsageError } from "../../runtime/command-errors.ts";
import { type NodeFile, readNodeFile, writeNodeFile } from "../../runtime/configuration/node-file.ts";
import { writeFlagsFile } from "../../runtime/configuration/setting-changes.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { INVITATION, JoinRefusal, parseJoinToken } from "../../runtime/joining/protocol.ts";
import { ranOtherRevision } from "../build.ts";
import { checkJoinedPorts, checkOwnAddress } from "../check-ports.ts";
import { migrateFolder, refuseNewerFolder } from "../migrations/migrate-folder.ts";
import { lockFolder } from "../folder-lock.ts";
import type { LaunchOptions } from "../options.ts";
import { warnAboutNode } from "../readiness/node-support.ts";
import { awaitFirstReplies, stopOtherRevision } from "../restart-together.ts";
import { requireSeparation } from "../separation.ts";
import { endDeadCluster, runningAgents, startDetached, stopCluster } from "../start.ts";
import { checkFreeSpace, startFailureCause } from "../start-failure.ts";
import { timeoutUsed, processorPressure } from "../timeouts.ts";
import { addressesOf, firstHostFlags, hostOptionsSchema } from "./host-options.ts";
import { joinCluster, retried } from "./join-cluster.ts";
import { askManager, type JoinedStatus, joinedStatus } from "./node-status.ts";
import { awaitFlags, checkFlags, startFlagsOf, withoutFlags } from "./start-flags.ts";

const POLL_MS = 500;
const LINK_LIMIT_MS = 20_000;
/** After a power cut the hosts start in any order, so a restart waits only briefly for a manager. */
const MANAGER_LIMIT_MS = 3_000;

export interface HostCommand {
  readonly data: string;
  readonly logLevel: "info" | "debug";
  readonly print: (line: string) => void;
  readonly interrupted: AbortSignal;
}

export async function join(command: HostCommand, manager: string, given: unknown): Promise<{ joined: JoinedStatus }> {
  const { data, print, interrupted } = command;
  const parsed = hostOptionsSchema.safeParse(given);
  if (!parsed.success) throw new UsageError(parsed.error.issues.map(({ message }) => message).join("; "));
  const before = readNodeFile(data);
  const addresses = addressesOf(before, parsed.data);
  if (!addresses) throw new UsageError("--address: expected the address at which other hosts reach this one");
  const text = readJoinToken();
  const token = text === undefined ? undefined : parseJoinToken(text);
  const pin = token?.pin ?? (text === undefined ? before?.pin : undefined);
  if (pin === undefined) throw new UsageError("--token-file: expected a file with a token from redoubt node invite");
  return whileStopped(command, { bind: addresses.bind, mayUpgrade: false }, async () => {
    const credential = token && { method: INVITATION, secret: token.secret };
    const node = await joinCluster({ data, manager, pin, credential, ...addresses, signal: interrupted });
    print(`the manager has admitted this host as ${node.name}`);
    return start(command, node, "join");
  });
}

export function upJoined(command: HostCommand, options: LaunchOptions) {
  const { data, interrupted } = command;
  const flags = firstHostFlags({ ...withoutFlags(options) });
  if (flags.length > 0)
    throw new UsageError(
      `${data} is a joined host, which gets its configuration from the manager: omit ${flags.join(", ")}`,
    );
  const settings = startFlagsOf(options);
  const isSettled = Object.keys(settings).length === 0;
  if (!isSettled && !readNodeFile(data)?.roles.includes("configuration-manager"))
    throw new UsageError(
      `${data} is a joined host without the role manager, so it cannot change ${Object.keys(settings).join(", ")}; run redoubt config set on a manager's host`,
    );
  checkFlags(options);
  const known = readNodeFile(data) as NodeFile;
  const { address, bind } = addressesOf(known, options.host) ?? known;
  const mayUpgrade = address === known.address && bind === known.bind;
  return whileStopped(command, { bind, mayUpgrade }, async (wasRunning) => {
    const before = readNodeFile(data) as NodeFile;
    if (before.isRemoved)
      throw new RefusedError(
        `${before.name} was removed from the cluster; to add this host again, join with a new token and an empty data folder`,
      );
    const node = { ...before, ...addressesOf(before, options.host) };
    const announce = () => askManager(data, node, options.host.address === undefined ? undefined : node.address, true);
    if (node.address !== before.address) await retried(announce, MANAGER_LIMIT_MS, interrupted);
    else
      await announce().catch((error: unknown) => {
        // A host starts without a manager too.
        if (!(error instanceof JoinRefusal) || ["copy", "locked-out", "rotated"].includes(error.code)) throw error;
      });
    writeNodeFile(data, node);
    writeFlagsFile(data, { flags: settings, isSettled });
    return { ...(await start(command, node, wasRunning ? "upgrade" : "up")), wasRunning };
  });
}

/** A host that runs is refused, unless it may be upgraded and runs another protocol revision. */
async function whileStopped<Result>(
  command: HostCommand,
  { bind, mayUpgrade }: { readonly bind: string; readonly mayUpgrade: boolean },
  work: (wasRunning: boolean) => Promise<Result>,
): Promise<Result> {
  const { data, print } = command;
  readSeparationSetting();
  const unlock = await lockFolder(data, "up", print);
  try {
    const [agent] = runningAgents(data);
    if (agent && !(mayUpgrade && ranOtherRevision(data)))
      throw new RefusedError(
        `${data} is running already (${agent.name}, pid ${agent.pid}); stop it with: redoubt down --data ${shellWord(data)} (see docs/operate/upgrades.md#procedure)`,
      );
    refuseNewerFolder(data);
    checkFreeSpace(data, false);
    if (!agent) await endDeadCluster(data, print);
    await requireSeparation(data);
    await checkOwnAddress(bind);
    await stopOtherRevision(command);
    await migrateFolder(data, print);
    return await work(agent !== undefined);
  } finally {
    unlock();
  }
}

async function start(
  command: HostCommand,
  node: NodeFile,
  occasion: "join" | "up" | "upgrade",
): Promise<{ joined: JoinedStatus }> {
  const { data, logLevel, print, interrupted } = command;
  const [needsManager, isUpgrade] = [occasion === "join", occasion === "upgrade"];
  await checkJoinedPorts(node);
  if (node.roles.includes("state-master")) {
    const { choice } = readPostgresEnvironment();
    const build = await settleBuild(dataLayout(data).postgresInstances, choice, { onLog: print, signal: interrupted });
    print(`using ${describeBuild(build)}`);
  }
  const startedAt = Date.now();
  try {
    print(`starting the agent of ${node.name}`);
    const signal = isUpgrade ? new AbortController().signal : interrupted;
    await startDetached(data, [keeperStart(joinedAgentStart(data, node, logLevel))], signal);
    if (isUpgrade && node.roles.includes("configuration-manager")) await awaitFirstReplies(command, node.portBase);
    const joined = await awaitLinks(command, node, needsManager, isUpgrade ? LINK_LIMIT_MS : MANAGER_LIMIT_MS);
    if (joined.problem !== null) print(`warning: ${joined.problem}; the agent keeps trying`);
    if (!needsManager) await awaitFlags(data, print, interrupted);
    warnAboutNode(print);
    return { joined };
  } catch (error) {
    if (isUpgrade) throw error;
    const cause = interrupted.aborted || error instanceof UsageError ? undefined : startFailureCause(data, startedAt);
    print("stopping what was started");
    await stopCluster(data);
    throw cause === undefined ? error : new RefusedError(`${(error as Error).message}: ${cause}`);
  }
}

async function awaitLinks(
  { data, interrupted }: HostCommand,
  node: NodeFile,
  needsManager: boolean,
  managerLimitMs: number,
) {
  for (let usedMs = 0, polledAtMs = performance.now(); ; await pause(POLL_MS)) {
    interrupted.throwIfAborted();
    const status = await joinedStatus(data, node);
    if (status.problem === null) return status;
    usedMs += timeoutUsed(performance.now() - polledAtMs, processorPressure());
    polledAtMs = performance.now();
    const isRunning = !needsManager && status.agentPid !== null && !status.isRemoved;
    if (isRunning && usedMs > (status.manager === null ? managerLimitMs : LINK_LIMIT_MS)) return status;
    if (status.isRemoved) throw new RefusedError(status.problem);
    if (usedMs > LINK_LIMIT_MS)
      throw new RefusedError(`${status.problem}. The node stays admitted: run redoubt join again, without a token`);
  }
}
