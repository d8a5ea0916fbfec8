/** Chooses the server that a fault hits, by its current role. */
import { type DrillServer, serversOf, until } from "./channel.ts";
import { findServer, LEASE_HOLDER, type Stage } from "./stage.ts";

export interface Choice {
  readonly component: string;
  /** The fallback if no server of that component runs. */
  readonly otherwise?: string;
  readonly role?: string;
}

export type RunningServer = DrillServer & { readonly pid: number };

export const HOLDER: Choice = { component: "execution-server", role: LEASE_HOLDER };
export const PRIMARY: Choice = { component: "state-master", role: "primary" };
export const REPLICA: Choice = { component: "state-replica" };
/** In the optimized profile, acceptance tests run in the replicas' processes and die with them. */
export const TESTER: Choice = { component: "acceptance-test-server", otherwise: "state-replica" };
export const REGULATOR: Choice = { component: "traffic-regulator", role: "primary" };
export const STARTED_LIMIT_MS = 40_000;

export const isRunning = (server: DrillServer): server is RunningServer => server.pid !== null && server.state === "up";

export async function choose(stage: Stage, { component, otherwise, role }: Choice): Promise<RunningServer> {
  const found = await until(STARTED_LIMIT_MS, async () => {
    const status = await stage.channel.status();
    const named = serversOf(status, component);
    const servers = named.length > 0 || otherwise === undefined ? named : serversOf(status, otherwise);
    const fitting = servers.filter(isRunning).filter((server) => role === undefined || server.role === role);
    // One of two primaries has been deposed and does not know it yet.
    return role === "primary" && fitting.length > 1 ? undefined : fitting[0];
  });
  if (!found) throw new Error(`no ${component} ${role === undefined ? "runs" : `has the role "${role}"`}`);
  return found;
}

export async function awaitOther(stage: Stage, { name, pid }: RunningServer): Promise<void> {
  const other = await until(STARTED_LIMIT_MS, async () => {
    const now = findServer(await stage.channel.status(), name);
    return now !== undefined && isRunning(now) && now.pid !== pid ? true : undefined;
  });
  if (!other) throw new Error(`${name} was not replaced`);
}
