/** The Prometheus series about backups. */
import type { Metrics } from "../../../adapters/metrics/index.ts";
import type { Backups } from "./backups.ts";

export function addBackupMetrics(metrics: Metrics, backups: Pick<Backups, "show">): void {
  const gauge = (name: string, help: string, read: (status: ReturnType<Backups["show"]>) => number): void =>
    metrics.gauge({ name, help }, () => read(backups.show()));
  gauge(
    "redoubt_backup_last_success_timestamp_seconds",
    "Snapshot time of the last good backup; 0 if there is none",
    ({ lastGoodAt }) => (lastGoodAt === null ? 0 : Date.parse(lastGoodAt) / 1_000),
  );
  gauge(
    "redoubt_backup_age_seconds",
    "Age of the last good backup; +Inf if there is none",
    ({ ageSeconds }) => ageSeconds ?? Number.POSITIVE_INFINITY,
  );
  gauge("redoubt_backup_last_size_bytes", "Size of the last good backup", ({ lastGood }) => lastGood?.bytes ?? 0);
  gauge("redoubt_backup_last_duration_seconds", "How long the last good backup took", ({ lastGood }) =>
    lastGood === null ? 0 : (Date.parse(lastGood.endedAt) - Date.parse(lastGood.startedAt)) / 1_000,
  );
  gauge("redoubt_backup_scheduled", "1 if backups are scheduled", ({ schedule }) => Number(schedule !== null));
  gauge("redoubt_backup_failed", "1 if the last scheduled backup failed", ({ failure }) => Number(failure !== null));
  gauge("redoubt_backup_overdue", "1 if the scheduled backup is overdue", ({ isOverdue }) => Number(isOverdue));
}
