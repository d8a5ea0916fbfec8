/** What the regulator's process reads from its core for health reports and readiness probes. */
import type { ConflictTotal, Epoch, HoldPressure, LoadReport, ServerName } from "@redoubt/shared";

export interface RegulatorStatus {
  /** True while requests are admitted: primary, all domains settled, and genesis verified. */
  readonly ready: boolean;
  /** True while too few replicas or masters are reachable to decide requests: clients get 503. */
  readonly isBelowQuorum: boolean;
  /** Replicas that a change in flight waits for, although a majority answers. */
  readonly neededReplicas: readonly ServerName[];
  /** How long clients' requests have been overdue without any being released. */
  readonly stalledMs: number;
  /** The part of L2 that clients caused. */
  readonly clientReplies: number;
  /** Requests by outcome and by reason since the process started. */
  readonly requestTotals: Readonly<Record<string, number>>;
  /** Who has used the cluster recently, and who is held back. */
  readonly load: LoadReport;
  readonly holdPressures: readonly HoldPressure[];
  readonly conflicts: readonly ConflictTotal[];
  /** The version of the application under which requests are admitted. */
  readonly applicationVersion: string;
  /** Version of the latest configuration from the manager. */
  readonly configurationVersion: number;
  /** Epoch of this regulator's primacy; 0 while it is not the primary. */
  readonly epoch: Epoch;
  /** Counts the times that it has dropped inputs or replies. Its host then replaces its checkpoints. */
  readonly erasures: number;
  /** The number of the last erasure that it has applied. */
  readonly lastErasure: number;
  readonly logs: { readonly L1: number; readonly L2: number; readonly L3: number };
}
