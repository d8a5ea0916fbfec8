/** Plain data about retention (docs/operate/retention.md). Times are ISO 8601 UTC. */
import type { TaskProgress } from "@redoubt/shared";
import type { Hold } from "./holds/types.ts";

/** With neither limit, nothing is dropped. */
export interface RetentionPolicy {
  maxAgeMs: number | null;
  /** Of one replica's uncompressed history. */
  maxBytes: number | null;
  /** Dropped segments are moved to this folder, on each replica's host. */
  archiveFolder: string | null;
}

/** Why history that exceeds a limit is kept. */
export interface RetentionHold {
  reason: Hold["reason"] | "job" | "idempotency-window";
  text: string;
  /** The console page about the cause. */
  path: string | null;
}

/** The figures are null while the replica is not reporting. */
export interface ReplicaRetention {
  server: string;
  node: string;
  horizonSlot: number | null;
  historyBytes: number | null;
  snapshotBytes: number | null;
  /** Dropped segments that are still in the journal's folder. */
  unarchivedSegments: number | null;
  /** While it writes a snapshot. */
  progress?: TaskProgress;
  problem: string | null;
}

/** The file system of one machine's data folder. */
export interface DiskGrowth {
  nodes: string[];
  usedBytes: number;
  /** Null if the node's agent does not report it. */
  freeBytes: number | null;
  /** Null until there are enough measurements. Negative if the use shrinks. */
  bytesPerDay: number | null;
  /** The period that the growth was measured over. */
  measuredMs: number;
  /** Null if the use does not grow. */
  daysUntilFull: number | null;
}

export interface RetentionOverview {
  asOf: string;
  policy: RetentionPolicy;
  idempotencyWindowMs: number;
  /** A deleted or replaced value leaves all live files within this time, unless there is a hold. Null without an age limit. */
  erasedWithinMs: number | null;
  /** History up to here has been dropped; null if none has, or if no master has answered yet. */
  horizon: { slot: number; at: string } | null;
  /** The horizon is on its way to this slot. */
  movingTo: number | null;
  hold: RetentionHold | null;
  /** Why retention cannot work at present. */
  problem: string | null;
  replicas: ReplicaRetention[];
  disks: DiskGrowth[];
}

/** A job that needs the history from this slot on. */
export interface HistoryHold {
  readonly job: string;
  readonly slot: number;
}
