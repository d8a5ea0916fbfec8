/** The snapshot that a backup is written from, and how it is taken when the whole cluster is on this machine. */
import type { ObjectStorage } from "../adapters/s3/index.ts";
import { lockFolder } from "../launch/folder-lock.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { HeldFiles } from "./held-files.ts";
import { atOneMoment, keepers } from "./one-moment.ts";
import type { Progress } from "./progress.ts";
import { currentDatabases, SourceDatabases } from "./source-databases.ts";

export interface BackupOrder {
  /** Of the run's record in the data folder. */
  readonly id: string;
  readonly data: string;
  readonly file: string;
  /** Set if the file is an `s3://` URL. */
  readonly storage?: ObjectStorage | undefined;
  readonly keyFile: string | undefined;
  /** A minority of the replicas' or masters' journals may be missing, and the manager's and the login database. */
  readonly allowsDegraded: boolean;
  /** The backup is smaller, but a restored cluster replays its history. */
  readonly withoutStores?: boolean | undefined;
  /** For this long it gives way to requests, and afterwards as far as its progress allows. */
  readonly yieldMs?: number | undefined;
}

export interface SnapshotTask {
  readonly order: BackupOrder;
  /** Run in reverse order when the backup ends. */
  readonly cleanUps: (() => unknown)[];
  readonly progress: Progress;
  readonly interrupted: AbortSignal;
}

export interface Snapshot {
  readonly held: HeldFiles;
  readonly databases: SourceDatabases;
  readonly moment: string;
  readonly stillMs: number;
  /** Called about once per megabyte that is written. Throws to stop the backup. */
  readonly checkSpace?: () => void;
}

export async function snapshotOfMachine({
  order: { data, allowsDegraded },
  cleanUps,
  progress,
  interrupted,
}: SnapshotTask): Promise<Snapshot> {
  const { run } = dataLayout(data);
  // A stopped cluster must not start during the backup.
  if (keepers(run).length === 0) cleanUps.push(await lockFolder(data, "backup", progress.print));
  const isRunning = keepers(run).length > 0;
  // A first pass finds errors early and fills the page cache, which shortens the pause.
  let held = new HeldFiles(data);
  const databases = new SourceDatabases(data, allowsDegraded);
  cleanUps.push(
    () => databases.close(),
    () => held.release(),
  );
  progress.step(isRunning ? "connecting to the databases" : "starting the databases of the stopped cluster");
  await databases.open(currentDatabases(held.inventory), isRunning);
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
  if (isRunning) progress.print(`the servers were paused for ${Math.ceil(stillMs)} ms`);
  return { held, databases, moment, stillMs: Math.ceil(stillMs) };
}
