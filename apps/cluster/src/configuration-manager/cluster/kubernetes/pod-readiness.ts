/** When a pod counts as ready. Upgrades and disruption budgets wait for that before they stop the next pod. */
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import { isRebuilding } from "../../membership/history-holders.ts";
import type { Registry } from "../../membership/registry.ts";

export interface ReadinessParts {
  readonly registry: Pick<Registry, "servers">;
  readonly gate: Pick<DisruptionGate, "causeOf" | "obstacleTo">;
}

/** The incarnation of the pod's server, if it does its share of the work. A drain knows nothing of the masters' history. */
export async function readyProcessOf({ registry, gate }: ReadinessParts, pod: string): Promise<string | undefined> {
  const view = registry.servers.find(({ node }) => node === pod);
  return view && gate.causeOf(view.server) === undefined && !isRebuilding(view) ? view.report?.incarnation : undefined;
}
