/**
 * Applies the saved configuration at a later start. Omitted flags take their saved values. A conflicting flag is
 * refused by name, because a restart cannot change these settings. A flag that matches the saved value, or a later
 * change by an administrator, is accepted.
 */
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import type { ContractJson } from "@redoubt/application/internal";
import { DATA_FORMAT, shellWord } from "@redoubt/shared";
import { bundleApplication, bundleProblemText } from "../applications/bundle-application.ts";
import { type ApplicationManifest, loadApplication, readManifest } from "../applications/load-application.ts";
import { lastOrders } from "../configuration-manager/storage/memory.ts";
import { UsageError } from "../runtime/command-errors.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { MEMORY_BUDGETS } from "../runtime/configuration/memory-budgets.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import type { LaunchOptions } from "./options.ts";

const MADE_WITH = "which this data folder was created with";

/** The configuration for this start. Throws UsageError naming every flag that conflicts with the saved one. */
export async function startAgain(previous: ClusterFile, given: LaunchOptions): Promise<ClusterFile> {
  const layout = dataLayout(given.data);
  const orders = ordersOf(given.data, previous);
  const wrong = [...contradictions(previous, given), ...otherDegrees(previous, given, orders.wanted)];
  if (wrong.length > 0)
    throw new UsageError(`${wrong.join("; ")} (see docs/operate/running.md#configuration-is-saved-at-the-first-start)`);
  if (!existsSync(join(layout.applications, previous.application))) {
    await restoreBundle(previous, given);
  } else if (given.application !== undefined) {
    const serving = orders.applications?.choice?.current ?? previous.application;
    await checkApplication(given.application, layout.applications, [previous.application, serving]);
  }
  const specified = Object.entries(given.settings).filter(([name]) => RECONFIGURABLE.has(name));
  const settings = { ...previous.settings, ...Object.fromEntries(specified) };
  return { ...previous, dataFormat: DATA_FORMAT, settings, startedAt: Date.now() };
}

/** Settings that no stored data depends on. */
const RECONFIGURABLE: ReadonlySet<string> = new Set([
  "metadataRetentionMs",
  "erasureDelayMs",
  "rejuvenationMs",
  ...Object.keys(MEMORY_BUDGETS),
]);

const ordersOf = (data: string, { nodes }: ClusterFile) =>
  lastOrders(dataLayout(data).managerMemory(nodes[0]?.name ?? "node-1"));

/** The contract of the application version that admits requests. */
export const servingContract = (data: string, cluster: ClusterFile): ContractJson =>
  loadApplication(
    join(dataLayout(data).applications, ordersOf(data, cluster).applications?.choice?.current ?? cluster.application),
  ).contract;

function contradictions(previous: ClusterFile, given: LaunchOptions): string[] {
  const recorded = {
    "--port-base": [given.portBase, previous.portBase],
    "--profile": [given.profile, previous.profile],
    "--nodes": [given.nodes, previous.nodes.length],
  } as const;
  const wrong = Object.entries(recorded)
    .filter(([, [asked, is]]) => asked !== undefined && asked !== is)
    .map(([flag, [, is]]) => `${flag}: ${is} expected, ${MADE_WITH}`);
  if (given.strictPaper !== undefined && given.strictPaper !== previous.strictPaper)
    wrong.push(`--strict-paper: this data folder was created ${previous.strictPaper ? "with" : "without"} it`);
  for (const [name, value] of Object.entries(given.settings)) {
    const is = previous.settings[name];
    if (RECONFIGURABLE.has(name) || Number(value) === Number(is ?? Number.NaN)) continue;
    wrong.push(`--setting ${name}=${value}: ${is === undefined ? "its default" : is} expected, ${MADE_WITH}`);
  }
  return wrong;
}

function otherDegrees(
  previous: ClusterFile,
  given: LaunchOptions,
  wanted: Readonly<Partial<Record<string, number>>>,
): string[] {
  return Object.entries(given.degrees).flatMap(([component, count]) => {
    const first = previous.degrees[component as keyof ClusterFile["degrees"]];
    // A collocated acceptance test server has a desired count of 0, since it is not a separate process.
    const now = wanted[component] || first;
    if (count === first || count === now) return [];
    return [
      `--degree ${component}=${count}: ${now} expected, ${now === first ? MADE_WITH : "which an administrator has set since"}; change it with: redoubt degree apply ${component} --count ${count}`,
    ];
  });
}

/** Rebuilds a deleted bundle from its sources, if they are unchanged. */
async function restoreBundle({ application: hash }: ClusterFile, given: LaunchOptions): Promise<void> {
  const { applications } = dataLayout(given.data);
  const bundled = await bundleApplication(given.application ?? given.defaultApplication, applications);
  if (!bundled.ok || bundled.value.hash !== hash)
    throw new UsageError(
      `--app: the bundle ${hash.slice(0, 12)} of this cluster is missing from ${applications}; restore it, or pass its unchanged sources with --app`,
    );
}

/** An application that is given again must be one that this cluster has served, or serves. */
async function checkApplication(folder: string, applications: string, known: readonly string[]): Promise<void> {
  const scratch = await mkdtemp(join(applications, ".comparing-"));
  try {
    const bundled = await bundleApplication(folder, scratch);
    if (!bundled.ok) throw new UsageError(`--app: ${folder} is refused:\n${bundleProblemText(bundled.error)}`);
    if (known.includes(bundled.value.hash)) return;
    const asked = readManifest(bundled.value.directory);
    const served = known.map((hash) => join(applications, hash)).filter((path) => existsSync(path));
    const manifests = served.map(readManifest);
    if (manifests.some((manifest) => isSame(manifest, asked))) return;
    const names = [...new Set(manifests.map(({ name }) => name))].join(", ");
    throw new UsageError(
      manifests.some(({ name }) => name === asked.name)
        ? `--app: ${folder} differs from the version of ${asked.name} that this cluster serves; start without --app, then: redoubt app deploy ${shellWord(folder)}`
        : `--app: ${names} expected, ${MADE_WITH}, not ${asked.name}; another application needs a data folder of its own (--data)`,
    );
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** The same sources give other code under another installation. A bundle that has no sources is compared by its name. */
const isSame = (served: ApplicationManifest, asked: ApplicationManifest): boolean =>
  served.name === asked.name &&
  (served.format === 1 || asked.format === 1 || served.files["sources.json"] === asked.files["sources.json"]);
