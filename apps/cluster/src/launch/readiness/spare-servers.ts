/** Which servers the first reply after a restart of all servers does not need. */
import type { ServerAge } from "../../configuration-manager/cluster/rejuvenation/types.ts";

/** A change that was being written may be on any one replica, so the regulator may need all of them. */
const SPARED = ["state-master", "execution-server"] as const;

type Tolerance = Partial<Record<(typeof SPARED)[number], { readonly faultsToleratedNow: number }>>;

/** As many of each group's running servers as it can lose now. */
export function spareServers(
  servers: readonly Pick<ServerAge, "name" | "component" | "state">[],
  degrees: Tolerance,
): string[] {
  return SPARED.flatMap((component) => {
    const up = servers.filter((server) => server.component === component && server.state === "up");
    const count = Math.min(degrees[component]?.faultsToleratedNow ?? 0, up.length - 1);
    return up.slice(up.length - count).map(({ name }) => name);
  });
}
