/** Creates a data folder from a backup. The backup is verified before anything is written, and a failed restore is undone. */
import { randomUUID } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { STAMP_TABLE } from "@redoubt/database/examine";
import { createCertificateAuthority } from "../adapters/certificates/certificate-authority.ts";
import { readArchive } from "../archive/archive-reader.ts";
import { newFile } from "../archive/archive-writer.ts";
import { type RunRecord, writeRunRecord } from "../archive/backup-records.ts";
import { collect } from "../archive/byte-reader.ts";
import { fileError, messageOf } from "../archive/file-errors.ts";
import { ROWS_FOLDER } from "../archive/format.ts";
import { nextVersion } from "../configuration-manager/storage/memory.ts";
import type { ManagerMemory } from "../configuration-manager/storage/memory-parts.ts";
import { checkAnswers, checkNames, recordDatabases } from "../launch/databases/external-databases.ts";
import { migrateFolder, refuseNewerFormat } from "../launch/migrations/migrate-folder.ts";
import { nodesHere, writeSecret } from "../launch/prepare.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { type ClusterFile, writeClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { databasesOf, type ExternalDatabases } from "../runtime/databases.ts";
import { readDatabaseRecord, STAMPED_DATABASES, writeDatabaseRecord } from "../runtime/identity/database-record.ts";
import { Revocation, replaceTokenSecrets } from "./credentials.ts";
import { MERGED_NODES, type MergedHosts, mergeHosts, refuseFormerDatabases } from "./hosts/one-machine.ts";
import { names } from "./inventory.ts";
import { checkTarget, RestoreTarget } from "./restore-target.ts";
import { RestoredDatabases } from "./restored-databases.ts";
import { type Inspection, inspectBackup, type Reading, rebuiltAfterRestore } from "./verify.ts";

/** The restored cluster gets an authority of its own, so that it and the original's hosts refuse each other's certificates. */
const AUTHORITY_FILES = ["key.pem", "certificate.pem"].map((name) => join(names.authority, name));
/** The terms and the last state of the original's managers. The backup has their memory as a file. */
const LEASE_TABLES = ["ManagerLease", "ManagerWrite", "ManagerState"];
/** A restored database gets a stamp of its own. */
export const UNRESTORED_TABLES = [...LEASE_TABLES, STAMP_TABLE];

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
  readonly allowRevokedCredentials?: boolean | undefined;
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
    reading.progress.print(`the backup is of the cluster ${about.cluster} at ${about.moment}`);
    refuseNewerFormat(inventory.cluster.dataFormat);
    checkNames(
      place.databases,
      databasesOf(inventory.cluster).map(({ name }) => name),
    );
    refuseFormerDatabases(about, place.databases);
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
  const revocation = new Revocation(place.allowRevokedCredentials === true, inspection.defaultKey);
  const databases = new RestoredDatabases(data, about, place.databases, revocation, progress.print);
  try {
    const portBase = place.portBase ?? inventory.cluster.portBase;
    const { host, nodes: savedNodes } = inventory.cluster;
    const nodes = await nodesHere(host ? MERGED_NODES : savedNodes.length, portBase);
    const merged = host && mergeHosts(inventory, nodes);
    const restored = afterRestore(merged?.memory ?? inventory.memory);
    const extraction = { file: record.file, data, databases, gathered: merged, memory: JSON.stringify(restored) };
    const folders = await extract(extraction, inspection, reading);
    await databases.finish();
    await createCertificateAuthority(dataLayout(data).authority, inventory.cluster.name);
    if (merged) noteAdministratorShown(data);
    // They may have been prepared with a wider mode.
    for (const folder of [dataLayout(data).secrets, dataLayout(data).authority]) chmodSync(folder, 0o700);
    recordDatabases(data, place.databases);
    for (const name of STAMPED_DATABASES) {
      // A database that the backup lacks is refused, until it is restored or accepted.
      const lacking = () => ({
        essentials: revocation.inRecord(readDatabaseRecord(data, name)?.essentials),
        stamp: { id: randomUUID(), revision: 0 },
      });
      writeDatabaseRecord(data, name, name in about.databases ? {} : lacking());
    }
    replaceTokenSecrets(data);
    const warnings = [...inspection.warnings, ...gaps.map(rebuiltAfterRestore), ...ownerWarning(data)];
    warnings.push(...(merged?.warnings ?? []), ...authorityWarning(data, inventory.cluster));
    warnings.push(...revocation.finish(data));
    const result = { endedAt: new Date().toISOString(), error: null, moment: about.moment, bytes, warnings };
    writeRunRecord(data, { ...record, result });
    const configurationVersionMin = restored.configurationVersion;
    writeClusterFile(data, { ...(merged?.cluster ?? inventory.cluster), portBase, nodes, configurationVersionMin });
    await migrateFolder(data, progress.print);
    interrupted.throwIfAborted();
    await target.commit([...folders, dataLayout(data).authority, ...databases.folders]);
    return { data, portBase, cluster: about.cluster, moment: about.moment, warnings };
  } catch (error) {
    const cause = fileError(error, "write", data);
    progress.step("removing what was restored");
    const report = (failure: unknown): void => progress.print(`warning: the clean-up failed: ${messageOf(failure)}`);
    await databases.undo().catch(report);
    try {
      target.undo();
    } catch (failure) {
      report(failure);
    }
    throw cause;
  }
}

