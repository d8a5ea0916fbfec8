/** Warns at the end of a start if the servers that run application code can read the cluster's keys. */
import { NOT_SEPARATED, separationWarning } from "@redoubt/shared";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { RunningCluster } from "./running-cluster.ts";

export async function warnAboutSeparation(
  data: string,
  cluster: ClusterFile,
  report: (line: string) => void,
): Promise<void> {
  if (cluster.development) return;
  try {
    const { nodes } = await new RunningCluster(data, cluster).status();
    const warning = separationWarning(nodes.flatMap(({ servers }) => servers));
    if (warning !== undefined) report(`warning: ${NOT_SEPARATED}. ${warning}`);
  } catch {
    report("warning: could not check whether the servers are separated; run redoubt status");
  }
}
