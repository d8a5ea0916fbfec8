/** The command line and environment of a node agent. */
import { join } from "node:path";
import type { ProcessStart } from "../adapters/supervisor/index.ts";
import { engineFlags } from "../engine-flags.ts";
import { inheritedEnvironment, readSeparationSetting, type ServerEnvironment, writeServerEnvironment } from "../env.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { SERVER_ENTRY } from "../runtime/data-layout.ts";

/** How the agent of a node is started, by the launcher or by the manager that restarts it. */
export function agentStart(
  data: string,
  cluster: ClusterFile,
  node: ClusterFile["nodes"][number],
  logLevel: ServerEnvironment["logLevel"],
): ProcessStart {
  return {
    name: node.name,
    command: process.execPath,
    arguments: [...engineFlags("node-agent"), join(import.meta.dirname, "..", SERVER_ENTRY), "node-agent"],
    environment: {
      ...inheritedEnvironment(),
      REDOUBT_SEPARATION: readSeparationSetting(),
      ...writeServerEnvironment({
        component: "node-agent",
        server: node.name,
        cluster: cluster.name,
        node: node.name,
        address: node.address,
        port: node.port,
        data,
        incarnation: String(cluster.startedAt),
        settings: {},
        logLevel,
      }),
    },
  };
}
