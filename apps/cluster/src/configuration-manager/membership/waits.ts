/** What a long action is waiting for, and whether a server that it needs can come up without an administrator. */
import type { ServerComponent } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { Membership } from "./membership.ts";
import type { Registry } from "./registry.ts";
import { writeFaultOf } from "./views.ts";

const SERVERS_NAMED = 3;

export interface Wait {
  /** `blocked`: something has failed or is stopped. `queued`: it waits for another action, or its incident is already open. */
  readonly state: "working" | "blocked" | "queued";
  readonly detail: string;
  /** The server or node that blocks it. */
  readonly subject?: string | undefined;
}

export interface WaitParts {
  readonly registry: Pick<Registry, "server" | "node">;
  readonly membership: Pick<Membership, "find">;
}

export const working = (detail: string): Wait => ({ state: "working", detail });
export const queued = (detail: string): Wait => ({ state: "queued", detail });

/** The text has no durations, because each change of it is an event. */
export function faultOf({ registry, membership }: WaitParts, server: ServerName): string | undefined {
  const view = registry.server(server);
  if (!view) return undefined;
  const { ended, endedBy } = membership.find(server) ?? {};
  if (ended !== undefined)
    return `was stopped${endedBy === undefined ? "" : ` by ${endedBy}`} (run redoubt server start ${server})`;
  const fault = writeFaultOf(view);
  if (view.state === "up") return fault && `cannot write (${fault})`;
  if (registry.node(view.node)?.state === "down") return `is on the unreachable node ${view.node}`;
  if (view.state !== "down") return undefined;
  const { state, lastExit } = view.report ?? {};
  // It was started again or is being replaced, and its new process has not been reported yet.
  if (state === "stopped" || (state === "exited" && lastExit?.isOrdered)) return undefined;
  return state === "exited" ? `has crashed (${lastExit?.cause ?? "cause unknown"}; see its log)` : "does not respond";
}

/** Undefined if each of these servers is up or on its way. */
export function blockedBy(parts: WaitParts, servers: readonly ServerName[]): Wait | undefined {
  const faulty = servers.filter((server) => faultOf(parts, server) !== undefined);
  if (faulty.length === 0) return undefined;
  const named = faulty.slice(0, SERVERS_NAMED).map((server) => `${server}, which ${faultOf(parts, server)}`);
  if (faulty.length > SERVERS_NAMED) named.push(faulty.slice(SERVERS_NAMED).join(", "));
  return { state: "blocked", detail: `waiting for ${named.join(", and for ")}`, subject: faulty[0] };
}

export interface GroupWaitParts extends WaitParts {
  readonly registry: WaitParts["registry"] & Pick<Registry, "of">;
}

/**
 * Names the failed servers of a group in place of `progress`, which assumes that all of them run.
 * @param leaving servers that the group can do without
 */
export function groupWait(
  parts: GroupWaitParts,
  component: ServerComponent,
  progress: string,
  leaving: readonly ServerName[] = [],
): Wait {
  const serversOf = (each: ServerComponent): ServerName[] => parts.registry.of(each).map(({ server }) => server);
  const staying = serversOf(component).filter((server) => !leaving.includes(server));
  const masters = component === "state-replica" ? parts.registry.of("state-master") : [];
  // The masters decide which replicas are members.
  const lacksMasters = 2 * masters.filter(({ state }) => state === "up").length <= masters.length;
  const needed = [...staying, ...(lacksMasters ? masters.map(({ server }) => server) : [])];
  return blockedBy(parts, needed) ?? working(progress);
}
