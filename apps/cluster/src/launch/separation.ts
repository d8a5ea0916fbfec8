/** Refuses a start whose servers could read the cluster's keys, or warns about it if that was allowed. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { NOT_SEPARATED, separationWarning } from "@redoubt/shared";
import { readSeparationSetting, readUnseparatedAllowed } from "../env.ts";
import { NotSeparatedError, needsSeparation } from "../node-agent/separation/requirement.ts";
import { Separator } from "../node-agent/separation/separator.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { RunningCluster } from "./running-cluster.ts";

/** No node can have this name. */
const TRIAL_NODE = ".trial";

export function allowUnseparated(data: string): void {
  mkdirSync(data, { recursive: true });
  writeFileSync(dataLayout(data).unseparatedAllowed, "", { mode: 0o600 });
}

/**
 * Tries the agents' mechanisms before anything is started or upgraded. The agents check each server again.
 * @param cluster undefined on a joined host
 */
export async function requireSeparation(data: string, cluster?: ClusterFile): Promise<void> {
  if (readUnseparatedAllowed()) allowUnseparated(data);
  if (!needsSeparation(data, cluster)) return;
  const layout = dataLayout(data);
  const component = "acceptance-test-server";
  try {
    mkdirSync(layout.applications, { recursive: true });
    const { separation } = await new Separator({
      data,
      cluster: cluster?.name ?? TRIAL_NODE,
      node: TRIAL_NODE,
      dist: join(import.meta.dirname, ".."),
      isOff: readSeparationSetting() === "off",
    }).separate({ server: component, component, port: 0, desired: "running", incarnation: "1", settings: {} });
    if (separation.mechanism === "none") throw new NotSeparatedError(separation.reason);
  } finally {
    rmSync(layout.nodeFolder(TRIAL_NODE), { recursive: true, force: true });
  }
}

/** An upgrade must not replace a serving process by one that its agent refuses to start. */
export async function requireRunningSeparated(data: string, cluster: ClusterFile): Promise<void> {
  if (!needsSeparation(data, cluster)) return;
  const status = await new RunningCluster(data, cluster).status().catch(() => undefined);
  const here = status?.nodes.filter((node) => cluster.nodes.some(({ name }) => name === node.name)) ?? [];
  for (const { separation } of here.flatMap(({ servers }) => servers))
    if (separation?.mechanism === "none") throw new NotSeparatedError(separation.reason);
}

export async function warnAboutSeparation(
  data: string,
  cluster: ClusterFile,
  report: (line: string) => void,
): Promise<void> {
  if (cluster.development) return;
  try {
    const { nodes } = await new RunningCluster(data, cluster).status();
    const warning = separationWarning(nodes.flatMap(({ servers }) => servers));
    if (warning !== undefined) report(`warning: ${NOT_SEPARATED}. ${warning}`);
  } catch {
    report("warning: could not check whether the servers are separated; run redoubt status");
  }
}
