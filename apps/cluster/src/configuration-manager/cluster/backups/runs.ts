/** Reads the records that backups and restores leave, and describes them for the audit log. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isSameProcess } from "../../../adapters/supervisor/index.ts";
import { type FinishedRun, parseRunRecord, type RunRecord, type RunResult } from "../../../archive/backup-records.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import type { Actor, AuditRecord } from "../../api/actor.ts";

export type Run = Omit<RunRecord, "process">;

export const failure = (error: string): RunResult => ({
  endedAt: new Date().toISOString(),
  error,
  moment: null,
  bytes: 0,
  warnings: [],
});

export const isWritten = ({ action, error }: FinishedRun): boolean => action === "backup.create" && error === null;

/** Oldest first. A run whose process is gone without a result gets one. */
export function readRunRecords(data: string): RunRecord[] {
  const folder = dataLayout(data).backupRuns;
  const files = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith(".json")) : [];
  const records = files.flatMap((name): RunRecord[] => {
    const read = () => parseRunRecord(readFileSync(join(folder, name), "utf8"));
    const record = read();
    if (record === undefined) return [];
    if (record.result !== undefined || isSameProcess(record.process)) return [record];
    // It may have finished between the two checks.
    return [{ result: failure("the backup process was killed before it finished"), ...(read() ?? record) }];
  });
  return records.sort((left, right) => left.startedAt.localeCompare(right.startedAt));
}

export const actorOf = ({ isScheduled, user, requestedBy }: Run): Actor => ({
  name: isScheduled ? "backup schedule" : `${user} (command line)`,
  role: "admin",
  via: "local",
  ...requestedBy,
});

export function auditRecordOf(run: FinishedRun): AuditRecord {
  const { id, action, file, isEncrypted, startedAt, moment, bytes } = run;
  const verb = action === "backup.restore" ? "Restore the cluster from" : "Back up the cluster to";
  return {
    actor: actorOf(run),
    at: new Date(startedAt),
    action,
    subject: file,
    reason: null,
    detail: JSON.stringify({ id, isEncrypted, moment, bytes }),
    summary: run.summary ?? `${verb} ${file} (${isEncrypted ? "encrypted" : "not encrypted"})`,
  };
}
