/**
 * DATA/cluster.json: the cluster configuration, set at the first start. `redoubt up` writes it and the manager reads
 * it.
 */
import { replaceFile } from "../../adapters/disk/replace-file.ts";
import { existsSync, readFileSync } from "node:fs";
import { parseJsonFile, SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { dataLayout } from "../data-layout.ts";
import { helmReleaseSchema } from "./helm-release.ts";
import { listenerSchema } from "./listener-file.ts";
import { remoteSchema } from "./remote-file.ts";

const degree = z.number().int().min(1).max(16);

export const clusterFileSchema = z.object({
  format: z.literal(1),
  /** The format version of the data folder. The first format did not record it. */
  dataFormat: z.number().int().default(1),
  name: z.string(),
  profile: z.enum(["optimized", "basic"]),
  strictPaper: z.boolean(),
  /** The last start was by `redoubt dev`: the application's faults are reported to clients, who are not blocked for them. */
  development: z.boolean().default(false),
  /** `redoubt dev` has started this folder, and may do so again after a `redoubt up`. */
  wasDevelopment: z.literal(true).optional(),
  /** The example bank is being tried out: the console has a tour and a mailbox. Absent otherwise. */
  demo: z.literal(true).optional(),
  /** False with `--no-drills`, which also turns off the checklist's harmless drill. */
  drills: z.boolean(),
  /** The setting `drills`; see {@link allowsDrills}. */
  drillsEnabled: z.boolean().optional(),
  portBase: z.number().int(),
  /** The nodes in the first host's data folder. The manager records those that join. */
  nodes: z.array(z.object({ name: z.string(), address: z.string(), port: z.number().int() })),
  /** Present if other hosts can join. */
  host: z
    .object({
      /** Where other hosts reach the first one, and the address on which it listens. */
      address: z.string(),
      bind: z.string(),
      roles: z.array(z.enum(SERVER_COMPONENTS)).optional(),
      domain: z.string().optional(),
      /** The first placement waits until the cluster has this many nodes. */
      expectedNodes: z.number().int().optional(),
    })
    .optional(),
  /** Present if the nodes are pods in Kubernetes. */
  kubernetes: helmReleaseSchema.optional(),
  slotsPerNode: z.number().int(),
  /** The server counts at the first start; after that, the manager's table is authoritative. */
  degrees: z.object({
    "traffic-regulator": degree,
    "execution-server": degree,
    "acceptance-test-server": degree,
    "state-replica": degree,
    "state-master": degree,
    "configuration-manager": degree,
  }),
  /** Settings of the state replicas, by name (docs/operate/storage.md). */
  settings: z.record(z.string(), z.string()).default({}),
  /** The listener for remote clients; if absent, only local clients can connect. */
  door: listenerSchema.optional(),
  /** The HTTPS port for remote administration; closed if absent. */
  remote: remoteSchema.optional(),
  application: z.string(),
  /** Set by a restore. The regulators' journals hold earlier configurations, with client keys that it has revoked. */
  configurationVersionMin: z.number().optional(),
  /** Milliseconds since 1970. */
  createdAt: z.number(),
  startedAt: z.number(),
});

export type ClusterFile = z.infer<typeof clusterFileSchema>;

/** Drills inject faults and store test data, so only a demo allows them without being asked to. */
export const allowsDrills = ({ drillsEnabled, demo }: Pick<ClusterFile, "drillsEnabled" | "demo">): boolean =>
  drillsEnabled ?? demo === true;

export function readClusterFile(data: string): ClusterFile | undefined {
  const file = dataLayout(data).clusterFile;
  if (!existsSync(file)) return undefined;
  try {
    return clusterFileSchema.parse(parseJsonFile(readFileSync(file)));
  } catch (error) {
    throw new Error(`${file} is not a valid cluster configuration: ${error instanceof Error ? error.message : error}`);
  }
}

export function writeClusterFile(data: string, cluster: ClusterFile): void {
  const file = dataLayout(data).clusterFile;
  replaceFile(file, `${JSON.stringify(cluster, undefined, 2)}\n`);
}
