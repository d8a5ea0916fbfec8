/**
 * The drill that kills the manager. Clients keep sending requests, and the manager that takes over receives the result and cleans
 * up.
 */
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import { RunningCluster } from "../../launch/running-cluster.ts";
import { readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import type { ManagerCrashDrill } from "../catalogue.ts";
import { type DrillServer, serversOf, until } from "../channel.ts";
import { reportFaults } from "../results/report.ts";
import type { Stage } from "../stage.ts";
import { withDrillTraffic } from "./drill-traffic.ts";

const RATE_PER_SECOND = 30;
const ANSWERS = 20;
const ANSWERS_LIMIT_MS = 20_000;
const BACK_LIMIT_MS = 60_000;

export async function runManagerCrash(stage: Stage, drill: ManagerCrashDrill): Promise<DrillResult> {
  const { channel, data } = stage;
  const cluster = readClusterFile(data);
  if (!cluster) throw new Error("the cluster's file is missing");
  const administration = new RunningCluster(data, cluster);
  return withDrillTraffic(stage, drill, RATE_PER_SECOND, async (traffic) => {
    const startedAt = Date.now();
    const serve = async (when: string): Promise<void> => {
      if (!(await traffic.answered(ANSWERS, ANSWERS_LIMIT_MS))) throw new Error(`no request was served ${when}`);
    };
    await serve("before the manager was killed");
    const isPrimary = (server: DrillServer): server is DrillServer & { pid: number } =>
      server.role === "primary" && server.pid !== null;
    const primary = serversOf(await channel.status(), "configuration-manager").find(isPrimary);
    if (!primary) throw new Error("no configuration manager is the primary");
    channel.goOnAlone();
    const at = Date.now();
    stage.hosts.here.kill(primary);
    await serve("while there was no manager");
    const endedAt = await until(BACK_LIMIT_MS, () =>
      administration.ages().then(
        () => Date.now(),
        () => undefined,
      ),
    );
    if (endedAt === undefined) throw new Error("no manager took over");
    await serve("after the manager's failover");
    const seen = await stage.seenSince(await traffic.finish(), startedAt);
    const result = reportFaults(drill, { faults: [{ at, servers: [primary.name] }], endedAt }, [], seen);
    return { ...result, by: `the manager answered again after ${endedAt - at} ms` };
  });
}
