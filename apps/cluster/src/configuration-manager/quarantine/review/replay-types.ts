/** API types for the replay of a quarantined request. */
import type { DryRunVerdict } from "@redoubt/shared";

export interface ReplayVersion {
  hash: string;
  version: number;
  /** `earlier`: it was deployed, but does not serve now. */
  role: "current" | "candidate" | "earlier";
}

/** One changed field. Values are JSON text; null: the field is absent. */
export interface FieldChange {
  /** A JSON Pointer; empty for the whole value. */
  field: string;
  before: string | null;
  after: string | null;
}

export interface ObjectChange {
  object: string;
  change: "created" | "changed" | "deleted" | "unchanged";
  fields: FieldChange[];
}

/** What a failed check compared. Values are null where only a replay shows them. */
export interface Difference {
  field: string;
  expected: string | null;
  actual: string | null;
}

/** What the request would have done. */
export interface ReplayChanges {
  /** `body` is JSON text. */
  reply: { status: number | null; body: string };
  objects: ObjectChange[];
  /** Names of the effects that it would send. */
  effects: string[];
  /** Writes to indexes and other objects that Redoubt maintains, which are not listed. */
  internalWrites: number;
  /** Objects, fields or parts of long values were left out. */
  truncated: boolean;
  /** Confidential values were replaced by dots. */
  masked: boolean;
}

/** The result of a replay. Nothing of it has taken effect. */
export interface QuarantineReplay {
  requestId: string;
  at: string;
  version: ReplayVersion;
  outcome: DryRunVerdict["kind"];
  /** The failed check; null unless the outcome is a failure. */
  check: string | null;
  difference: Difference | null;
  /** The verdict in words. */
  sentence: string;
  /** What the verdict means for the decision. */
  advice: string;
  executionServer: string | null;
  /** The testers that agreed on the verdict and on `changes`. */
  testers: string[];
  durationMs: number;
  /** Null if the run produced no result. */
  changes: ReplayChanges | null;
}
