/** Checks what a new process reads and writes when it starts, before the working one is stopped. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { accessSync, constants, readFileSync } from "node:fs";
import { join } from "node:path";
import { COMPONENTS, type Component } from "@redoubt/shared";
import { z } from "zod";
import { readCertificate } from "../../adapters/certificates/certificate-files.ts";
import { readFileSystems } from "../../adapters/disk/file-systems.ts";
import { loadApplication } from "../../applications/load-application.ts";
import type { ServerEnvironment } from "../../env.ts";
import { defineOperation } from "../../runtime/calls/operation.ts";
import { type ClusterFile, readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { readNodeFile } from "../../runtime/configuration/node-file.ts";
import { dataLayout, TLS_FILES } from "../../runtime/data-layout.ts";
import { externalDatabases } from "../../runtime/databases.ts";
import { isLoopback } from "../../runtime/joining/addresses.ts";
import { readMembership } from "../../runtime/membership-file.ts";
import { readUserKeys } from "../../traffic-regulator/end-users/user-keys.ts";
import { addressProblem } from "./setting-checks.ts";

const PROBLEM_LENGTH_MAX = 500;

export interface RestartTarget {
  readonly name: string;
  readonly component: Component;
  readonly node: string;
}

export interface RestartContext {
  readonly data: string;
  readonly cluster: Pick<ClusterFile, "application" | "door" | "nodes">;
  /** Node.js and the servers' entry file. */
  readonly programs: readonly string[];
  /** Versions of the application that servers must load besides the first. */
  readonly applications: readonly string[];
  /** Why the manager's database is unavailable, if it is. */
  readonly databaseProblem: string | undefined;
}

const nameSchema = z.string().regex(/^[a-z0-9][a-z0-9-]{0,95}$/);
const hashSchema = z.string().regex(/^[0-9a-f]{64}$/);

/** The manager asks this of an agent on another host. */
export const checkRestart = defineOperation(
  "restart.check",
  z.object({
    target: z.object({ name: nameSchema, component: z.enum(COMPONENTS), node: nameSchema }),
    application: hashSchema,
    applications: z.array(hashSchema),
  }),
  z
    .string()
    .max(PROBLEM_LENGTH_MAX)
    .transform((text) => text.replaceAll("\0", ""))
    .nullable(),
  { isRepeatable: true },
);

/**
 * The context for a node of this process's own data folder.
 * @param cluster undefined if that folder has joined, since the cluster's paths and addresses are the first host's
 */
export function contextHere(
  { data, node, address }: Pick<ServerEnvironment, "data" | "node" | "address">,
  cluster: ClusterFile | undefined,
  versions: { readonly application: string; readonly applications: readonly string[] },
): RestartContext {
  const { application, applications } = versions;
  // An advertised address need not be one of the machine.
  const nodes = cluster?.nodes.map((each) => ({ ...each, address: cluster.host?.bind ?? each.address }));
  // A regulator listens on its host's address if the configured one is another host's.
  const bind = cluster?.host?.bind;
  const door = cluster?.door && bind && !isLoopback(bind) ? { ...cluster.door, address: bind } : cluster?.door;
  return {
    data,
    cluster: { application, door, nodes: nodes ?? [{ name: node, address, port: 0 }] },
    programs: [process.execPath, process.argv[1] ?? process.execPath],
    applications,
    databaseProblem: undefined,
  };
}

export async function answerRestartCheck(
  environment: ServerEnvironment,
  { target, ...versions }: z.infer<typeof checkRestart.input>,
): Promise<string | null> {
  const cluster = readNodeFile(environment.data) ? undefined : readClusterFile(environment.data);
  return (await restartProblem(target, contextHere(environment, cluster, versions))) ?? null;
}

/** Why a new process might not start; undefined if no reason was found. */
export async function restartProblem(target: RestartTarget, context: RestartContext): Promise<string | undefined> {
  const { name, component, node } = target;
  const { data, cluster } = context;
  const layout = dataLayout(data);
  try {
    const folders = [
      layout.run,
      layout.logs,
      layout.nodeFolder(node),
      layout.tls(node, name),
      layout.journal(node, name),
    ];
    const broken = (await readFileSystems(folders)).find(({ fault }) => fault !== null);
    if (broken !== undefined) return `the disk at ${broken.path} ${broken.fault}`;
    checkFiles(target, context);
    const addresses = cluster.nodes.filter((each) => each.name === node).map(({ address }) => address);
    if (component === "traffic-regulator" && cluster.door) addresses.push(cluster.door.address);
    // The process holds its ports until it exits, but the address may have been removed from the machine meanwhile.
    for (const address of addresses) {
      const problem = await addressProblem(address);
      if (problem !== null) return problem;
    }
    if (component === "configuration-manager" && context.databaseProblem !== undefined)
      return `the manager's database is unavailable: ${context.databaseProblem}`;
    return undefined;
  } catch (error) {
    return (error instanceof Error ? error.message : String(error)).slice(0, PROBLEM_LENGTH_MAX);
  }
}

function checkFiles({ name, component, node }: RestartTarget, context: RestartContext): void {
  const { data, cluster, programs, applications } = context;
  const layout = dataLayout(data);
  for (const program of programs) accessSync(program, constants.R_OK);
  const membershipKey = parsed(join(layout.tls(node, node), "membership-key.pem"), String);
  parsed(layout.membership(node), () => readMembership(layout.membership(node), membershipKey));
  if (component === "node-agent") {
    readClusterFile(data);
    readNodeFile(data);
    parsed(join(layout.tls(node, name), TLS_FILES.authority), (text) => new X509Certificate(text));
    return;
  }
  for (const hash of new Set([cluster.application, ...applications])) loadApplication(join(layout.applications, hash));
  if (component === "traffic-regulator") {
    if (cluster.door?.tls) readCertificate(cluster.door.tls);
    readUserKeys(layout.userKey);
  }
  if (component !== "state-master" && component !== "configuration-manager") return;
  named(layout.databases, () => externalDatabases(data));
  if (component === "state-master") return;
  parsed(layout.clusterFile, () => readClusterFile(data));
  for (const file of ["key.pem", "membership-key.pem"]) parsed(join(layout.authority, file), createPrivateKey);
  parsed(join(layout.authority, "certificate.pem"), (text) => new X509Certificate(text));
  for (const file of [layout.adminToken, join(layout.secrets, "webhook-key")]) parsed(file, String);
}

function parsed<Value>(file: string, parse: (text: string) => Value): Value {
  const text = readFileSync(file, "utf8");
  if (text.trim() === "") throw new Error(`${file} is empty`);
  return named(file, () => parse(text));
}

/** The parser's own message could quote a secret. */
function named<Value>(file: string, read: () => Value): Value {
  try {
    return read();
  } catch {
    throw new Error(`${file} is damaged`);
  }
}
