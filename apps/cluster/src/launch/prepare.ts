/**
 * Writes what a cluster needs on disk before its agents start: configuration, certificate authority, secrets,
 * application bundle, agent identities and initial membership.
 *
 * All validation happens before the first write. The cluster file is written first; everything else is derived from it
 * and created only if missing. A first start that is killed at any point is therefore completed by the next.
 */
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { randomBytes } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { DATA_FORMAT, DEFAULT_NODE_SLOTS, type DirectoryMessage } from "@redoubt/shared";
import {
  type CertificateAuthority,
  certificateAuthorityExists,
  createCertificateAuthority,
  openCertificateAuthority,
  renewedCertificateAuthority,
} from "../adapters/certificates/certificate-authority.ts";
import { generateEvidenceKeyPair } from "../adapters/certificates/index.ts";
import { publicMembershipKeys } from "../adapters/certificates/staged-secrets.ts";
import { requiredEdits } from "@redoubt/application/internal";
import { bundleApplication, bundleProblemText } from "../applications/bundle-application.ts";
import { RefusedError, UsageError } from "../runtime/command-errors.ts";
import { type ClusterFile, readClusterFile, writeClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { certifyHere } from "../runtime/identity-files.ts";
import { signMembership, writeMembership } from "../runtime/membership-file.ts";
import { portsOf } from "../runtime/ports.ts";
import { withHost } from "./join/host-options.ts";
import { sharesSettings } from "./join/start-flags.ts";
import { listenerOf } from "../configuration-manager/cluster/settings/listener-options.ts";
import { refuseLostKeys } from "./lost-parts.ts";
import { migrateFolder } from "./migrations/migrate-folder.ts";
import { withMode } from "./mode.ts";
import { firstStart, type LaunchOptions } from "./options.ts";
import { startAgain } from "./recorded.ts";
import { remoteOf } from "../configuration-manager/cluster/settings/remote-options.ts";

export const MEMBERSHIP_KEY = "membership-key.pem";

/**
 * Creates what is missing and returns the cluster as it shall start now. The caller holds the folder's lock.
 * @param check rejects when this cluster cannot run on this machine; what it is has not been written then
 * @param adapt changes the configuration before it is checked
 */
export async function prepareCluster(
  given: LaunchOptions,
  check: (cluster: ClusterFile, isNew: boolean) => Promise<void>,
  { adapt = (cluster: ClusterFile): ClusterFile => cluster, print = (_line: string): void => undefined } = {},
): Promise<ClusterFile> {
  const layout = dataLayout(given.data);
  const previous = readClusterFile(given.data);
  if (previous) refuseLostKeys(given.data, previous);
  // The files of an outdated setting may be gone.
  const readsFiles = !sharesSettings(given.data, previous) || previous?.kubernetes !== undefined;
  const door = listenerOf(previous?.door, given.door, { readsFiles });
  const remote = remoteOf(previous?.remote, given.remote, { readsFiles });
  const {
    door: _door,
    remote: _remote,
    ...rest
  } = previous ? await startAgain(previous, given) : await newCluster(given);
  const planned = withHost({ ...rest, ...(door && { door }), ...(remote && { remote }) }, given.host);
  const cluster = adapt(withMode(planned, given, previous === undefined));
  await check(cluster, previous === undefined);
  for (const folder of [layout.run, layout.logs]) mkdirSync(folder, { recursive: true });
  for (const folder of [layout.secrets, layout.authority]) mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (!previous) allowFirstStart(given.data, cluster);
  await migrateFolder(given.data, print);
  writeClusterFile(given.data, cluster);
  const authority = certificateAuthorityExists(layout.authority)
    ? await renewedCertificateAuthority(layout.authority)
    : await createCertificateAuthority(layout.authority, cluster.name);
  if (authority.clusterName !== cluster.name)
    throw new RefusedError(
      `${layout.authority} belongs to the cluster ${authority.clusterName}, not to ${cluster.name}`,
    );
  await makeSecrets(given.data);
  await enrolAgents(given.data, cluster, authority);
  firstMembership(given.data, cluster, previous === undefined);
  return cluster;
}

/** Journals without a cluster file belong to a cluster that lost the file, never to a new one. */
function refuseLostRecord(data: string): void {
  const layout = dataLayout(data);
  const nodes = join(data, "nodes");
  const folders = existsSync(nodes) ? readdirSync(nodes) : [];
  const holdsJournals = folders.some((node) =>
    readdirSync(layout.nodeFolder(node)).some((server) => existsSync(layout.journal(node, server))),
  );
  if (holdsJournals)
    throw new RefusedError(
      `${layout.clusterFile} is missing, but ${data} holds the journals of a cluster: restore the file from a copy`,
    );
}

/** Returns the content address. */
async function bundle({ application, defaultApplication, data }: LaunchOptions): Promise<string> {
  const folder = application ?? defaultApplication;
  const bundled = await bundleApplication(folder, dataLayout(data).applications);
  const problems = bundled.ok ? requiredEdits(bundled.value.contract) : bundled.error;
  if (bundled.ok && problems.length === 0) return bundled.value.hash;
  throw new UsageError(`--app: ${folder} is refused:\n${bundleProblemText(problems)}`);
}

async function newCluster(given: LaunchOptions): Promise<ClusterFile> {
  const options = firstStart(given);
  refuseLostRecord(given.data);
  const application = await bundle(given);
  const { authority } = dataLayout(given.data);
  // An authority without a cluster file was left by an interrupted first start; its cluster name is reused.
  const name = certificateAuthorityExists(authority)
    ? (await openCertificateAuthority(authority)).clusterName
    : `redoubt-${randomBytes(4).toString("hex")}`;
  return {
    format: 1,
    dataFormat: DATA_FORMAT,
    name,
    profile: options.profile,
    strictPaper: options.strictPaper,
    development: false,
    drills: true,
    ...(options.demo && { demo: true }),
    portBase: options.portBase,
    nodes: await nodesHere(options.nodes, options.portBase),
    slotsPerNode: given.host.address === undefined ? 8 : DEFAULT_NODE_SLOTS,
    degrees: options.degrees,
    settings: options.settings,
    application,
    createdAt: Date.now(),
    startedAt: Date.now(),
  };
}

/** The addresses of a cluster's nodes on this machine. */
export async function nodesHere(count: number, portBase: number): Promise<ClusterFile["nodes"]> {
  const ports = portsOf(portBase);
  const separate = await canBind("127.0.1.1");
  if (!separate && count > 5)
    throw new UsageError("--nodes: at most 5 expected on a machine whose only loopback address is 127.0.0.1");
  return Array.from({ length: count }, (_, index) => ({
    name: `node-${index + 1}`,
    address: separate ? `127.0.1.${index + 1}` : "127.0.0.1",
    port: separate ? ports.agent : ports.agentOnOneAddress(index),
  }));
}

/**
 * Writes a single-use marker for each master. Without it, an empty journal counts as lost, and the master rejoins as a
 * new member.
 */
function allowFirstStart(data: string, { degrees, createdAt, host }: ClusterFile): void {
  const { firstStart: marker, ungrantedFirstStarts } = dataLayout(data);
  const masters = Array.from({ length: degrees["state-master"] }, (_, index) => `state-master-${index + 1}`);
  rmSync(dirname(ungrantedFirstStarts), { recursive: true, force: true });
  mkdirSync(dirname(ungrantedFirstStarts), { recursive: true });
  // A marker here would outlast a master's first start on another host.
  if (host) writeFileSync(ungrantedFirstStarts, JSON.stringify(masters), { flush: true });
  else for (const master of masters) writeFileSync(marker(master), `${createdAt}\n`, { flush: true });
}

/** Where the system has only 127.0.0.1, ports alone tell nodes apart. */
const canBind = (address: string): Promise<boolean> =>
  new Promise((resolve) => {
    const probe = createServer();
    probe.once("error", () => resolve(false));
    probe.listen(0, address, () => probe.close(() => resolve(true)));
  });

/** Written atomically, because the next start would accept a partial secret. */
export function writeSecret(file: string, text: string): void {
  replaceFile(file, text, { mode: 0o600, prepare: (draft) => chmodSync(draft, 0o600) });
}

async function makeSecrets(data: string): Promise<void> {
  const layout = dataLayout(data);
  if (!existsSync(layout.adminToken)) writeSecret(layout.adminToken, randomBytes(32).toString("base64url"));
  if (!existsSync(layout.userKey)) writeSecret(layout.userKey, randomBytes(32).toString("base64url"));
  const authSecret = join(layout.secrets, "auth-secret");
  if (!existsSync(authSecret)) writeSecret(authSecret, randomBytes(32).toString("base64url"));
  const signing = join(layout.authority, MEMBERSHIP_KEY);
  if (!existsSync(signing)) {
    const keys = await generateEvidenceKeyPair();
    writeSecret(`${signing}.pub`, keys.publicKeyPem);
    writeSecret(signing, keys.privateKeyPem);
  }
}

/** The first administrator's name and password, until they have been shown. */
export function firstAdministrator(
  data: string,
  given: { email?: string | undefined; password?: string | undefined },
): { email: string; password: string } | undefined {
  const file = dataLayout(data).firstAdministrator;
  if (existsSync(file)) return JSON.parse(readFileSync(file, "utf8")) as { email: string; password: string };
  if (existsSync(join(dataLayout(data).secrets, "console-admin-shown"))) return undefined;
  const administrator = {
    email: given.email ?? "admin@redoubt.local",
    password: given.password ?? randomBytes(12).toString("base64url"),
  };
  writeSecret(file, JSON.stringify(administrator));
  return administrator;
}

async function enrolAgents(data: string, cluster: ClusterFile, authority: CertificateAuthority): Promise<void> {
  const layout = dataLayout(data);
  const membershipKey = publicMembershipKeys(layout.authority);
  for (const node of cluster.nodes) {
    const folder = layout.tls(node.name, node.name);
    await certifyHere(authority, { component: "node-agent", server: node.name }, folder);
    writeSecret(join(folder, "membership-key.pem"), membershipKey);
    const nodeKey = layout.localNodeKey(node.name);
    if (!existsSync(nodeKey)) writeSecret(nodeKey, (await generateEvidenceKeyPair()).privateKeyPem);
  }
}

/**
 * The initial membership: the agents and the manager, which then takes over. An existing membership is kept, since the
 * manager signed it.
 */
function firstMembership(data: string, cluster: ClusterFile, isNew: boolean): void {
  const layout = dataLayout(data);
  const ports = portsOf(cluster.portBase);
  const [first] = cluster.nodes;
  if (!first) throw new UsageError("--nodes: at least 1 expected");
  const privateKey = readFileSync(join(layout.authority, MEMBERSHIP_KEY), "utf8");
  const manager = {
    server: "configuration-manager-1",
    component: "configuration-manager" as const,
    address: first.address,
    port: ports.server("configuration-manager", 1),
  };
  const directory: DirectoryMessage = {
    kind: "directory",
    version: 0,
    peers: [
      manager,
      ...cluster.nodes.map((node) => ({
        server: node.name,
        component: "node-agent" as const,
        address: node.address,
        port: node.port,
      })),
    ],
    revokedSerials: [],
  };
  for (const node of cluster.nodes) {
    if (!isNew && existsSync(layout.membership(node.name))) continue;
    const servers =
      node === first
        ? [
            {
              server: manager.server,
              component: manager.component,
              port: manager.port,
              desired: "running" as const,
              incarnation: "1",
              settings: {},
            },
          ]
        : [];
    const membership = signMembership(
      { kind: "membership", version: 0, node: node.name, servers, companions: [], directory },
      privateKey,
    );
    writeMembership(layout.membership(node.name), membership);
  }
}
