/** When a pod counts as ready. Upgrades and disruption budgets wait for that before they stop the next pod. */
import type { ServerName } from "@redoubt/shared";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { StateLink } from "../../links/state-link.ts";
import type { Registry } from "../../membership/registry.ts";
import { isLive, isReady, type ServerView } from "../../membership/views.ts";

export interface ReadinessParts {
  readonly registry: Pick<Registry, "servers">;
  readonly regulator: Pick<RegulatorLink, "name" | "lagOf">;
  readonly state: Pick<StateLink, "placement">;
}

async function isMember({ state }: ReadinessParts, server: ServerName): Promise<boolean> {
  const groups = await state.placement();
  return (
    groups?.every(
      ({ epoch, members, joining, lostMembers = [] }) =>
        epoch === 0 || (members.includes(server) && ![...joining, ...lostMembers].includes(server)),
    ) ?? false
  );
}

async function hasCaughtUp(parts: ReadinessParts, { server, component, health }: ServerView): Promise<boolean> {
  const { regulator } = parts;
  const { votes, databaseUp, rebuilding } = health?.counters ?? {};
  if (component === "state-master") return votes === 1 && databaseUp === 1 && rebuilding !== 1;
  if (component === "state-replica") return health?.role === "member" && isMember(parts, server);
  if (component === "traffic-regulator") return server === regulator.name || regulator.lagOf(server) !== undefined;
  return true;
}

/** The incarnation of the pod's server, if that process is up and ready to take over. */
export async function readyProcessOf(parts: ReadinessParts, pod: string): Promise<string | undefined> {
  const view = parts.registry.servers.find(({ node }) => node === pod);
  const incarnation = view?.report?.incarnation;
  if (!view || !isLive(view) || view.health?.incarnation !== incarnation) return undefined;
  return (await hasCaughtUp(parts, view)) && isReady(view) ? incarnation : undefined;
}
