/** The launcher's `backup`, `verify` and `restore` commands: progress, the record for the audit log, and pruning. */
import { randomUUID } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { userInfo } from "node:os";
import { resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { isUrl } from "@redoubt/shared";
import { openObjectStorage } from "../adapters/s3/index.ts";
import { recordOwnProcess } from "../adapters/supervisor/index.ts";
import { ownProcessIdentity } from "../adapters/supervisor/process-identity.ts";
import { tryOr } from "../adapters/try-or.ts";
import { requireEncryption } from "../archive/backup-places.ts";
import { type RunRecord, readBackupState, runFile, writeRunRecord } from "../archive/backup-records.ts";
import { bucketStore } from "../archive/backup-store.ts";
import { accessFor, siteOf } from "../archive/bucket-access.ts";
import { type BackupKey, readKeyFile } from "../archive/encryption.ts";
import { brokenLink, fileError, messageOf } from "../archive/file-errors.ts";
import { dropPostgresEnvironment, readDatabaseEnvironment } from "../env.ts";
import { lockFolder } from "../launch/folder-lock.ts";
import { checkPortBase } from "../launch/options.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { type ClusterFile, readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { listBackups, openBackup } from "./bucket.ts";
import { handOver, spaceCheck, spansHosts } from "./hosts/snapshot-of-hosts.ts";
import { keepers } from "./one-moment.ts";
import { acceptDatabase } from "./parts/adopt-database.ts";
import { type Part, restoreParts } from "./parts/restore-parts.ts";
import { withProgress } from "./progress.ts";
import { prune } from "./prune.ts";
import { type Restored, restoreBackup } from "./restore.ts";
import { type Backup, takeBackup } from "./take.ts";
import { type Source, type Verified, verifyBackup } from "./verify.ts";

const AUDIT_WAIT_MS = 5_000;
const AUDIT_POLL_MS = 100;
const SPACE_POLL_MS = 200;

export interface BackupRequest {
  readonly data: string;
  readonly file?: string;
  readonly keyFile?: string;
  readonly allowUnencrypted?: boolean;
  readonly allowRevokedCredentials?: boolean;
  readonly allowsDegraded?: boolean;
  readonly withoutStores?: boolean;
  readonly portBase?: number;
  /** What `restore` puts back into an existing cluster, or `accept` accepts. */
  readonly only?: readonly Part[];
  /** Set by the configuration manager. */
  readonly scheduled?: { readonly id: string; readonly keep: number; readonly yieldMs?: number };
  /** Set by the configuration manager, for an administrator. */
  readonly requested?: { readonly id: string; readonly by: NonNullable<RunRecord["requestedBy"]> };
}

type Print = (line: string) => void;

const keyOf = ({ keyFile }: BackupRequest): BackupKey | undefined =>
  keyFile === undefined ? undefined : readKeyFile(keyFile);

const absolute = (file: string): string => (isUrl(file) ? file.replace(/^([^?]*)\/$/, "$1") : resolve(file));

async function locate(
  { data, file = "" }: BackupRequest,
  print: Print,
  interrupted: AbortSignal,
): Promise<{ readonly file: string; readonly source?: Source }> {
  if (!isUrl(file)) return { file: resolve(file) };
  return openBackup(openObjectStorage(accessFor(data), interrupted), absolute(file), print);
}

/** Of a folder in a bucket. It needs no cluster. */
export async function list({ data, file = "" }: BackupRequest, print: Print, interrupted: AbortSignal) {
  return { backups: await listBackups(openObjectStorage(accessFor(data), interrupted), absolute(file), print) };
}

function userName(): string {
  return tryOr(() => userInfo().username, `uid ${process.getuid?.()}`);
}

const newRecord = (
  action: RunRecord["action"],
  { file = "", keyFile, scheduled, requested }: BackupRequest,
): RunRecord => ({
  id: (scheduled ?? requested)?.id ?? randomUUID(),
  action,
  file: absolute(file),
  isScheduled: scheduled !== undefined,
  isEncrypted: keyFile !== undefined,
  ...(keyFile !== undefined && { keyFile: resolve(keyFile) }),
  ...(requested && { requestedBy: requested.by }),
  user: userName(),
  startedAt: new Date().toISOString(),
  process: ownProcessIdentity(),
});

export async function backup(request: BackupRequest, print: Print, interrupted: AbortSignal): Promise<Backup> {
  dropPostgresEnvironment();
  const { keyFile, allowsDegraded = false, withoutStores, scheduled, requested } = request;
  const isOfManager = (scheduled ?? requested) !== undefined;
  const data = resolve(request.data);
  const layout = dataLayout(data);
  if (existsSync(layout.nodeFile) && !existsSync(layout.authority))
    throw new RefusedError(
      `${data} belongs to a host without a manager; run redoubt backup create on a manager's host`,
    );
  if (!readClusterFile(data))
    throw new RefusedError(
      brokenLink(layout.clusterFile) ?? `there is no cluster in ${data}; pass its folder with --data`,
    );
  const record = newRecord("backup.create", request);
  const { file } = record;
  const finish = async (result: Omit<NonNullable<RunRecord["result"]>, "endedAt">, forgotten: string[] = []) => {
    try {
      const finished = { ...record, forgotten, result: { ...result, endedAt: new Date().toISOString() } };
      writeRunRecord(data, finished);
      if (spansHosts(data) && (await handOver(data, finished))) rmSync(runFile(data, record.id), { force: true });
      if (!isOfManager && !interrupted.aborted) await untilAudited(data, record.id);
    } catch (error) {
      print(`warning: the outcome could not be recorded: ${messageOf(error)}`);
    }
  };
  try {
    writeRunRecord(data, record);
    // So that `redoubt down` stops it.
    if (isOfManager) recordOwnProcess(layout.run, "scheduled-backup");
    requireEncryption(file, keyFile, request.allowUnencrypted);
    const access = isUrl(file) ? accessFor(data) : undefined;
    const storage = access && openObjectStorage(access, interrupted);
    record.site = siteOf(data, access);
    const order = {
      id: record.id,
      data,
      file,
      storage,
      keyFile,
      allowsDegraded,
      withoutStores,
      yieldMs: scheduled?.yieldMs,
    };
    const earlier = scheduled ? readBackupState(data).scheduledFiles : [];
    const take = (signal: AbortSignal) =>
      withProgress(print, (progress) => {
        // The manager shows it. The backup goes on if it cannot be written.
        progress.onReport = (now) => tryOr(() => writeRunRecord(data, { ...record, progress: now }), undefined);
        return takeBackup(order, progress, signal);
      });
    const saved = await (requested ? keepingReserve(spaceCheck(data, file), interrupted, take) : take(interrupted));
    const pruned = await prune(earlier, file, scheduled?.keep ?? 0, storage && bucketStore(storage));
    const warnings = [...saved.warnings, ...pruned.warnings];
    const { moment, bytes, etag } = saved;
    await finish({ error: null, moment, bytes, etag, warnings }, pruned.forgotten);
    return saved;
  } catch (thrown) {
    const error = interrupted.aborted ? interrupted.reason : fileError(thrown, "write", layout.run);
    await finish({ error: messageOf(error), moment: null, bytes: 0, warnings: [] });
    throw error;
  }
}

/** The administrator has not chosen the folder, so the backup stops before it fills the cluster's disk. */
async function keepingReserve(
  checkSpace: () => void,
  interrupted: AbortSignal,
  take: (signal: AbortSignal) => Promise<Backup>,
): Promise<Backup> {
  checkSpace();
  const full = new AbortController();
  const timer = setInterval(() => {
    try {
      checkSpace();
    } catch (error) {
      full.abort(error);
    }
  }, SPACE_POLL_MS);
  try {
    return await take(AbortSignal.any([interrupted, full.signal]));
  } catch (error) {
    throw full.signal.reason ?? error;
  } finally {
    clearInterval(timer);
  }
}

/** Lets `redoubt audit` and `redoubt status` show the backup as soon as the command has returned. */
async function untilAudited(data: string, id: string): Promise<void> {
  if (keepers(dataLayout(data).run).length === 0) return;
  const deadline = performance.now() + AUDIT_WAIT_MS;
  while (existsSync(runFile(data, id)) && performance.now() < deadline) await pause(AUDIT_POLL_MS);
}

export async function verify(request: BackupRequest, print: Print, interrupted: AbortSignal): Promise<Verified> {
  const key = keyOf(request);
  const { file, source } = await locate(request, print, interrupted);
  return withProgress(print, (progress) => verifyBackup(file, { source, key, progress, interrupted }));
}

export async function restore(request: BackupRequest, print: Print, interrupted: AbortSignal): Promise<Restored> {
  const key = keyOf(request);
  const { file, source } = await locate(request, print, interrupted);
  const record = newRecord("backup.restore", { ...request, file });
  const { only, allowRevokedCredentials } = request;
  if (only !== undefined)
    return changeParts(
      request,
      { ...record, summary: `Restore only ${only.join(", ")} from ${file}` },
      print,
      (data, cluster) =>
        withProgress(print, (progress) =>
          restoreParts({ file, data, cluster, allowRevokedCredentials }, only, { source, key, progress, interrupted }),
        ),
    );
  const place = {
    data: resolve(request.data),
    portBase: checkPortBase(request.portBase),
    databases: readDatabaseEnvironment(),
    allowRevokedCredentials,
  };
  // Only now, because the variables complete the URLs of external databases.
  dropPostgresEnvironment();
  return withProgress(print, (progress) => restoreBackup(record, place, { source, key, progress, interrupted }));
}

/** It is audited like a restore. */
export function accept(request: BackupRequest, print: Print): Promise<Restored> {
  const name = request.only?.[0] === "auth" ? "auth" : "manager";
  const record = {
    ...newRecord("backup.restore", request),
    file: `the database ${name}, accepted as it was`,
    summary: `Accept the database ${name} as it is`,
  };
  return changeParts(request, record, print, async (data, cluster) => ({
    moment: record.startedAt,
    warnings: await acceptDatabase({ data, cluster, name, allowRevokedCredentials: request.allowRevokedCredentials }),
  }));
}

async function changeParts(
  request: BackupRequest,
  record: RunRecord,
  print: Print,
  change: (data: string, cluster: ClusterFile) => Promise<{ moment: string; warnings: string[] }>,
): Promise<Restored> {
  dropPostgresEnvironment();
  const data = resolve(request.data);
  const cluster = readClusterFile(data);
  if (!cluster) throw new RefusedError(`${data} is not the data folder of a manager's host; pass that with --data`);
  const unlock = await lockFolder(data, "restore", print);
  try {
    const { moment, warnings } = await change(data, cluster);
    const result = { endedAt: new Date().toISOString(), error: null, moment, bytes: 0, warnings };
    writeRunRecord(data, { ...record, result });
    return { data, portBase: cluster.portBase, cluster: cluster.name, moment, warnings };
  } finally {
    unlock();
  }
}
