/** The configuration in a manager's pod. Every manager applies the chart's current values itself, at each start. */
import { copyFileSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openKubernetesApi } from "../../adapters/kubernetes/index.ts";
import { dropPostgresEnvironment, readAdministratorEnvironment, readDatabaseEnvironment } from "../../env.ts";
import { UsageError } from "../../runtime/command-errors.ts";
import { type ClusterFile, readClusterFile, writeClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { settleDatabases } from "../databases/external-databases.ts";
import { listenerOf } from "../../configuration-manager/cluster/settings/listener-options.ts";
import { checkOptions, type LaunchOptions } from "../options.ts";
import { firstAdministrator, prepareCluster } from "../prepare.ts";
import { remoteOf } from "../../configuration-manager/cluster/settings/remote-options.ts";
import { POD_PORT_BASE, type PodSettings } from "./pod-settings.ts";

const EXAMPLE = join(import.meta.dirname, "..", "..", "..", "..", "..", "examples", "bank");

type Print = (line: string) => void;

const optionsOf = ({ data, pod, domain, options }: PodSettings): LaunchOptions =>
  checkOptions({
    ...options,
    data,
    defaultApplication: EXAMPLE,
    portBase: POD_PORT_BASE,
    production: true,
    host: { address: pod.address, roles: [pod.component], domain },
  });

async function settleManagerDatabases(data: string, cluster: ClusterFile, isNew: boolean, print: Print): Promise<void> {
  const databases = readDatabaseEnvironment();
  dropPostgresEnvironment();
  if (databases.manager === undefined || databases.auth === undefined)
    throw new UsageError("database.secret: the keys manager and auth expected, each with a PostgreSQL URL");
  await settleDatabases(data, cluster, isNew, databases, print);
}

function applyListeners(data: string, { door, remote }: LaunchOptions): ClusterFile | undefined {
  const before = readClusterFile(data);
  if (!before) return undefined;
  const cluster = { ...before, door: listenerOf(undefined, door), remote: remoteOf(undefined, remote) };
  writeClusterFile(data, cluster);
  return cluster;
}

/** A ConfigMap's files are links into a hidden folder, which the import rules would take for another package. */
function copyOfConfigMap(folder: string): string {
  const copy = mkdtempSync(join(tmpdir(), "application-"));
  for (const name of readdirSync(folder))
    if (statSync(join(folder, name)).isFile()) copyFileSync(join(folder, name), join(copy, name));
  return copy;
}

/** The password comes from a Secret. If the chart's own is empty, it gets the password that was generated here. */
async function settleAdministrator({ data, release }: PodSettings): Promise<void> {
  const given = readAdministratorEnvironment();
  const password = firstAdministrator(data, given)?.password;
  if (password === undefined || given.password !== undefined) return;
  const secret = `${release.prefix}-admin`;
  await openKubernetesApi(release.namespace)
    .updateSecret(secret, { password })
    .catch((error: Error) => {
      throw new Error(`cannot write the administrator's password to the Secret ${secret}: ${error.message}`);
    });
}

/** For the first manager's pod: creates the cluster, or prepares its next start. */
export async function prepareFirstManager(settings: PodSettings, print: Print): Promise<ClusterFile> {
  const { data, release, pod } = settings;
  const options = optionsOf(settings);
  const { defaultApplication, door, remote, host, application } = options;
  const isNew = applyListeners(data, options) === undefined;
  const isMounted = isNew && application !== undefined && readdirSync(application).includes("..data");
  const copy = isMounted ? copyOfConfigMap(application) : undefined;
  // The other values describe a new cluster only. Administrators may have changed degrees and application since.
  const later = { data, defaultApplication, door, remote, host, degrees: {}, settings: {}, testing: {} };
  const adapt = (planned: ClusterFile): ClusterFile => {
    const nodes = planned.nodes.map((node) => ({ ...node, name: pod.name }));
    return { ...planned, nodes, slotsPerNode: 1, kubernetes: release };
  };
  try {
    const cluster = await prepareCluster(
      isNew ? { ...options, application: copy ?? application } : later,
      (planned) => settleManagerDatabases(data, planned, isNew, print),
      { adapt, print },
    );
    await settleAdministrator(settings);
    return cluster;
  } finally {
    if (copy !== undefined) rmSync(copy, { recursive: true, force: true });
  }
}

/** For a manager that has joined. At its first start, its agent fetches the configuration instead. */
export async function prepareJoinedManager(settings: PodSettings, print: Print): Promise<void> {
  const cluster = applyListeners(settings.data, optionsOf(settings));
  if (cluster) await settleManagerDatabases(settings.data, cluster, false, print);
}
