/** Saves everything that a cluster cannot recreate into one file, while it runs or while it is stopped (ADR 0025). */
import { accessSync, constants, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { STORE_FOLDER } from "../adapters/store/store-folder.ts";
import { takeLock } from "../adapters/supervisor/process-lock.ts";
import { archiveOf, type Content, refuseExisting, writeArchive } from "../archive/archive-writer.ts";
import { paceOf } from "../archive/backup-pace.ts";
import { checkTargetFolder, readKeyOutside } from "../archive/backup-places.ts";
import type { BackupKey } from "../archive/encryption.ts";
import { fileError } from "../archive/file-errors.ts";
import { ABOUT_FILE, type About, BACKUP_FORMAT } from "../archive/format.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { externalDatabases } from "../runtime/databases.ts";
import { checkNewObject, uploadBackup } from "./bucket.ts";
import { checkCompleteness, describeGap } from "./completeness.ts";
import type { HeldFiles } from "./held-files.ts";
import { accessDigest } from "./hosts/one-machine.ts";
import { snapshotOfHosts, spansHosts } from "./hosts/snapshot-of-hosts.ts";
import { type Progress, withProgress } from "./progress.ts";
import { type BackupOrder, type Snapshot, type SnapshotTask, snapshotOfMachine } from "./snapshot.ts";
import { listProblems, type Reading, rebuiltAfterRestore, verifyBackup } from "./verify.ts";

export interface Backup {
  readonly file: string;
  readonly bytes: number;
  /** Of an object in a bucket. */
  readonly etag?: string;
  readonly cluster: string;
  /** Everything acknowledged before this time is in the backup. */
  readonly moment: string;
  /** How long the servers were paused; 0 for a stopped cluster. */
  readonly stillMs: number;
  readonly isEncrypted: boolean;
  readonly warnings: readonly string[];
}

/** @throws RefusedError unless a complete backup was written and read back */
export async function takeBackup(
  order: BackupOrder,
  progress: Progress,
  interrupted: AbortSignal,
  takeSnapshot: (task: SnapshotTask) => Promise<Snapshot> = spansHosts(order.data)
    ? snapshotOfHosts
    : snapshotOfMachine,
): Promise<Backup> {
  const { data, file, keyFile } = order;
  const placeWarning = await checkTarget(order);
  const key = keyFile === undefined ? undefined : readKeyOutside(data, keyFile);
  const { run } = dataLayout(data);
  mkdirSync(run, { recursive: true });
  const lock = takeLock(join(run, "backup.lock"), "backup");
  if (!lock.taken) throw new RefusedError(`another backup of this cluster is running (pid ${lock.holder.pid})`);
  const cleanUps: SnapshotTask["cleanUps"] = [lock.release];
  try {
    const snapshot = await takeSnapshot({ order, cleanUps, progress, interrupted });
    const { held, databases, moment, stillMs } = snapshot;
    const { omitted, warnings } = checkSnapshot(order, held, key);
    const cluster = held.inventory.cluster.name;
    progress.step("counting the rows");
    const { bytes: rowBytes, ...described } = await databases.describe();
    const about: About = {
      kind: "redoubt-backup",
      format: BACKUP_FORMAT,
      cluster,
      moment,
      ...described,
      files: [...held.files.keys()].sort(),
      omitted: [...omitted, ...databases.omitted.keys()],
      ...(held.inventory.hasOtherHosts && {
        externalAccess: Object.values(externalDatabases(data)).map((url) => accessDigest(cluster, url)),
      }),
    };
    const saved = await save(order, contents(about, rowBytes, snapshot, progress), { key, progress, interrupted });
    warnings.push(...databases.warnings, ...(placeWarning === undefined ? [] : [placeWarning]));
    return { file, ...saved, cluster, moment, stillMs, isEncrypted: key !== undefined, warnings };
  } finally {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }
}

/** Writes and verifies the backup. */
async function save(
  { file, storage, yieldMs }: BackupOrder,
  entries: AsyncIterable<Content>,
  reading: Reading,
): Promise<Pick<Backup, "bytes" | "etag">> {
  const { key, progress, interrupted } = reading;
  const pace = paceOf(yieldMs, () => progress.share);
  const spare = pace("saving");
  if (!storage) {
    const check = (draft: string) => verifyBackup(draft, { ...reading, spare: pace("verifying") });
    return { bytes: await writeArchive(file, entries, interrupted, { key, check, spare }) };
  }
  // It runs during the upload, whose progress is the one to show.
  const check = (copy: AsyncIterable<Buffer>) =>
    withProgress(
      () => undefined,
      (silent) => verifyBackup(file, { ...reading, progress: silent, source: { bytes: 0, read: () => copy } }),
    );
  return uploadBackup(storage, file, archiveOf(entries, key, interrupted, spare), check, progress);
}

/** @returns a warning */
async function checkTarget({ data, file, storage }: BackupOrder): Promise<string | undefined> {
  if (storage) {
    await checkNewObject(storage, file);
    return undefined;
  }
  try {
    accessSync(dirname(file), constants.W_OK);
    refuseExisting(file);
    return checkTargetFolder(data, dirname(file));
  } catch (error) {
    throw fileError(error, "write", file);
  }
}

function checkSnapshot(
  { data, allowsDegraded, withoutStores }: BackupOrder,
  held: HeldFiles,
  key: BackupKey | undefined,
): { omitted: string[]; warnings: string[] } {
  held.addBundles();
  if (withoutStores) for (const { folder } of held.inventory.journals) held.release(join(folder, STORE_FOLDER));
  if (key) held.omitCopiesOf(key.secret);
  const { fatal, gaps, warnings } = checkCompleteness(held.inventory, held.files, held.unreadable);
  if (fatal.length > 0 || (gaps.length > 0 && !allowsDegraded)) {
    const remedy =
      fatal.length > 0
        ? ""
        : "\nRepair this, or pass --allow-degraded to back up the remaining copies (see docs/operate/backup.md#a-backup-is-complete-or-refused).";
    const source = held.inventory.hasOtherHosts ? "the cluster's hosts" : data;
    throw new RefusedError(
      `no backup was written, because data is missing from ${source}:${listProblems([...fatal, ...gaps.map(describeGap)])}${remedy}`,
    );
  }
  for (const { journal } of gaps) held.release(journal.folder);
  return {
    omitted: gaps.map(({ journal }) => journal.server),
    warnings: [...held.warnings, ...warnings, ...gaps.map(rebuiltAfterRestore)],
  };
}

async function* contents(
  about: About,
  rowBytes: number,
  { databases, held, checkSpace }: Snapshot,
  progress: Progress,
): AsyncGenerator<Content, void> {
  yield { name: ABOUT_FILE, text: `${JSON.stringify(about, undefined, 2)}\n` };
  const files = held.contents((bytes) => {
    checkSpace?.();
    progress.add(bytes);
  });
  const fileBytes = files.reduce((sum, { size }) => sum + size, 0);
  progress.step("saving", rowBytes + fileBytes);
  for await (const rows of databases.contents(progress)) {
    checkSpace?.();
    yield rows;
  }
  progress.continueWith("saving journals, keys and applications", fileBytes);
  for (const file of files) yield file;
  held.release();
}
