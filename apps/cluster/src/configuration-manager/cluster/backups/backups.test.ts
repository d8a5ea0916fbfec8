import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { checkMetrics, firingAlerts, NO_PROMTOOL } from "../../../../../../tooling/test/promtool.ts";
import { Metrics } from "../../../adapters/metrics/index.ts";
import { ownProcessIdentity } from "../../../adapters/supervisor/process-identity.ts";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import {
  type BackupSchedule,
  readBackupState,
  type RunRecord,
  writeRunRecord,
} from "../../../archive/backup-records.ts";
import type { Actor, AuditCompletion, AuditRecord } from "../../api/actor.ts";
import { addBackupMetrics } from "./backup-metrics.ts";
import type { BackupProcessRequest } from "./backup-process.ts";
import { Backups } from "./backups.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";

const START = Date.parse("2026-03-01T12:00:00Z");
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const admin: Actor = { name: "admin", role: "admin", via: "local" };

const scratch = useScratch();
let data: string;
let schedule: BackupSchedule;
let jobs: TestJobs;
let backups: Backups;
let started: (BackupProcessRequest & { exit: (reason: string) => void })[];
let entries: (AuditRecord & Partial<AuditCompletion>)[];
let verdict: string | null;
let open: Set<string>;

const audit = {
  append: async (record: AuditRecord) => ({
    finish: async (ending: AuditCompletion) => void entries.push({ ...record, ...ending }),
  }),
};

function startManager(): void {
  jobs = new TestJobs();
  backups = new Backups({
    data,
    cluster: { name: "redoubt-1", startedAt: START },
    incidents: { report: async ({ key }) => void open.add(key), close: async (key) => void open.delete(key) },
    jobs,
    mayStart: () => true,
    runVerification: async () => verdict,
    runProcess: (request) => new Promise((exit) => started.push({ ...request, exit })),
  });
  backups.start(audit);
}

beforeEach(() => {
  vi.useFakeTimers({ now: START, toFake: ["Date"] });
  data = join(scratch.path, "data");
  mkdirSync(data);
  schedule = { folder: join(scratch.path, "backups"), keep: 2, intervalSeconds: 3_600, dailyAt: null, keyFile: null };
  [started, entries, open] = [[], [], new Set()];
  startManager();
});
afterEach(() => {
  vi.useRealTimers();
});

function writeRun(changes: Partial<RunRecord>, error?: string | null): void {
  const now = new Date().toISOString();
  const result = { endedAt: now, error: error ?? null, moment: error ? null : now, bytes: 5, warnings: [] };
  const { file = join(scratch.path, "manual.backup") } = changes;
  if (error === null) writeFileSync(file, "12345");
  writeRunRecord(data, {
    id: randomUUID(),
    action: "backup.create",
    file,
    isScheduled: false,
    isEncrypted: false,
    user: "ann",
    startedAt: now,
    process: ownProcessIdentity(),
    ...(error !== undefined && { result }),
    ...changes,
  });
}

async function pollAt(offsetMs: number): Promise<void> {
  vi.setSystemTime(START + offsetMs);
  await backups.poll(audit);
}

/** Ends the last scheduled backup as its process would. */
async function finish(error: string | null): Promise<void> {
  const { file, scheduled, exit } = started.at(-1) as (typeof started)[number];
  writeRun({ id: scheduled?.id ?? "", file, isScheduled: true }, error);
  exit("exit code 0");
  await backups.poll(audit);
}

test("a manual backup gets one audit entry, and its age survives a restart of the manager", async () => {
  writeRun({}, null);
  await pollAt(0);
  startManager();
  await pollAt(HOUR);
  expect(entries).toMatchObject([
    { actor: { name: "ann (command line)" }, action: "backup.create", outcome: "succeeded" },
  ]);
  expect(backups.summary()).toMatchObject({ ageSeconds: 3_600, nextAt: null });
  const metrics = new Metrics();
  addBackupMetrics(metrics, backups);
  expect(await metrics.exposition()).toContain("redoubt_backup_age_seconds 3600\n");
});

test("a killed backup is audited as failed, and a running one is waited for", async () => {
  writeRun({ process: { ...ownProcessIdentity(), startTicks: -1 } });
  writeRun({});
  await backups.setSchedule(schedule, admin);
  await pollAt(0);
  expect(entries).toMatchObject([{ outcome: "failed", error: expect.stringContaining("killed") }]);
  expect([backups.summary().lastGoodAt, started.length]).toEqual([null, 0]);
});

test("the progress of a backup is shown until it ends", async () => {
  const run = { id: randomUUID(), progress: { step: "saving", doneBytes: 1, totalBytes: 4, leftMs: 9_000 } };
  writeRun(run);
  await pollAt(0);
  expect(backups.show().progress).toEqual(run.progress);
  writeRun(run, null);
  await pollAt(0);
  expect(backups.show().progress).toBeNull();
});

