/**
 * The manager's part of backups: it starts scheduled and requested ones, audits every run that a command has recorded (archive/backup-records.ts),
 * and opens an incident while the schedule fails or is overdue. It never waits for the backup folder, which may be a hung mount.
 */
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { isUrl, type S3Access } from "@redoubt/shared";
import { z } from "zod";
import { draftOf } from "../../../archive/archive-writer.ts";
import {
  type BackupDestination,
  type BackupSchedule,
  type BackupState,
  emptyState,
  type FinishedRun,
  finishedRun,
  type RunRecord,
  type RunResult,
  readBackupState,
  runFile,
  writeBackupState,
  writeRunRecord,
} from "../../../archive/backup-records.ts";
import { messageOf } from "../../../archive/file-errors.ts";
import { RefusedError } from "../../../runtime/command-errors.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { type Actor, AdministrationError, type AuditTrail } from "../../api/actor.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import { runBackupProcess, runVerifyProcess } from "./backup-process.ts";
import { admitSchedule, allowDestination, destinationsOf } from "./destinations.ts";
import { isOverdue, nextStartAt, yieldMsOf } from "./due-times.ts";
import { MissingFiles } from "./missing-files.ts";
import { requireFiles } from "./targets.ts";
import type { BackupStatus, BackupSummary } from "./types.ts";
import { cancelled, done, failed, type Job, LOST, type Status } from "../jobs/job.ts";
import type { JobRunner, Jobs } from "../jobs/runner.ts";
import { working } from "../../membership/waits.ts";
import { actorOf, auditRecordOf, failure, isWritten, readRunRecords, type Run } from "./runs.ts";

const IDLE_MS = 60 * 60_000;
const CHECK_WAIT_MS = 1_000;
const HISTORY_MAX = 20;
const FAILED = "backup-failed";
const OVERDUE = "backup-overdue";

export interface BackupParts {
  readonly data: string;
  readonly jobs: JobRunner;
  readonly cluster: Pick<ClusterFile, "name" | "startedAt">;
  readonly incidents: Pick<Incidents, "report" | "close">;
  /** False while the cluster starts or shuts down. */
  readonly mayStart: () => boolean;
  readonly runProcess?: typeof runBackupProcess;
  readonly runVerification?: typeof runVerifyProcess;
}

export class Backups {
  readonly #parts: BackupParts;
  readonly #missing: MissingFiles;
  #state: BackupState = emptyState();
  /** Why the stored state could not be read. */
  #stateProblem: string | null = null;
  /** The run that this manager has started, until its outcome is recorded. */
  #started: { readonly run: Run; exit?: string } | undefined;
  #liveRun: RunRecord | undefined;
  /** The last problem reported for each kind of incident; null when it was closed. */
  readonly #reported = new Map<string, string | null>();
  /** A job of either kind has the ID of a run. */
  readonly #jobs: Jobs<string>;
  readonly #verifications: Jobs<string>;
  #audit: AuditTrail | undefined;

