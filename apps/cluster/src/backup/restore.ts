/** Creates a data folder from a backup. The backup is verified before anything is written, and a failed restore is undone. */
import { chmodSync, mkdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { readArchive } from "../archive/archive-reader.ts";
import { newFile } from "../archive/archive-writer.ts";
import { type RunRecord, writeRunRecord } from "../archive/backup-records.ts";
import { collect } from "../archive/byte-reader.ts";
import { fileError, messageOf } from "../archive/file-errors.ts";
import { ROWS_FOLDER } from "../archive/format.ts";
import { checkAnswers, checkNames, recordDatabases } from "../launch/external-databases.ts";
import { nodesHere } from "../launch/prepare.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { writeClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { databasesOf, type ExternalDatabases } from "../runtime/databases.ts";
import { names } from "./inventory.ts";
import { checkTarget, RestoreTarget } from "./restore-target.ts";
import { RestoredDatabases } from "./restored-databases.ts";
import { type Inspection, inspectBackup, type Reading, rebuiltAfterRestore } from "./verify.ts";

export interface Restored {
  readonly data: string;
  readonly portBase: number;
  readonly cluster: string;
  readonly moment: string;
  readonly warnings: readonly string[];
}

/** Where the restored cluster will run. */
export interface Place {
  readonly data: string;
  /** Defaults to that of the original cluster. */
  readonly portBase: number | undefined;
  /** Must be empty. */
  readonly databases: ExternalDatabases;
}

/**
 * @param record names the backup; it becomes the restored cluster's first new audit entry
 * @throws RefusedError if the data folder is not empty, or the backup is damaged or incomplete
 */
export async function restoreBackup(record: RunRecord, place: Place, reading: Reading): Promise<Restored> {
  try {
    checkTarget(place.data);
    const inspection = await inspectBackup(record.file, reading);
    const { about, inventory } = inspection;
    reading.progress.say(`the backup is of the cluster ${about.cluster} at ${about.moment}`);
    checkNames(
      place.databases,
      databasesOf(inventory.cluster).map(({ name }) => name),
    );
    await checkAnswers(place.databases, "new");
    return await restoreInto(new RestoreTarget(place.data), record, place, inspection, reading);
  } catch (error) {
    throw fileError(error, "write", place.data);
  }
}

async function restoreInto(
  target: RestoreTarget,
  record: RunRecord,
  place: Place,
  inspection: Inspection,
  reading: Reading,
): Promise<Restored> {
  const { data } = place;
  const { about, inventory, gaps, bytes } = inspection;
  const { progress, interrupted } = reading;
  const databases = new RestoredDatabases(data, about.databases, place.databases, progress.say);
  try {
    const portBase = place.portBase ?? inventory.cluster.portBase;
    const nodes = await nodesHere(inventory.cluster.nodes.length, portBase);
    const folders = await extract(record.file, data, databases, inspection, reading);
    await databases.finish();
    // They may have been prepared with a wider mode.
    for (const folder of [dataLayout(data).secrets, dataLayout(data).authority]) chmodSync(folder, 0o700);
    recordDatabases(data, place.databases);
    const warnings = [...inspection.warnings, ...gaps.map(rebuiltAfterRestore), ...ownerWarning(data)];
    const result = { endedAt: new Date().toISOString(), error: null, moment: about.moment, bytes, warnings };
    writeRunRecord(data, { ...record, result });
    writeClusterFile(data, { ...inventory.cluster, portBase, nodes });
    interrupted.throwIfAborted();
    await target.commit([...folders, ...databases.folders]);
    return { data, portBase, cluster: about.cluster, moment: about.moment, warnings };
  } catch (error) {
    const cause = fileError(error, "write", data);
    progress.step("removing what was restored");
    const report = (failure: unknown): void => progress.say(`warning: the clean-up failed: ${messageOf(failure)}`);
    await databases.undo().catch(report);
    try {
      target.undo();
    } catch (failure) {
      report(failure);
    }
    throw cause;
  }
}

/** @returns the folders in which files were created */
async function extract(
  file: string,
  data: string,
  databases: RestoredDatabases,
  { about, gaps, bytes }: Inspection,
  { key, progress, interrupted }: Reading,
): Promise<Set<string>> {
  const folders = new Set<string>();
  const restoreEntry = async (name: string, pieces: AsyncIterable<Buffer>): Promise<void> => {
    interrupted.throwIfAborted();
    const [top, database = "", table = ""] = name.split("/");
    if (top === ROWS_FOLDER)
      return databases.add(database, table, (await collect(pieces)).toString().trimEnd().split("\n"));
    // The cluster file is written last. A server refuses to start with an incomplete journal, but rebuilds an absent one.
    if (name === names.clusterFile || gaps.some(({ journal }) => name.startsWith(`${journal.folder}/`))) {
      for await (const _piece of pieces);
      return;
    }
    const path = join(data, name);
    const isCode = top === names.applications;
    try {
      mkdirSync(dirname(path), { recursive: true, mode: isCode ? 0o755 : 0o700 });
      folders.add(dirname(path));
      await pipeline(pieces, newFile(path, isCode ? 0o644 : 0o600));
    } catch (error) {
      throw fileError(error, "write", path);
    }
  };
  const checkSame = async ({ moment }: typeof about): Promise<void> => {
    if (moment !== about.moment) throw new RefusedError(`${file} was replaced after it had been verified`);
  };
  progress.step(`restoring into ${data}`, bytes);
  const onBytes = (count: number): void => progress.add(count);
  await readArchive(file, { about: checkSame, file: restoreEntry }, { key, signal: interrupted, onBytes });
  return folders;
}

function ownerWarning(data: string): string[] {
  const { uid } = statSync(data);
  if (process.getuid?.() !== 0 || uid === 0) return [];
  return [
    `${data} belongs to uid ${uid}, but the restored files belong to root; if that user runs the cluster, restore as that user`,
  ];
}
