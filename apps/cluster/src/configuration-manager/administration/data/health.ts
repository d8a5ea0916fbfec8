/** API types for health history. Times are ISO 8601 UTC, except for the steps of a series. */
import type { FeedSeverity } from "@redoubt/shared";

/** Null: nothing is known of that step. */
type Values = readonly (number | null)[];

export interface HealthHistoryView {
  asOf: string;
  /** Beginning of the first step, and the length of each: seconds. */
  from: number;
  step: number;
  count: number;
  /** Of each server or node that was there, one value a step. */
  series: readonly {
    subject: string;
    /** Processors in use; of a node the share of all. */
    cpu: Values;
    memoryBytes: Values;
    /** Of a node's file system; of a server's journal. */
    diskBytes: Values;
    /** From arrival to reply, for 99 of 100 requests. */
    requestMs: Values;
    /** Until written records were on the disk. */
    writeMs: Values;
    /** By which the event loop was late, at most. */
    lagMs: Values;
  }[];
  /** What happened meanwhile, newest first. */
  marks: HealthMark[];
}

export interface HealthMark {
  /** `restart`: a process that had ended was started again; `renewal`: one was replaced by order. */
  kind: "incident" | "degree" | "restart" | "renewal";
  at: string;
  /** Null: still, or a moment. */
  until: string | null;
  text: string;
  severity: FeedSeverity;
  /** Page of the console that has more; null: none. */
  path: string | null;
}
