/** Where the console is reached until an administrator sets its public address. */
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { remoteUrl } from "../../runtime/configuration/remote-file.ts";
import { portsOf } from "../../runtime/ports.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import { ConsoleAddress } from "./console-address.ts";
import type { ManagerDatabase } from "../storage/database.ts";

interface Parts {
  readonly cluster: ClusterFile;
  readonly server: Pick<ServerProcess, "layout">;
  readonly database: ManagerDatabase;
}

export function consoleAddressOf({ cluster, server, database }: Parts): ConsoleAddress {
  const ports = portsOf(cluster.portBase);
  return new ConsoleAddress({
    database,
    localUrl: `http://127.0.0.1:${ports.console}`,
    remoteUrl: cluster.remote && remoteUrl(cluster.remote, ports.remoteAdministration),
    file: server.layout.consoleUrl,
    clientProxies: cluster.door?.trustedProxies ?? [],
  });
}
