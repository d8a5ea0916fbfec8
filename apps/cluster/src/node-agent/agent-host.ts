/** What an agent's data folder says about its host: the only one, the first of several, or a joined one. */
import type { ServerOrder } from "@redoubt/shared";
import type { ServerEnvironment } from "../env.ts";
import { readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { LOCAL } from "../runtime/configuration/listener-settings.ts";
import { readNodeFile } from "../runtime/configuration/node-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { isWildcard } from "../runtime/joining/addresses.ts";

export interface AgentHost {
  readonly isJoined: boolean;
  /** The cluster can have other hosts, so the manager may not share this folder. */
  readonly hasOthers: boolean;
  readonly portBase: number;
  /** HOST:PORT of managers, besides those in the directory. */
  readonly managers: readonly string[];
  readonly nodeKeyFile: string;
}

export function readAgentHost({ data, node }: ServerEnvironment): AgentHost {
  const layout = dataLayout(data);
  const joined = readNodeFile(data);
  if (joined) {
    const { portBase, managers } = joined;
    return { isJoined: true, hasOthers: true, portBase, managers, nodeKeyFile: layout.nodeKey };
  }
  const { host, portBase = 0 } = readClusterFile(data) ?? {};
  return { isJoined: false, hasOthers: !!host, portBase, managers: [], nodeKeyFile: layout.localNodeKey(node) };
}

/** A regulator's settings name an address and files of the first host. A joined host has its own. */
export function onJoinedHost(order: ServerOrder, { data, address }: ServerEnvironment): ServerOrder {
  if (order.component !== "traffic-regulator") return order;
  const { clientAddress = LOCAL, clientCertificate } = order.settings;
  const { certificate, key } = dataLayout(data).clientTls;
  const isOfFirstHost = ![LOCAL, "::1"].includes(clientAddress) && !isWildcard(clientAddress);
  const settings = {
    ...order.settings,
    ...(isOfFirstHost && { clientAddress: address }),
    ...(clientCertificate !== undefined && { clientCertificate: certificate, clientKey: key }),
  };
  return { ...order, settings };
}
