/**
 * What the backup commands and the configuration manager share in the data folder.
 *
 * A command writes a record of its run into `backup-runs/` before it reads anything, and adds the result at the end. The manager turns
 * each finished or dead run into an audit entry, notes it in `backups.json` and deletes the record. So a backup is audited even if it
 * is killed, or taken while the cluster is stopped. Neither file is part of a backup.
 */

import { chownSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseS3Url } from "@redoubt/shared";
import { z } from "zod";
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { tryOr } from "../adapters/try-or.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { fileError } from "./file-errors.ts";

export const INTERVAL_SECONDS = { min: 60, max: 365 * 86_400 };
const KEEP_MAX = 1_000;

const absolutePath = z
  .string()
  .max(1_000, "expected at most 1000 characters")
  .regex(/^\/[^\0]*$/, "expected an absolute path");

const folderSchema = z
  .string()
  .max(1_000, "expected at most 1000 characters")
  .refine(
    (text) => absolutePath.safeParse(text).success || (parseS3Url(text) !== undefined && !text.endsWith("/")),
    "expected an absolute path, or s3://BUCKET/PATH without a slash at the end",
  );

export const destinationSchema = z.object({
  folder: folderSchema,
  keyFile: absolutePath.nullable(),
  allowUnencrypted: z.boolean().optional(),
});

export const scheduleSchema = destinationSchema
  .extend({
    keep: z.int().min(1, "expected at least 1").max(KEEP_MAX, `expected at most ${KEEP_MAX}`),
    intervalSeconds: z
      .int()
      .min(INTERVAL_SECONDS.min, "expected at least a minute")
      .max(INTERVAL_SECONDS.max, "expected at most 365 days")
      .nullable(),
    /** UTC. */
    dailyAt: z
      .string()
      .regex(/^([01]\d|2[0-3]):[0-5]\d$/, "expected a time of day such as 02:30")
      .nullable(),
    withoutStores: z.boolean().optional(),
  })
  .refine(
    ({ intervalSeconds, dailyAt }) => (intervalSeconds === null) !== (dailyAt === null),
    "expected either an interval or a time of day",
  );

const resultSchema = z.object({
  endedAt: z.iso.datetime(),
  /** Null: it succeeded. */
  error: z.string().nullable(),
  /** Time of the snapshot. */
  moment: z.iso.datetime().nullable(),
  bytes: z.number(),
  /** Of an object in a bucket. It changes if somebody overwrites the object with as many bytes. */
  etag: z.string().optional(),
  warnings: z.array(z.string()),
});

const runSchema = z.object({
  id: z.uuid(),
  action: z.enum(["backup.create", "backup.restore"]),
  file: z.string(),
  /** The host or the S3 server that has the file. Earlier versions did not record it. */
  site: z.string().optional(),
  isScheduled: z.boolean(),
  isEncrypted: z.boolean(),
  /** The operating system's user. */
  user: z.string(),
  startedAt: z.iso.datetime(),
  keyFile: z.string().optional(),
  /** What the audit log says, if the run restored less than the whole cluster. */
  summary: z.string().optional(),
  /** The administrator who asked the manager for it. */
  requestedBy: z.object({ name: z.string(), via: z.enum(["console", "local", "token"]) }).optional(),
});

/** Of the current step. */
const progressSchema = z.object({
  step: z.string(),
  doneBytes: z.number(),
  totalBytes: z.number(),
  leftMs: z.number().nullable(),
});

export const runRecordSchema = runSchema.extend({
  process: z.object({ pid: z.int(), startTicks: z.number(), bootId: z.string() }),
  progress: progressSchema.optional(),
  result: resultSchema.optional(),
  /** Earlier scheduled backups that this run deleted, or found to be gone. */
  forgotten: z.array(z.string()).optional(),
});

const finishedSchema = runSchema.extend({
  ...resultSchema.shape,
  /** The last time that the manager verified the file again. */
  verification: z.object({ at: z.iso.datetime(), error: z.string().nullable() }).optional(),
});

const stateSchema = z.object({
  schedule: scheduleSchema.nullable().default(null),
  /** Where the host allows the console to schedule backups. */
  destinations: z.array(destinationSchema).default([]),
  /** When the schedule was set, milliseconds since 1970. */
  scheduledAt: z.number().default(0),
  /** The last run, and the start of the last successful run, under the present schedule. */
  lastScheduled: finishedSchema.nullable().default(null),
  lastScheduledGoodAt: z.number().nullable().default(null),
  lastGood: finishedSchema.nullable().default(null),
  /** Newest first. */
  history: z.array(finishedSchema).default([]),
  /** The files that schedules have written, oldest first. No other file is ever pruned. */
  scheduledFiles: z.array(z.object({ file: z.string(), bytes: z.number(), etag: z.string().optional() })).default([]),
});

export type BackupDestination = z.infer<typeof destinationSchema>;
export type BackupSchedule = z.infer<typeof scheduleSchema>;
export type RunResult = z.infer<typeof resultSchema>;
export type RunProgress = z.infer<typeof progressSchema>;
export type RunRecord = z.infer<typeof runRecordSchema>;
export type FinishedRun = z.infer<typeof finishedSchema>;
export type BackupState = z.infer<typeof stateSchema>;

export const emptyState = (): BackupState => stateSchema.parse({});

export const runFile = (data: string, id: string): string => join(dataLayout(data).backupRuns, `${id}.json`);

export function parseRunRecord(text: string): RunRecord | undefined {
  return tryOr(() => runRecordSchema.parse(JSON.parse(text)), undefined);
}

export function finishedRun(record: Omit<RunRecord, "process">, result: RunResult): FinishedRun {
  return finishedSchema.parse({ ...record, ...result });
}

/** The manager must be able to read and delete what root writes into another user's data folder. */
function giveToOwner(data: string, path: string): void {
  const { uid, gid } = statSync(data);
  if (process.getuid?.() === 0 && uid !== 0) chownSync(path, uid, gid);
}

function writeJson(data: string, file: string, value: unknown): void {
  try {
    const prepare = (draft: string): void => giveToOwner(data, draft);
    replaceFile(file, `${JSON.stringify(value, undefined, 2)}\n`, { mode: 0o600, prepare });
  } catch (error) {
    throw fileError(error, "write", file);
  }
}

export function writeRunRecord(data: string, record: RunRecord): void {
  const { backupRuns } = dataLayout(data);
  if (mkdirSync(backupRuns, { recursive: true, mode: 0o700 }) !== undefined) giveToOwner(data, backupRuns);
  writeJson(data, runFile(data, record.id), record);
}

export const writeBackupState = (data: string, state: BackupState): void =>
  writeJson(data, dataLayout(data).backupState, state);

/** @throws Error if the file exists and is invalid */
export function readBackupState(data: string): BackupState {
  const file = dataLayout(data).backupState;
  try {
    return stateSchema.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return emptyState();
    throw new Error(`${file} is unreadable or invalid; set the backup schedule again`, { cause: error });
  }
}
