/** A crash drill: kill the processes, watch for detection, and wait until they are replaced. */
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import type { CrashDrill } from "../catalogue.ts";
import { type DrillServer, type DrillStatus, isWhole, type ManagerChannel, serversOf, until } from "../channel.ts";
import type { DrillTraffic } from "../load/traffic.ts";
import { reportCrash } from "../results/report.ts";
import type { Stage } from "../stage.ts";
import { withDrillTraffic } from "./drill-traffic.ts";

const RATE_PER_SECOND = 50;
const WARM_UP_REQUESTS = 20;
const REQUESTS_AFTERWARDS = 40;
const ANSWERS_LIMIT_MS = 5_000;
const REPLACED_LIMIT_MS = 60_000;
const ADDED_LIMIT_MS = 60_000;

export async function runCrash(stage: Stage, drill: CrashDrill): Promise<DrillResult> {
  const { component, servers } = drill;
  if (servers !== undefined) await addServers(stage.channel, component, servers);
  const startedAt = Date.now();
  return withDrillTraffic(stage, drill, RATE_PER_SECOND, (traffic) => endAndWatch(stage, drill, traffic, startedAt));
}

async function endAndWatch(
  stage: Stage,
  drill: CrashDrill,
  traffic: DrillTraffic,
  startedAt: number,
): Promise<DrillResult> {
  const { channel } = stage;
  if (!(await traffic.answered(WARM_UP_REQUESTS, ANSWERS_LIMIT_MS))) throw new Error("the cluster is not responding");
  const from = channel.events.length;
  const ended = chooseServers(drill, await channel.status());
  const at = await stage.hosts.kill(ended);
  const liveAgainAt = await until(REPLACED_LIMIT_MS, async () =>
    isReplaced(drill, ended, await channel.status()) ? Date.now() : undefined,
  );
  await traffic.answered(REQUESTS_AFTERWARDS, ANSWERS_LIMIT_MS);
  const seen = await stage.seenSince(await traffic.finish(), startedAt);
  const servers = ended.map(({ name }) => name);
  return reportCrash(drill, { at, servers, liveAgainAt }, channel.events.slice(from), seen);
}

/** The added servers are removed when the drill ends. */
async function addServers(channel: ManagerChannel, component: CrashDrill["component"], count: number): Promise<void> {
  const isThere = async (): Promise<true | undefined> => {
    const servers = serversOf(await channel.status(), component);
    return servers.length >= count && servers.every(({ state, role }) => state === "up" && role !== "unknown")
      ? true
      : undefined;
  };
  if (serversOf(await channel.status(), component).length < count)
    await channel.order({ kind: "wantServers", component, count });
  if (!(await until(ADDED_LIMIT_MS, isThere))) throw new Error(`${component} did not reach ${count} servers`);
}

type RunningServer = DrillServer & { readonly pid: number };

const isRunning = (server: DrillServer): server is RunningServer => server.pid !== null;

function chooseServers(drill: CrashDrill, status: DrillStatus): RunningServer[] {
  const { choice, component } = drill;
  const running = serversOf(status, component).filter(isRunning);
  if (choice !== "as-many-as-tolerated") {
    const chosen = running.find(({ role }) => role === choice.role);
    if (chosen === undefined) throw new Error(`no ${component} has the role "${choice.role}"`);
    return [chosen];
  }
  const count = status.degrees[component]?.faultsToleratedByDesign ?? 0;
  if (count < 1) throw new Error(`${component} has too few servers to tolerate a fault`);
  return running.slice(0, count);
}

/** The killed servers have new processes, all configured servers are live, and the role is filled. */
function isReplaced(drill: CrashDrill, ended: readonly RunningServer[], status: DrillStatus): boolean {
  const servers = serversOf(status, drill.component).filter(isRunning);
  const { choice } = drill;
  return (
    isWhole(status) &&
    ended.every((before) => servers.some(({ name, pid }) => name === before.name && pid !== before.pid)) &&
    (choice === "as-many-as-tolerated" || servers.some(({ role }) => role === choice.role))
  );
}