interface Extraction {
  readonly file: string;
  readonly data: string;
  readonly databases: RestoredDatabases;
  /** For a cluster that other hosts could join. */
  readonly gathered: MergedHosts | undefined;
  /** Replaces the manager's memory. */
  readonly memory: string;
}

/** @returns the folders in which files were created */
async function extract(
  { file, data, databases, gathered: merged, memory }: Extraction,
  { about, inventory, gaps, bytes }: Inspection,
  { source, key, progress, interrupted }: Reading,
): Promise<Set<string>> {
  const folders = new Set<string>();
  const restoreEntry = async (name: string, pieces: AsyncIterable<Buffer>): Promise<void> => {
    interrupted.throwIfAborted();
    const [top, database = "", table = ""] = name.split("/");
    if (top === ROWS_FOLDER && !UNRESTORED_TABLES.includes(table))
      return databases.add(database, table, (await collect(pieces)).toString().trimEnd().split("\n"));
    // The cluster file is written last. A server refuses to start with an incomplete journal, but rebuilds an absent one.
    const isGap = gaps.some(({ journal }) => name.startsWith(`${journal.folder}/`));
    if (top === ROWS_FOLDER || isGap || [names.clusterFile, ...AUTHORITY_FILES].includes(name)) {
      for await (const _piece of pieces);
      return;
    }
    const path = join(data, merged?.pathOf(name) ?? name);
    const isCode = top === names.applications;
    try {
      mkdirSync(dirname(path), { recursive: true, mode: isCode ? 0o755 : 0o700 });
      folders.add(dirname(path));
      await pipeline(pieces, newFile(path, isCode ? 0o644 : 0o600));
      if (name === inventory.memoryFile) writeSecret(path, memory);
    } catch (error) {
      throw fileError(error, "write", path);
    }
  };
  const checkSame = async ({ moment }: typeof about): Promise<void> => {
    if (moment !== about.moment) throw new RefusedError(`${file} was replaced after it had been verified`);
  };
  progress.step(`restoring into ${data}`, bytes);
  const onBytes = (count: number): void => progress.add(count);
  const options = { key, pieces: source?.read(), signal: interrupted, onBytes };
  await readArchive(file, { about: checkSame, file: restoreEntry }, options);
  return folders;
}

function afterRestore(text: string): ManagerMemory {
  const memory = JSON.parse(text) as ManagerMemory;
  const configurationVersion = nextVersion(memory.configurationVersion ?? 0);
  return { ...memory, configurationVersion, restores: [...(memory.restores ?? []), Date.now()] };
}

/** Only the first host has these files. Without them, `redoubt up` would print a password that no user has. */
function noteAdministratorShown(data: string): void {
  const { secrets, firstAdministrator } = dataLayout(data);
  const shown = join(secrets, "console-admin-shown");
  if (!existsSync(shown) && !existsSync(firstAdministrator)) writeSecret(shown, "admin@redoubt.local\n");
}

function authorityWarning(data: string, { remote }: ClusterFile): string[] {
  if (!remote || remote.tls) return [];
  const certificate = join(dataLayout(data).authority, "certificate.pem");
  return [`the cluster has a new certificate authority; give ${certificate} to its remote administrators`];
}

function ownerWarning(data: string): string[] {
  const { uid } = statSync(data);
  if (process.getuid?.() !== 0 || uid === 0) return [];
  return [
    `${data} belongs to uid ${uid}, but the restored files belong to root; if that user runs the cluster, restore as that user`,
  ];
}