test("a run stays recorded while the audit log is unavailable", async () => {
  writeRun({}, null);
  await expect(backups.poll({ append: () => Promise.reject(new Error("database is down")) })).rejects.toThrow("down");
  expect(jobs.active("backup"), "it holds up no replacement").toEqual([]);
  expect(readdirSync(join(data, "backup-runs"))).toHaveLength(1);
  await pollAt(0);
  expect([entries.length, readdirSync(join(data, "backup-runs"))]).toEqual([1, []]);
});

test.each([
  [3_600, 7.5 * MINUTE],
  [86_400, 15 * MINUTE],
])("a backup every %i s gives way to requests for %i ms", async (intervalSeconds, yieldMs) => {
  await backups.setSchedule({ ...schedule, intervalSeconds }, admin);
  await pollAt(0);
  expect(started).toMatchObject([{ scheduled: { yieldMs } }]);
});

test.each([
  [{}, HOUR],
  [{ intervalSeconds: null, dailyAt: "13:30" }, 1.5 * HOUR],
  [{ intervalSeconds: null, dailyAt: "02:30" }, 14.5 * HOUR],
])("the schedule %j starts at once, and again after %i ms, also under a new manager", async (when, afterMs) => {
  await backups.setSchedule({ ...schedule, ...when }, admin);
  await pollAt(0);
  await finish(null);
  startManager();
  await pollAt(afterMs - 1);
  expect(started.map(({ file }) => file)).toEqual([join(schedule.folder, "redoubt-1-20260301T120000Z.backup")]);
  await pollAt(afterMs);
  expect(started).toHaveLength(2);
});

test("a schedule into a bucket is refused without a key", async () => {
  const refused = backups.setSchedule({ ...schedule, folder: "s3://bucket/redoubt", keyFile: null }, admin);
  await expect(refused).rejects.toThrow(/--key-file.*--allow-unencrypted/);
  expect(backups.show().schedule).toBeNull();
});

test("a clock that is set back does not suspend the schedule", async () => {
  await backups.setSchedule(schedule, admin);
  await pollAt(0);
  await finish(null);
  await pollAt(-1_000 * HOUR);
  await finish(null);
  await pollAt(-1_000 * HOUR + MINUTE);
  expect(started).toHaveLength(2);
});

test("a failure opens an incident, removes the draft, is retried after five minutes, and is resolved by a success", async () => {
  await backups.setSchedule(schedule, admin);
  await pollAt(0);
  const draft = `${started[0]?.file}.part`;
  writeFileSync(draft, "half");
  await finish("its disk is full");
  expect([[...open], backups.summary().failure]).toEqual([["backup-failed"], "its disk is full"]);
  await pollAt(5 * MINUTE - 1);
  expect(started).toHaveLength(1);
  await pollAt(5 * MINUTE);
  await finish(null);
  expect([...open]).toEqual([]);
  expect(readBackupState(data).scheduledFiles).toEqual([{ file: started[1]?.file, bytes: 5 }]);
  await vi.waitFor(() => expect(existsSync(draft)).toBe(false), 10_000);
});

test("a process that exits without a record counts as a failure", async () => {
  await backups.setSchedule(schedule, admin);
  await pollAt(0);
  started[0]?.exit("cannot write backup-runs");
  await Promise.resolve();
  await pollAt(1);
  expect([[...open], entries]).toMatchObject([["backup-failed"], [{ error: "cannot write backup-runs" }]]);
});

test("a backup that hangs becomes overdue after half an interval, until the schedule is turned off", async () => {
  await backups.setSchedule(schedule, admin);
  await pollAt(0);
  await pollAt(30 * MINUTE);
  expect([...open]).toEqual([]);
  await pollAt(31 * MINUTE);
  expect([[...open], started.length]).toEqual([["backup-overdue"], 1]);
  await backups.setSchedule(null, admin);
  await pollAt(32 * MINUTE);
  expect([...open]).toEqual([]);
});

test("the shipped rules fire for a failed and for an overdue backup", async ({ skip }) => {
  skip(NO_PROMTOOL !== null, NO_PROMTOOL ?? "");
  const metrics = new Metrics();
  addBackupMetrics(metrics, backups);
  const pages = [await metrics.exposition()];
  await backups.setSchedule(schedule, admin);
  await pollAt(0);
  await finish("its disk is full");
  await pollAt(HOUR);
  pages.push(await metrics.exposition());
  checkMetrics(pages[0] ?? "");
  expect(firingAlerts(pages.slice(0, 1))).toEqual([]);
  expect(firingAlerts(pages)).toEqual(["RedoubtBackupFailed", "RedoubtBackupOverdue"]);
});

test("a damaged state file is reported instead of silently ending the schedule", async () => {
  writeFileSync(join(data, "backups.json"), "{");
  startManager();
  await pollAt(0);
  expect([[...open], backups.summary().failure]).toEqual([["backup-failed"], expect.stringContaining("backups.json")]);
});

