/** Brings a data folder to this version's format (docs/operate/upgrades.md#data-formats). */
import { existsSync } from "node:fs";
import { DATA_FORMAT } from "@redoubt/shared";
import { migrateBundles } from "../../applications/migration/migrate-bundle.ts";
import { syncFolder } from "../../archive/archive-writer.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import { readClusterFile, writeClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { readNodeFile, writeNodeFile } from "../../runtime/configuration/node-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { STEPS } from "./steps.ts";

/** A joined manager's cluster.json is a copy, which says nothing about this folder. */
const formatOf = (data: string): number => (readNodeFile(data) ?? readClusterFile(data))?.dataFormat ?? DATA_FORMAT;

export function refuseNewerFormat(format: number): void {
  if (format > DATA_FORMAT)
    throw new RefusedError(
      `this data was used by a newer version of Redoubt (format ${format}, and this version supports up to ${DATA_FORMAT}): use that version (see docs/operate/upgrades.md#downgrading)`,
    );
}

export const refuseNewerFolder = (data: string): void => refuseNewerFormat(formatOf(data));

/**
 * The caller holds the folder's lock, and has stopped the processes of the earlier version. The format is recorded last, so
 * after a crash the next start repeats the steps.
 */
export async function migrateFolder(data: string, print: (line: string) => void, steps = STEPS): Promise<void> {
  const from = formatOf(data);
  refuseNewerFormat(from);
  // A backup of any format holds its bundles as they were deployed.
  migrateBundles(dataLayout(data).applications, print);
  if (from === DATA_FORMAT) return;
  print(`migrating this data folder from format ${from} to ${DATA_FORMAT}`);
  for (const { change, run } of steps.filter(({ format }) => format > from)) {
    print(change);
    await run(data);
  }
  const { secrets } = dataLayout(data);
  if (existsSync(secrets)) await syncFolder(secrets);
  const [node, cluster] = [readNodeFile(data), readClusterFile(data)];
  if (cluster) writeClusterFile(data, { ...cluster, dataFormat: DATA_FORMAT });
  if (node) writeNodeFile(data, { ...node, dataFormat: DATA_FORMAT });
}
