/**
 * A manager that fails may have saved a change of state without its event. Its successor sees no change, so an incident
 * would never be resolved, or a node would be down without an alert. The successor therefore compares the two once.
 */
import { reportNodeState, reportServerState } from "../health/health-events.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ManagerFeed } from "../../storage/feed.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";

/** By then, every state that the successor inherited has been confirmed or changed. */
export const LOST_EVENTS_AFTER_MS = 15_000;

export interface LostEventParts {
  readonly registry: Pick<Registry, "nodes" | "servers">;
  readonly feed: ManagerFeed;
  readonly incidents: Incidents;
}

/** @param awaited the conditions that keep incidents open, such as `node:node-2` */
export function repeatLostEvents(parts: LostEventParts, awaited: readonly string[]): void {
  for (const node of parts.registry.nodes) {
    const isAwaited = awaited.includes(`node:${node.name}`);
    if (node.state === "up" && isAwaited) reportNodeState(parts, node, "down", "its agent is reporting");
    if (node.state === "down" && !isAwaited) reportNodeState(parts, node, "suspect", "its agent is silent");
  }
  for (const view of parts.registry.servers)
    if (view.state === "up" && awaited.includes(`server:${view.server}`)) reportServerState(parts, view, "down");
}