test("a schedule is refused for a folder inside the data folder, a missing key, and an API token", async () => {
  const set = (changes: Partial<BackupSchedule>, actor = admin) =>
    backups.setSchedule({ ...schedule, ...changes }, actor);
  await expect(set({ folder: join(data, "backups") })).rejects.toThrow("is inside the data folder");
  await expect(set({ folder: join(scratch.path, "s3:/bucket") })).rejects.toThrow("is a local folder, not a bucket");
  await expect(set({ keyFile: "/no/such.key" })).rejects.toThrow("cannot read /no/such.key");
  await expect(set({}, { ...admin, via: "token" })).rejects.toThrow("on the cluster's machine");
  expect(backups.show().schedule).toBeNull();
});

test("the console schedules backups only to a destination that the host has allowed, with its key", async () => {
  const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };
  const { folder } = schedule;
  const set = (changes: Partial<BackupSchedule> = {}) => backups.setSchedule({ ...schedule, ...changes }, ada);
  const allow = (isAllowed: boolean, actor = admin) => backups.allow({ folder, keyFile: null, isAllowed }, actor);
  await expect(set()).rejects.toThrow("does not allow");
  for (const via of ["console", "token"] as const)
    await expect(allow(true, { ...ada, via })).rejects.toThrow("on the cluster's machine");
  expect(existsSync(folder)).toBe(false);
  await allow(true);
  startManager();
  for (const other of [{ folder: `${folder}/../other` }, { folder: `${folder}/below` }, { keyFile: "/other.key" }])
    await expect(set(other)).rejects.toThrow("does not allow");
  expect((await set({ keep: 9 })).schedule).toMatchObject({ folder, keep: 9 });
  await expect(allow(false)).rejects.toThrow("The schedule uses");
  await backups.setSchedule(null, ada);
  await allow(false);
  await expect(set()).rejects.toThrow("does not allow");
});

test("the console can turn the host's schedule off and on again", async () => {
  const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };
  await backups.setSchedule(schedule, admin);
  expect((await backups.setSchedule(null, ada)).destinations).toEqual([{ folder: schedule.folder, keyFile: null }]);
  expect((await backups.setSchedule(schedule, ada)).schedule).toEqual(schedule);
});

test("a requested backup runs once at a time, is audited under its user, and uses the schedule's folder", async () => {
  const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };
  expect(backups.startNow(ada)).toMatchObject({ isRunning: true, target: { isDefault: true } });
  expect(() => backups.startNow(ada)).toThrow("already running");
  expect(started).toMatchObject([{ file: join(data, "backups", "redoubt-1-20260301T120000Z.backup") }]);
  started[0]?.exit("the disk is full");
  await vi.waitFor(async () => {
    await backups.poll(audit);
    expect(entries).toMatchObject([{ actor: ada, outcome: "failed", error: "the disk is full" }]);
  });
  await backups.setSchedule(schedule, admin);
  backups.startNow(ada);
  expect(started[1]).toMatchObject({ file: expect.stringContaining(schedule.folder) });
  expect(started[1]?.scheduled, "so that it prunes nothing").toBeUndefined();
});

test("a damaged backup stops counting as good, and one that was moved away is not called damaged", async () => {
  const ids = { older: randomUUID(), newer: randomUUID() };
  for (const [name, id] of Object.entries(ids)) {
    writeRun({ id, file: join(scratch.path, name) }, null);
    await backups.poll(audit);
  }
  rmSync(join(scratch.path, "newer"));
  await expect(backups.verify(ids.newer, admin)).rejects.toThrow("cannot read");
  expect(backups.show().history[0]?.verification).toBeUndefined();
  writeFileSync(join(scratch.path, "newer"), "12345");
  for (const [error, lastGood] of [
    ["it is truncated", ids.older],
    [null, ids.newer],
  ] as const) {
    verdict = error;
    await backups.verify(ids.newer, admin);
    await jobs.step();
    expect(backups.show().verifying).toBeNull();
    startManager();
    expect(backups.show()).toMatchObject({ lastGood: { id: lastGood }, history: [{ verification: { error } }, {}] });
  }
});

test("a backup whose file is gone or truncated is not the last good one, until the file is back", async () => {
  const older = randomUUID();
  writeRun({ id: older }, null);
  await backups.setSchedule(schedule, admin);
  await pollAt(0);
  await finish(null);
  const file = started[0]?.file ?? "";
  const expectAfterCheck = (expected: object, incidents: string[]) =>
    vi.waitFor(async () => {
      expect(await backups.showChecked()).toMatchObject(expected);
      await backups.poll(audit);
      expect([...open]).toEqual(incidents);
    }, 10_000);
  rmSync(file);
  await expectAfterCheck({ lastGood: { id: older }, failure: `${file} is gone or has changed` }, ["backup-failed"]);
  writeFileSync(join(scratch.path, "manual.backup"), "12");
  await expectAfterCheck({ lastGood: null, lastGoodAt: null }, ["backup-failed"]);
  writeFileSync(file, "12345");
  await expectAfterCheck({ lastGood: { file }, failure: null, missing: [] }, []);
});

test("a backup on another host is not looked for on this one", async () => {
  writeRun({ site: "host-2" }, null);
  rmSync(join(scratch.path, "manual.backup"));
  await pollAt(0);
  expect((await backups.showChecked()).lastGood).toMatchObject({ site: "host-2" });
});
