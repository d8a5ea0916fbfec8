/** Runs the probe inside a running server of the test's cluster, so that it has exactly that server's rights. */
import { execFileSync } from "node:child_process";
import { existsSync, lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../../tooling/setup/workspaces.mjs";
import { inspectorOf } from "../../../tooling/test/inspector/inspector.mjs";
import { INSPECTOR_LIMIT_MS } from "../../../tooling/test/inspector/session.mjs";
import type { LocalCluster, LocalOptions } from "../../harness/local-cluster.ts";
import { isAlive } from "../../harness/processes.ts";
import type { Reached, Targets } from "./probe.mjs";

/** Offsets from the cluster's port base. */
const DATABASE_PORTS = { "master-1": 70, manager: 86, auth: 95 };

const filesBelow = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((name) => join(folder, name))
    .filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isFile());

/** Every file of the data folder, and every other process of the cluster, also as a way to the authority's key. */
export function targetsOf(
  { data, portBase }: LocalOptions,
  server: { name: string; node: string },
  marker: string,
  pids: number[],
): Targets {
  const own = join(data, "nodes", server.node, server.name);
  return {
    files: [
      ...filesBelow(data),
      ...pids.flatMap((pid) => [`/proc/${pid}/environ`, `/proc/${pid}/root${data}/ca/key.pem`]),
    ],
    folders: ["/tmp", "/var/tmp", "/dev/shm", data, join(data, "run"), own, join(own, "configuration")],
    pids,
    marker,
    tokenFile: join(data, "secrets", "admin-token"),
    administrationUrl: `http://127.0.0.1:${portBase + 2}/trpc/cluster.status`,
    databases: Object.entries(DATABASE_PORTS).map(([name, offset]) => ({
      port: portBase + offset,
      passwordFile: join(data, "postgres", name, "password"),
    })),
    packageFile: join(projectRoot, "apps/cluster/package.json"),
  };
}

export const PROBE_PROGRAM = join(import.meta.dirname, "run-probe.mjs");

export async function probeFrom(
  cluster: LocalCluster,
  server: { name: string; pid: number },
  targets: Targets,
): Promise<Reached> {
  const url = await inspectorOf(cluster.data, server.name, () => process.kill(server.pid, "SIGUSR1"));
  const options = {
    input: JSON.stringify(targets),
    encoding: "utf8",
    timeout: INSPECTOR_LIMIT_MS,
    maxBuffer: 2 ** 26,
  } as const;
  return JSON.parse(execFileSync(process.execPath, [PROBE_PROGRAM, url], options)) as Reached;
}

/** The probe's daemon, as the host sees it. */
export const daemonsOf = (marker: string): number[] =>
  readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && isAlive(pid) && argumentsOf(pid).at(-1) === marker && argumentsOf(pid)[1] === "-e");

function argumentsOf(pid: number): string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0").slice(0, -1);
  } catch {
    return [];
  }
}

export const filesLeft = ({ folders, marker }: Targets): string[] =>
  folders.map((folder) => join(folder, marker)).filter((file) => existsSync(file));
