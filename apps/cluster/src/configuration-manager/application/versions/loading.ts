/** Finds out which servers have loaded an application version. */
import { setTimeout as pause } from "node:timers/promises";
import type { ServerName } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { RunningAction } from "../../cluster/jobs/long-actions.ts";
import type { Membership } from "../../membership/membership.ts";
import type { Registry } from "../../membership/registry.ts";
import { working } from "../../membership/waits.ts";

export const POLL_MS = 50;
const LOAD_LIMIT_MS = 30_000;

const SERVING: ReadonlySet<string> = new Set([
  "traffic-regulator",
  "execution-server",
  "state-replica",
  "acceptance-test-server",
]);

interface LoadingParts {
  readonly membership: Pick<Membership, "version">;
  readonly registry: Pick<Registry, "node" | "nodes" | "servers">;
}

/** Splits the running servers that need the version by whether they have it. Others load it from disk at start. */
export function loadedBy(
  { registry }: LoadingParts,
  hash: string,
): { readonly loaded: ServerName[]; readonly missing: ServerName[] } {
  const loaded: ServerName[] = [];
  const missing: ServerName[] = [];
  for (const { server, component, node, report, health, state } of registry.servers) {
    if (!SERVING.has(component) || state === "discarded" || state === "down") continue;
    // A server whose agent has not reported to this manager may be serving.
    const mayRun = report ? report.state === "running" : health !== undefined || registry.node(node)?.state !== "down";
    if (!mayRun) continue;
    const isOfIt = (!report || health?.incarnation === report.incarnation) && health?.applications?.includes(hash);
    (isOfIt ? loaded : missing).push(server);
  }
  return { loaded, missing };
}

/** The running servers that lack the version, and the nodes that do not know of it. */
export function notLoadedOn(parts: LoadingParts, hash: string): string[] {
  const { registry, membership } = parts;
  const behind = registry.nodes.filter(
    ({ state, membershipVersion }) =>
      (state === "up" || state === "suspect") && membershipVersion !== membership.version,
  );
  return [...loadedBy(parts, hash).missing, ...behind.map(({ name }) => name)];
}

/** Resolves once every running server has the version, and every node knows of it. */
export async function untilLoaded(parts: LoadingParts, hash: string): Promise<void> {
  const limit = performance.now() + LOAD_LIMIT_MS;
  while (notLoadedOn(parts, hash).length > 0) {
    if (performance.now() > limit) {
      const names = notLoadedOn(parts, hash).join(", ");
      throw new AdministrationError("unavailable", `Nothing was changed: the version could not be loaded on ${names}.`);
    }
    await pause(POLL_MS);
  }
}

/** @param isLoaded the version is recorded as the active one, and only the regulator has yet to confirm it */
export function deploymentOf(parts: LoadingParts, hash: string, isLoaded: boolean): RunningAction {
  const missing = notLoadedOn(parts, hash);
  const loading = missing.length > 0 ? `waiting for ${missing.join(", ")} to load it` : "waiting for the database";
  return {
    kind: "deployment",
    title: `The deployment of version ${hash.slice(0, 12)}`,
    wait: isLoaded ? { state: "blocked", detail: "waiting for the traffic regulator to use it" } : working(loading),
  };
}
