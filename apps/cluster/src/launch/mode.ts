/** Decides at every start whether the cluster is in development mode, is a demo, and allows drills. */
import { UsageError } from "../runtime/command-errors.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { LOCAL } from "../runtime/configuration/listener-settings.ts";
import type { LaunchOptions } from "./options.ts";

const servesOtherMachines = ({ door, host }: ClusterFile): boolean =>
  host !== undefined || (door !== undefined && (door.address !== LOCAL || door.trustedProxies.length > 0));

/** Throws UsageError if `redoubt dev` would show error details to real clients, and deploy every edit to them. */
function refuseDevelopment(cluster: ClusterFile, data: string): void {
  const { development, wasDevelopment } = cluster;
  if (development && wasDevelopment) return;
  // Before data format 18, `redoubt up` set `development` too.
  if ((development || wasDevelopment) && !servesOtherMachines(cluster)) return;
  throw new UsageError(
    `--data: ${data} belongs to a production cluster, which may have real clients; development needs a data folder of its own`,
  );
}

export function withMode(planned: ClusterFile, given: LaunchOptions, isNew: boolean): ClusterFile {
  const development = given.development === true;
  if (development && !isNew) refuseDevelopment(planned, given.data);
  const { demo, ...cluster } = planned;
  const isDemo = demo && !given.production && given.host.address === undefined;
  const { drills } = given.testing;
  return {
    ...cluster,
    development,
    ...(development && { wasDevelopment: true }),
    ...(isDemo && { demo }),
    ...(drills !== undefined && { drills, drillsEnabled: drills }),
  };
}
