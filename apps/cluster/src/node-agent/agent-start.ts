/** The command line and environment of a node agent. */
import { join } from "node:path";
import { NODE_KEEPER } from "@redoubt/shared";
import type { ProcessStart } from "../adapters/supervisor/index.ts";
import { engineFlags } from "../engine-flags.ts";
import { inheritedEnvironment, readSeparationSetting, type ServerEnvironment, writeServerEnvironment } from "../env.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import type { NodeFile } from "../runtime/configuration/node-file.ts";
import { SERVER_ENTRY } from "../runtime/data-layout.ts";
import { portsOf } from "../runtime/ports.ts";

/** The agent of a joined host exits with this code when its node has been removed, and is not restarted. */
export const REMOVED_EXIT_CODE = 78;

type LogLevel = ServerEnvironment["logLevel"];

function startOf(agent: Omit<ServerEnvironment, "component" | "server" | "settings">): ProcessStart {
  return {
    name: agent.node,
    command: process.execPath,
    arguments: [...engineFlags("node-agent"), join(import.meta.dirname, "..", SERVER_ENTRY), "node-agent"],
    environment: {
      ...inheritedEnvironment("node-agent"),
      REDOUBT_SEPARATION: readSeparationSetting(),
      ...writeServerEnvironment({ ...agent, component: "node-agent", server: agent.node, settings: {} }),
    },
  };
}

/** The agent of a node in the first host's folder. */
export function agentStart(
  data: string,
  cluster: ClusterFile,
  { name, address, port }: ClusterFile["nodes"][number],
  logLevel: LogLevel,
): ProcessStart {
  const incarnation = String(cluster.startedAt);
  const bind = cluster.host?.bind ?? address;
  return startOf({ cluster: cluster.name, node: name, address: bind, port, data, incarnation, logLevel });
}

export function joinedAgentStart(data: string, node: NodeFile, logLevel: LogLevel): ProcessStart {
  const { cluster, name, bind, portBase } = node;
  const incarnation = String(Date.now());
  return startOf({ cluster, node: name, address: bind, port: portsOf(portBase).agent, data, incarnation, logLevel });
}

/** The parent of an agent that has no other agent on its host to restart it. */
export const keeperStart = (agent: ProcessStart): ProcessStart => ({
  name: NODE_KEEPER,
  command: process.execPath,
  arguments: [join(import.meta.dirname, "..", "node-keeper.js"), agent.command, ...agent.arguments],
  environment: agent.environment,
});
