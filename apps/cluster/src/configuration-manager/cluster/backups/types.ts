/** Plain data about backups. Times are ISO 8601 UTC. */
import type { BackupDestination, BackupSchedule, FinishedRun, RunProgress } from "../../../archive/backup-records.ts";

export interface BackupSummary {
  /** Snapshot time of the last backup that was written and verified, scheduled or not, and whose file is not known to be gone. */
  lastGoodAt: string | null;
  ageSeconds: number | null;
  /** Null without a schedule. */
  nextAt: string | null;
  isRunning: boolean;
  isOverdue: boolean;
  /** Why the last scheduled backup failed; null if it did not. */
  failure: string | null;
}

export interface BackupStatus extends BackupSummary {
  schedule: BackupSchedule | null;
  /** Where the console may schedule backups. */
  destinations: BackupDestination[];
  /** Of the backup that runs on this manager's host, once its size is known. */
  progress: RunProgress | null;
  lastGood: FinishedRun | null;
  /** The last 20 backups and restores, newest first. */
  history: FinishedRun[];
  /** The IDs of the runs whose file the schedule has deleted. */
  pruned: string[];
  /** The IDs of the runs after the last good one whose file is gone or has changed. */
  missing: string[];
  /** The ID of the run whose file is being verified. */
  verifying: string | null;
  /** Where a backup that is requested now would go. The default folder is inside the data folder. */
  target: { folder: string; isDefault: boolean; isEncrypted: boolean };
}
