/** API types for health history, failures and findings. Times are ISO 8601 UTC, except for the steps of a series. */
import type { Component, FeedSeverity } from "@redoubt/shared";

/** Null for a step without data. */
type Values = readonly (number | null)[];

export interface HealthHistoryView {
  asOf: string;
  /** Start of the first step, and the length of each, in seconds. */
  from: number;
  step: number;
  count: number;
  /** One series per server or node in the range, with one value per step. */
  series: readonly {
    subject: string;
    /** CPUs in use; for a node, the fraction of all its CPUs. */
    cpu: Values;
    memoryBytes: Values;
    /** A node's file system usage, or a server's journal size. */
    diskBytes: Values;
    /** The 99th percentile of the time from arrival to reply. */
    requestMs: Values;
    /** The time until written records were durable. */
    writeMs: Values;
    /** The maximum event loop lag. */
    lagMs: Values;
  }[];
  /** Events in the range, newest first. */
  marks: HealthMark[];
}

export interface HealthMark {
  /** `restart`: a process exited and was started again. `renewal`: a process was replaced deliberately. */
  kind: "incident" | "degree" | "restart" | "renewal";
  at: string;
  /** Null if it is ongoing or instantaneous. */
  until: string | null;
  text: string;
  severity: FeedSeverity;
  /** The console page with details, if any. */
  path: string | null;
}

/** Failures with the same cause of one component's servers, or of the agent, on one node. */
export interface FailureSum {
  component: Component;
  node: string;
  cause: string;
  count: number;
  /** Mean time between failures; null if there was only one. */
  meanBetweenMs: number | null;
  lastAt: string;
}

export interface ServiceCheck {
  /** `degraded`: it serves, but a part has failed. */
  state: "ok" | "degraded" | "outage";
  problems: string[];
  /** What needs attention before it fails; absent if nothing does. */
  warnings?: string[];
}

/** `warning`: nothing has failed yet. */
export interface HealthFinding {
  level: "warning" | "degraded" | "outage";
  title: string;
  detail: string;
}