  constructor(parts: BackupParts) {
    this.#parts = parts;
    this.#jobs = parts.jobs.define("backup", {
      schema: z.string(),
      idleMs: IDLE_MS,
      step: async (job) => this.#follow(job),
      isActive: () => this.#liveRun !== undefined || this.#started !== undefined,
      poll: () => this.#audit && this.poll(this.#audit),
      cancel: { needs: "backup.run", run: ({ data }) => this.#interrupt(data) },
    });
    this.#verifications = parts.jobs.define("verification", {
      schema: z.string(),
      idleMs: IDLE_MS,
      step: (job) => this.#verify(job),
      cancel: { needs: "backup.run", run: (job, { name }) => job.report(cancelled(`cancelled by ${name}`)) },
    });
    this.#missing = new MissingFiles(
      parts.data,
      () => this.#goodRuns(),
      () => this.isRunning,
    );
    try {
      this.#state = readBackupState(parts.data);
    } catch (error) {
      this.#stateProblem = messageOf(error);
    }
  }

  start(audit: AuditTrail): void {
    this.#audit = audit;
    this.#jobs.open();
    this.#verifications.open();
  }

  get isRunning(): boolean {
    return this.#jobs.running.length > 0;
  }

  /** Newest first, whether or not their files still exist. */
  #goodRuns(): FinishedRun[] {
    const { lastGood, history } = this.#state;
    const others = history.filter((run) => run.id !== lastGood?.id && this.#isGood(run));
    return lastGood === null ? others : [lastGood, ...others];
  }

  #isGood(run: FinishedRun): boolean {
    return isWritten(run) && !run.verification?.error && !this.#isPruned(run);
  }

  get #lastGood(): FinishedRun | null {
    return this.#goodRuns().find(({ id }) => !this.#missing.ids.has(id)) ?? null;
  }

  summary(): BackupSummary {
    const { schedule, lastScheduled } = this.#state;
    const isGone = lastScheduled !== null && this.#missing.ids.has(lastScheduled.id);
    const now = this.#parts.jobs.clock.now();
    const moment = this.#lastGood?.moment ?? null;
    return {
      lastGoodAt: moment,
      ageSeconds: moment === null ? null : Math.max(0, Math.floor((now - Date.parse(moment)) / 1_000)),
      nextAt: schedule && new Date(Math.max(now, nextStartAt(schedule, this.#state, now))).toISOString(),
      isRunning: this.isRunning,
      isOverdue: schedule !== null && isOverdue(schedule, this.#state, this.#parts.cluster.startedAt, now),
      failure:
        this.#stateProblem ?? (isGone ? `${lastScheduled.file} is gone or has changed` : lastScheduled?.error) ?? null,
    };
  }

  /** Checks the files first, unless their storage is slow. */
  async showChecked(): Promise<BackupStatus> {
    await Promise.race([this.#missing.check(), pause(CHECK_WAIT_MS, undefined, { ref: false })]);
    return this.show();
  }

  show(): BackupStatus {
    const { schedule, history } = this.#state;
    const pruned = history.filter((run) => this.#isPruned(run)).map(({ id }) => id);
    const target = { folder: this.#folder, isDefault: schedule === null, isEncrypted: Boolean(schedule?.keyFile) };
    const files = { lastGood: this.#lastGood, pruned, missing: [...this.#missing.ids] };
    const progress = this.#liveRun?.progress ?? null;
    const verifying = this.#verifications.running[0]?.data ?? null;
    const destinations = destinationsOf(this.#state);
    return { ...this.summary(), progress, schedule, destinations, history, ...files, verifying, target };
  }

  /** The backups that are not known to be gone, oldest first. The time is null for those that the history has forgotten. */
  get files(): { file: string; endedAt: string | null }[] {
    const { lastGood, history, scheduledFiles } = this.#state;
    const runs = [...history, ...(lastGood ? [lastGood] : [])].filter(isWritten).reverse();
    const kept = runs.filter((run) => !this.#isPruned(run) && !this.#missing.ids.has(run.id));
    const files = new Map<string, string | null>(scheduledFiles.map(({ file }) => [file, null]));
    for (const run of runs) if (!kept.includes(run)) files.delete(run.file);
    for (const { file, endedAt } of kept) files.set(file, endedAt);
    return [...files].map(([file, endedAt]) => ({ file, endedAt }));
  }

  get #folder(): string {
    return this.#state.schedule?.folder ?? dataLayout(this.#parts.data).defaultBackups;
  }

  #isPruned({ isScheduled, error, file }: FinishedRun): boolean {
    return isScheduled && error === null && !this.#state.scheduledFiles.some((kept) => kept.file === file);
  }

  /** Backs up to the schedule's folder with its key, or else into the data folder. The file is never pruned. */
  startNow({ name, via }: Actor): BackupStatus {
    this.#jobs.admit();
    if (!this.#parts.mayStart()) throw new AdministrationError("unavailable", "The cluster is starting or stopping.");
    if (this.#state.schedule === null) mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    this.#launch({ name, via });
    return this.show();
  }

  /** Starts to verify the file of a recent backup. */
  async verify(id: string, { name }: Actor): Promise<BackupStatus> {
    const run = this.#state.history.find((each) => each.id === id && isWritten(each));
    if (!run) throw new AdministrationError("not-found", "id: no recent backup has this ID.", "id");
    await requireFiles(this.#parts.data, run);
    this.#verifications.admit();
    this.#verifications.start({ title: "The verification of a backup", startedBy: name, data: id });
    return this.show();
  }

  /** A damaged backup no longer counts as the last good one. */
  async #verify(job: Job<string>): Promise<Status> {
    const { data, runVerification = runVerifyProcess } = this.#parts;
    const run = this.#state.history.find(({ id }) => id === job.data);
    if (!run) return LOST;
    job.report(working(`reading ${run.file}`));
    const error = await runVerification({ data, file: run.file, keyFile: run.keyFile }, job.signal);
    job.signal.throwIfAborted();
    const state = this.#state;
    run.verification = { at: new Date().toISOString(), error };
    if (error === null || state.lastGood?.id === run.id)
      state.lastGood = state.history.find((each) => this.#isGood(each)) ?? null;
    this.#save();
    return error === null ? done(`${run.file} is intact`) : failed(error);
  }

  /**
   * Null turns the schedule off. Existing backups stay.
   * @param s3 for a folder in a bucket; kept until the schedule is replaced
   */
  async setSchedule(schedule: BackupSchedule | null, actor: Actor, s3?: S3Access): Promise<BackupStatus> {
    const destinations = await admitSchedule(this.#parts.data, this.#state, schedule, actor, s3);
    const scheduledAt = this.#parts.jobs.clock.now();
    return this.#change({ schedule, destinations, scheduledAt, lastScheduled: null, lastScheduledGoodAt: null });
  }

  async allow(destination: BackupDestination & { isAllowed: boolean }, actor: Actor): Promise<BackupStatus> {
    return this.#change({ destinations: await allowDestination(this.#parts.data, this.#state, destination, actor) });
  }

  #change(changes: Partial<BackupState>): BackupStatus {
    const state = { ...this.#state, ...changes };
    try {
      writeBackupState(this.#parts.data, state);
    } catch (error) {
      throw error instanceof RefusedError ? new AdministrationError("refused", error.message) : error;
    }
    this.#state = state;
    this.#stateProblem = null;
    return this.show();
  }

  /** Takes the record of a backup that was taken on another manager's host. False if it is this host's own. */
  takeRun(record: RunRecord): boolean {
    const { data } = this.#parts;
    if (existsSync(runFile(data, record.id)) || this.#state.history.some(({ id }) => id === record.id)) return false;
    writeRunRecord(data, record);
    return true;
  }

  /** Called every second. */
  async poll(audit: AuditTrail): Promise<void> {
    try {
      await this.#collectRuns(audit);
      this.#startIfDue();
      this.#missing.checkIfDue();
    } finally {
      this.#reportIncidents();
    }
  }

  async #collectRuns(audit: AuditTrail): Promise<void> {
    const { data } = this.#parts;
    const exit = this.#started?.exit;
    const records = readRunRecords(data);
    this.#liveRun = records.find(({ result }) => result === undefined);
    for (const record of records) {
      // Still there if the state could not be written last time.
      const isNew = !this.#state.history.some(({ id }) => id === record.id);
      if (isNew && record.action === "backup.create") this.#jobOf(record);
      if (record.result === undefined) continue;
      if (isNew) await this.#record(record, record.result, audit);
      this.#save();
      rmSync(runFile(data, record.id), { force: true });
    }
    if (this.#started === undefined || exit === undefined) return;
    await this.#record(this.#started.run, failure(exit), audit);
    this.#save();
  }

  #jobOf(run: Run): Job<string> {
    const begun = { startedBy: actorOf(run).name, startedAt: Date.parse(run.startedAt) };
    return this.#jobs.start({ ...begun, subject: run.id, title: "The backup", data: run.id });
  }

  /** The backup runs in a process of its own, which outlives this manager. */
  #follow(job: Job<string>): Status {
    const { data: id, startedAt, cancelledBy } = job.stored;
    const { history } = this.#state;
    const run = history.find((each) => each.id === id);
    if (run)
      return run.error === null ? done(`${run.file} is verified`) : (cancelledBy ? cancelled : failed)(run.error);
    const records = readRunRecords(this.#parts.data);
    const record = records.find((each) => each.id === id);
    job.progress = record?.progress ? { done: record.progress.doneBytes, total: record.progress.totalBytes } : null;
    if (record || this.#started?.run.id === id) return working(record?.progress?.step ?? "waiting for its process");
    // A backup contains its own job.
    const restores = [...records, ...history].filter(({ action }) => action === "backup.restore");
    if (restores.some((each) => Date.parse(each.startedAt) >= startedAt)) return cancelled("the cluster was restored");
    return failed("its process has left no result on this manager's host");
  }

  #interrupt(id: string): void {
    const record = readRunRecords(this.#parts.data).find((each) => each.id === id && each.result === undefined);
    if (!record) throw new AdministrationError("conflict", "The backup is just starting or ending; try again.");
    if (!record.isScheduled && !record.requestedBy)
      throw new AdministrationError("refused", `${record.user} runs this backup as a command; interrupt that instead.`);
    process.kill(record.process.pid, "SIGTERM");
  }

  /** An unreadable state file stays until somebody sets the schedule again, so that the problem survives a restart. */
  #save(): void {
    if (this.#stateProblem === null) writeBackupState(this.#parts.data, this.#state);
  }

  async #record(record: Run, result: RunResult, audit: AuditTrail): Promise<void> {
    const run = finishedRun(record, result);
    const entry = await audit.append(auditRecordOf(run));
    await entry.finish({ outcome: run.error === null ? "succeeded" : "failed", error: run.error ?? undefined });
    if (this.#started?.run.id === run.id) this.#started = undefined;
    const state = this.#state;
    state.history = [run, ...state.history].slice(0, HISTORY_MAX);
    if (run.action !== "backup.create") return;
    const job = this.#jobOf(run);
    job.report(this.#follow(job));
    if (run.error === null) state.lastGood = run;
    else if ((run.isScheduled || run.requestedBy) && !isUrl(run.file))
      void rm(draftOf(run.file), { force: true }).catch(() => undefined);
    if (!run.isScheduled) return;
    if (run.error === null) {
      const others = state.scheduledFiles.filter(({ file }) => file !== run.file && !record.forgotten?.includes(file));
      state.scheduledFiles = [...others, { file: run.file, bytes: run.bytes, etag: run.etag }];
    }
    const startedAt = Date.parse(run.startedAt);
    // It began under an earlier schedule, unless the clock has been set back since.
    if (startedAt < state.scheduledAt && state.scheduledAt <= this.#parts.jobs.clock.now()) return;
    state.lastScheduled = run;
    if (run.error === null) state.lastScheduledGoodAt = startedAt;
  }

  #startIfDue(): void {
    const { schedule } = this.#state;
    const now = this.#parts.jobs.clock.now();
    if (schedule === null || this.isRunning || now < nextStartAt(schedule, this.#state, now)) return;
    if (this.#parts.mayStart()) this.#launch();
  }

  /** @param by the administrator who asked for it; undefined for the schedule */
  #launch(by?: RunRecord["requestedBy"]): void {
    const { data, cluster, runProcess = runBackupProcess } = this.#parts;
    const { schedule } = this.#state;
    const { keep = 0, keyFile = null, withoutStores, allowUnencrypted } = schedule ?? {};
    const startedAt = new Date(this.#parts.jobs.clock.now()).toISOString();
    const name = `${cluster.name}-${startedAt.replace(/[-:]|\.\d+/g, "")}.backup`;
    const file = isUrl(this.#folder) ? `${this.#folder}/${name}` : join(this.#folder, name);
    const id = randomUUID();
    const isEncrypted = keyFile !== null;
    const run: Run = { id, action: "backup.create", file, isScheduled: !by, isEncrypted, user: "", startedAt };
    const started: { run: Run; exit?: string } = { run: { ...run, ...(by && { requestedBy: by }) } };
    this.#started = started;
    this.#jobOf(started.run);
    const origin = by
      ? { requested: { id, by } }
      : { scheduled: { id, keep, yieldMs: schedule ? yieldMsOf(schedule) : 0 } };
    const request = { data, file, keyFile: keyFile ?? undefined, withoutStores, allowUnencrypted, ...origin };
    void runProcess(request).then((exit) => {
      started.exit = exit;
    });
  }

  #reportIncidents(): void {
    const { failure, isOverdue, lastGoodAt } = this.summary();
    const last = lastGoodAt === null ? "there is no good backup" : `the last good backup is from ${lastGoodAt}`;
    this.#setIncident(FAILED, "The scheduled backup failed", "warning", failure);
    this.#setIncident(OVERDUE, "The scheduled backup is overdue", "critical", isOverdue ? last : null);
  }

  #setIncident(kind: string, title: string, severity: "warning" | "critical", problem: string | null): void {
    const { incidents } = this.#parts;
    const { schedule, lastScheduledGoodAt } = this.#state;
    // A changed schedule has no result yet.
    const isUndecided = problem === null && schedule !== null && lastScheduledGoodAt === null;
    if (isUndecided || this.#reported.get(kind) === problem) return;
    this.#reported.set(kind, problem);
    if (problem === null) {
      void incidents.close(kind, schedule === null ? "the schedule was turned off" : "a scheduled backup succeeded");
      return;
    }
    const text = problem.slice(0, 2_000);
    const evidence = { folder: schedule?.folder ?? null };
    void incidents.report({ key: kind, kind, title, severity, subject: "backups", detail: text, text, evidence });
  }
}
