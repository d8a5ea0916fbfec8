/** The flags that say where other hosts reach this one. They can be changed at every start. Errors name the flag. */
import { isIP } from "node:net";
import { FAILURE_DOMAIN, FAILURE_DOMAIN_EXPECTED, SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { UsageError } from "../../runtime/command-errors.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { ADDRESS_EXPECTED, defaultBind, isAdvertisable } from "../../runtime/joining/addresses.ts";
import { portsOf } from "../../runtime/ports.ts";

/** The ports between the metrics' and the servers'. */
const AGENTS_ON_ONE_ADDRESS_MAX = 6;

export const hostOptionsSchema = z.object({
  address: z.string().refine(isAdvertisable, `--address: ${ADDRESS_EXPECTED}`).optional(),
  bind: z
    .string()
    .refine((address) => isIP(address) !== 0, "--bind: expected an IP address of this host, or 0.0.0.0 for all")
    .optional(),
  roles: z
    .array(z.enum(SERVER_COMPONENTS))
    .refine((roles) => roles.includes("configuration-manager"), "--roles: the first host needs the role manager")
    .optional(),
  domain: z.string().regex(FAILURE_DOMAIN, `--domain: ${FAILURE_DOMAIN_EXPECTED}`).optional(),
  expectedNodes: z.int().min(1).max(200, "--expect-nodes: 1 to 200 expected").optional(),
});
export type HostOptions = z.infer<typeof hostOptionsSchema>;

type LaunchFlags = { readonly host: HostOptions } & Readonly<Record<string, unknown>>;

interface Addresses {
  readonly address: string;
  readonly bind: string;
}

/** A new address brings its own default for `bind`. */
export function addressesOf(before: Addresses | undefined, given: HostOptions): Addresses | undefined {
  const address = given.address?.toLowerCase() ?? before?.address;
  if (address === undefined) return undefined;
  return { address, bind: given.bind ?? (address === before?.address ? before.bind : defaultBind(address)) };
}

/** Which of these flags of `redoubt up` apply only to the first host. Pass them without the cluster settings. */
export function firstHostFlags(options: LaunchFlags): string[] {
  const isGiven = (value: unknown): boolean =>
    typeof value === "object" && value !== null ? Object.values(value).some(isGiven) : value !== undefined;
  const { host, application, portBase, profile, strictPaper, production, nodes, degrees, settings } = options;
  const flags = {
    "--app": application,
    "--port-base": portBase,
    "--profile": profile,
    "--strict-paper": strictPaper,
    "--production": production,
    "--nodes": nodes,
    "--degree": degrees,
    "--setting": settings,
    "--roles": host.roles,
    "--domain": host.domain,
    "--expect-nodes": host.expectedNodes,
  };
  return Object.entries(flags).flatMap(([flag, value]) => (isGiven(value) ? [flag] : []));
}

/** The cluster with the first host's flags applied. All of its local nodes then have that host's address. */
export function withHost(cluster: ClusterFile, given: HostOptions): ClusterFile {
  const addresses = addressesOf(cluster.host, given);
  const stated = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  if (!addresses) {
    if (Object.keys(stated).length === 0) return cluster;
    throw new UsageError("--address: expected with --bind, --roles, --domain and --expect-nodes");
  }
  const count = cluster.nodes.length;
  if (count > AGENTS_ON_ONE_ADDRESS_MAX)
    throw new UsageError(`--address: one address holds at most ${AGENTS_ON_ONE_ADDRESS_MAX} nodes, not ${count}`);
  const ports = portsOf(cluster.portBase);
  const nodes = cluster.nodes.map(({ name }, index) => ({
    name,
    address: addresses.address,
    port: count === 1 ? ports.agent : ports.agentOnOneAddress(index),
  }));
  return { ...cluster, nodes, host: { ...cluster.host, ...stated, ...addresses } };
}
