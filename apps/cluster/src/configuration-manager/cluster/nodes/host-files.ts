/** The secrets that a server needs from the manager when it runs on a joined host. A host gets only those of its servers. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ServerComponent } from "@redoubt/shared";
import { type CertificateFiles, readCertificate } from "../../../adapters/certificates/certificate-files.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { externalDatabases, secondManagerHostProblem } from "../../../runtime/databases.ts";

/** By path in the data folder. Null: it cannot be read now, so the host keeps its copy. */
type HostFiles = Record<string, string | null>;

export interface HostFileSource {
  readonly data: string;
  readonly cluster: ClusterFile;
  /** This manager is on a joined host itself, where the files named in cluster.json may not exist. */
  readonly isJoined: boolean;
}

const relative = dataLayout("");

/** The client API's certificate on this manager's host. A joined host that lacks the named files has a copy. */
export function clientCertificateFiles({ data, cluster, isJoined }: HostFileSource): CertificateFiles | undefined {
  const named = cluster.door?.tls;
  return named && isJoined && !existsSync(named.key) ? dataLayout(data).clientTls : named;
}

function regulatorFiles(source: HostFileSource): HostFiles {
  const layout = dataLayout(source.data);
  const files: HostFiles = { [relative.userKey]: readFileSync(layout.userKey, "utf8") };
  const tls = clientCertificateFiles(source);
  if (!tls) return files;
  try {
    const { cert, key } = readCertificate(tls);
    return { ...files, [relative.clientTls.certificate]: cert, [relative.clientTls.key]: key };
  } catch {
    // The monitor reports an unusable certificate.
    return { ...files, [relative.clientTls.certificate]: null, [relative.clientTls.key]: null };
  }
}

function masterFiles({ data }: HostFileSource, masters: readonly string[]): HostFiles {
  const urls = Object.entries(externalDatabases(data)).filter(([name]) => masters.includes(`state-${name}`));
  return urls.length === 0 ? {} : { [relative.databases]: JSON.stringify(Object.fromEntries(urls)) };
}

/** The authority and the secrets that never change. Managers pass the others on through their database. */
function managerFiles({ data }: HostFileSource): HostFiles {
  const authority = readdirSync(dataLayout(data).authority).filter((name) => !name.endsWith(".tmp"));
  const paths = [
    ...authority.map((name) => join(relative.authority, name)),
    ...[relative.adminToken, join(relative.secrets, "auth-secret"), relative.databases, relative.clusterFile],
  ];
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(data, path), "utf8")]));
}

/** @param servers those that are placed on the host, and that its roles allow */
export function filesFor(
  source: HostFileSource,
  servers: readonly { readonly server: string; readonly component: ServerComponent }[],
): HostFiles {
  const of = (component: ServerComponent): string[] =>
    servers.filter((placed) => placed.component === component).map(({ server }) => server);
  const hasManager = of("configuration-manager").length > 0;
  return {
    // A manager passes them on to regulators.
    ...((hasManager || of("traffic-regulator").length > 0) && regulatorFiles(source)),
    ...masterFiles(source, of("state-master")),
    ...(hasManager && secondManagerHostProblem(source.data) === undefined && managerFiles(source)),
  };
}
