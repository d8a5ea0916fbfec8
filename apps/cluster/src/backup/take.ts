/** Saves everything that a cluster cannot recreate into one file, while it runs or while it is stopped (ADR 0025). */
import { accessSync, constants, mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { takeLock } from "../adapters/supervisor/process-lock.ts";
import { type Content, refuseExisting, writeArchive } from "../archive/archive-writer.ts";
import { checkTargetFolder, readKeyOutside } from "../archive/backup-places.ts";
import type { BackupKey } from "../archive/encryption.ts";
import { fileError } from "../archive/file-errors.ts";
import { ABOUT_FILE, type About, BACKUP_FORMAT } from "../archive/format.ts";
import { lockFolder } from "../launch/folder-lock.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { checkCompleteness, describeGap } from "./completeness.ts";
import { HeldFiles } from "./held-files.ts";
import { atOneMoment, keepers } from "./one-moment.ts";
import type { Progress } from "./progress.ts";
import { SourceDatabases } from "./source-databases.ts";
import { listProblems, rebuiltAfterRestore, verifyBackup } from "./verify.ts";

export interface BackupOrder {
  readonly data: string;
  readonly file: string;
  readonly keyFile: string | undefined;
  /** A minority of the replicas' or masters' journals may be missing. */
  readonly allowsDegraded: boolean;
}

export interface Backup {
  readonly file: string;
  readonly bytes: number;
  readonly cluster: string;
  /** Everything acknowledged before this time is in the backup. */
  readonly moment: string;
  /** How long the servers were paused; 0 for a stopped cluster. */
  readonly stillMs: number;
  readonly isEncrypted: boolean;
  readonly warnings: readonly string[];
}

/** Runs in reverse order when the backup ends. */
type CleanUps = (() => unknown)[];

interface Snapshot {
  readonly held: HeldFiles;
  readonly databases: SourceDatabases;
  readonly moment: string;
  readonly stillMs: number;
}

/** @throws RefusedError unless a complete backup was written and read back */
export async function takeBackup(order: BackupOrder, progress: Progress, interrupted: AbortSignal): Promise<Backup> {
  const { data, file, keyFile } = order;
  const placeWarning = checkTarget(data, file);
  const key = keyFile === undefined ? undefined : readKeyOutside(data, keyFile);
  const { run } = dataLayout(data);
  mkdirSync(run, { recursive: true });
  const lock = takeLock(join(run, "backup.lock"), "backup");
  if (!lock.taken) throw new RefusedError(`another backup of this cluster is running (pid ${lock.holder.pid})`);
  const cleanUps: CleanUps = [lock.release];
  try {
    // Earlier versions left this copy behind when they were killed.
    rmSync(join(data, "backup-held"), { recursive: true, force: true });
    const { held, databases, moment, stillMs } = await takeSnapshot(data, cleanUps, progress, interrupted);
    const { omitted, warnings } = checkSnapshot(order, held, key);
    const cluster = held.inventory.cluster.name;
    const about: About = {
      kind: "redoubt-backup",
      format: BACKUP_FORMAT,
      cluster,
      moment,
      databases: await databases.describe(),
      files: [...held.files.keys()].sort(),
      omitted,
    };
    const bytes = await writeArchive(file, contents(about, databases, held, progress), interrupted, {
      key,
      check: (draft) => verifyBackup(draft, { key, progress, interrupted }),
    });
    warnings.push(...databases.warnings, ...(placeWarning === undefined ? [] : [placeWarning]));
    return { file, bytes, cluster, moment, stillMs, isEncrypted: key !== undefined, warnings };
  } finally {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }
}

function checkTarget(data: string, file: string): string | undefined {
  try {
    accessSync(dirname(file), constants.W_OK);
    refuseExisting(file);
    return checkTargetFolder(data, dirname(file));
  } catch (error) {
    throw fileError(error, "write", file);
  }
}

async function takeSnapshot(
  data: string,
  cleanUps: CleanUps,
  progress: Progress,
  interrupted: AbortSignal,
): Promise<Snapshot> {
  const { run } = dataLayout(data);
  // A stopped cluster must not start during the backup.
  if (keepers(run).length === 0) cleanUps.push(await lockFolder(data, "backup", progress.say));
  const isRunning = keepers(run).length > 0;
  // A first pass finds errors early and fills the page cache, which shortens the pause.
  let held = new HeldFiles(data);
  const databases = new SourceDatabases(data);
  cleanUps.push(
    () => databases.close(),
    () => held.release(),
  );
  progress.step(isRunning ? "connecting to the databases" : "starting the databases of the stopped cluster");
  await databases.open(held.inventory, isRunning);
  interrupted.throwIfAborted();
  const hold = async (): Promise<void> => {
    const holding = databases.hold();
    holding.catch(() => undefined);
    held.release();
    held = new HeldFiles(data);
    await holding;
  };
  progress.step("taking a snapshot");
  let moment = new Date().toISOString();
  const stillMs = !isRunning
    ? await hold().then(() => 0)
    : await atOneMoment(run, () => {
        moment = new Date().toISOString();
        return hold();
      });
  if (isRunning) progress.say(`the servers were paused for ${Math.ceil(stillMs)} ms`);
  return { held, databases, moment, stillMs: Math.ceil(stillMs) };
}

function checkSnapshot(
  { data, allowsDegraded }: BackupOrder,
  held: HeldFiles,
  key: BackupKey | undefined,
): { omitted: string[]; warnings: string[] } {
  held.addBundles();
  if (key) held.omitCopiesOf(key.secret);
  const { fatal, gaps, warnings } = checkCompleteness(held.inventory, held.files, held.unreadable);
  if (fatal.length > 0 || (gaps.length > 0 && !allowsDegraded)) {
    const remedy = fatal.length > 0 ? "" : "\nRepair this, or pass --allow-degraded to back up the remaining copies.";
    throw new RefusedError(
      `no backup was written, because data is missing from ${data}:${listProblems([...fatal, ...gaps.map(describeGap)])}${remedy}`,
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
  databases: SourceDatabases,
  held: HeldFiles,
  progress: Progress,
): AsyncGenerator<Content, void> {
  yield { name: ABOUT_FILE, text: `${JSON.stringify(about, undefined, 2)}\n` };
  yield* databases.contents(progress);
  const files = held.contents((bytes) => progress.add(bytes));
  progress.step(
    "saving journals, keys and applications",
    files.reduce((sum, { size }) => sum + size, 0),
  );
  yield* files;
  held.release();
}
