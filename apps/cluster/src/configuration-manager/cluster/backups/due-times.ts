/** When the next scheduled backup starts, and when it is overdue. Pure; times are milliseconds since 1970. */
import type { BackupSchedule, BackupState } from "../../../archive/backup-records.ts";

const DAY_MS = 86_400_000;
const RETRY_MS = 5 * 60_000;
const GRACE_MS_MIN = 2 * 60_000;
const YIELD_MS_MAX = 15 * 60_000;

type Times = Pick<BackupState, "scheduledAt" | "lastScheduled" | "lastScheduledGoodAt">;

const periodOf = ({ intervalSeconds }: BackupSchedule): number =>
  intervalSeconds === null ? DAY_MS : intervalSeconds * 1_000;

/** A new schedule is due at once, which shows whether it works. So is one whose times lie in the future after a clock change. */
function dueAt(schedule: BackupSchedule, { scheduledAt, lastScheduledGoodAt: last }: Times, now: number): number {
  if (last === null || last > now) return Math.min(scheduledAt, now);
  if (schedule.dailyAt === null) return last + periodOf(schedule);
  const sameDay = last - (last % DAY_MS) + Date.parse(`1970-01-01T${schedule.dailyAt}:00Z`);
  return sameDay > last ? sameDay : sameDay + DAY_MS;
}

/** A failed backup is retried after five minutes, or after its interval if that is shorter. */
export function nextStartAt(schedule: BackupSchedule, times: Times, now: number): number {
  const due = dueAt(schedule, times, now);
  if (times.lastScheduled === null || times.lastScheduled.error === null) return due;
  const failedAt = Date.parse(times.lastScheduled.endedAt);
  return failedAt > now ? due : Math.max(due, failedAt + Math.min(RETRY_MS, periodOf(schedule)));
}

/** Overdue by half a period. A cluster that was stopped gets two minutes or a tenth of a period to catch up. */
export function isOverdue(schedule: BackupSchedule, times: Times, clusterStartedAt: number, now: number): boolean {
  const after = (share: number): number => Math.max(GRACE_MS_MIN, periodOf(schedule) * share);
  return now > dueAt(schedule, times, now) + after(0.5) && now > clusterStartedAt + after(0.1);
}

/** How long a scheduled backup gives way to requests freely. It aims to end after three times as long, before it is overdue. */
export const yieldMsOf = (schedule: BackupSchedule): number => Math.min(YIELD_MS_MAX, periodOf(schedule) / 8);
