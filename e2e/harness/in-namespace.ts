/** Runs clusters and scripts in a test's mount namespace. */
import type { MountNamespace } from "../../tooling/test/mount-namespace.ts";
import { outputOf, startCommand } from "./command.ts";
import { LocalCluster, type LocalOptions } from "./local-cluster.ts";

export function clusterIn(namespace: MountNamespace, options: LocalOptions): LocalCluster {
  const { node = [process.execPath] } = options;
  return new LocalCluster({ ...options, node: namespace.inside(...node) });
}

/** Runs a shell script with these variables and returns its output. Rejects if it fails. */
export function shellIn(namespace: MountNamespace, script: string, variables: Record<string, string>): Promise<string> {
  const environment = { ...process.env, ...variables };
  return outputOf(script, startCommand(namespace.inside("/bin/sh", "-ec", script), { environment }));
}
