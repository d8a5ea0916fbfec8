/** API types of history: searches, checks and the change feed. */
import type { ReplayChanges } from "../../quarantine/review/replay-types.ts";

/** A verified change without its values. */
export interface ChangeSummary {
  /** Its place in the serial order. */
  position: string;
  requestId: string;
  /** When it was admitted. */
  at: string;
  operation: string;
  principal: string;
  executionServer: string;
  epoch: number;
  applicationVersion: string;
  /** The HTTP status of its reply. */
  status: number | null;
  /** When its input and reply were erased. It then has no status. */
  erasedAt?: string;
  /** The first objects that it wrote, without index objects, and how many there are. */
  objects: string[];
  objectCount: number;
}

export interface FoundChanges {
  /** Oldest first. */
  changes: ChangeSummary[];
  /** Where the search continues; null at its end. It may be set although nothing was found yet. */
  next: string | null;
  /** The retention horizon; null if history is complete. */
  droppedBefore: string | null;
}

export interface ChangeDetail extends Omit<ChangeSummary, "objects">, ReplayChanges {
  /** JSON text without secrets. Null for Redoubt's own operations, and if it was erased. */
  input: string | null;
}

export interface PastObject {
  object: string;
  at: string;
  /** 0 if it had never been written. */
  number: number;
  exists: boolean;
  schemaVersion: number;
  /** JSON text. */
  text: string;
  maskedFields: string[];
  /** When the value was erased. The text is then `null`. */
  erasedAt?: string;
}

export interface CheckedChange extends ChangeSummary {
  check: string;
  /** It may quote values, so it is null for roles that may not see them. */
  detail: string | null;
}

export interface CheckSummary {
  id: string;
  state: "running" | "finished" | "failed" | "cancelled";
  version: { hash: string; version: number };
  since: string | null;
  /** The retention horizon, if the check began there. */
  droppedBefore: string | null;
  startedBy: string;
  startedAt: string;
  durationMs: number;
  /** From 0 to 1. */
  progress: number;
  /** `unjudged`: the test could not decide. `repaired`: it fails, but a repair has removed it. */
  counts: { checked: number; passed: number; failed: number; unjudged: number; repaired: number };
  /** Why it did not finish. */
  problem: string | null;
}

export interface CheckReport extends CheckSummary {
  /** Oldest first, and cut to the requested limit. */
  failed: CheckedChange[];
  unjudged: CheckedChange[];
}

export interface CheckOverview {
  /** Newest first. */
  checks: CheckSummary[];
  /** The current version, if its acceptance tests differ from its predecessor's and have not checked the history. */
  offer: { hash: string; version: number } | null;
}

export interface FeedChange {
  /** Resumes after this change. */
  cursor: string;
  at: string;
  requestId: string;
  operation: string;
  /** `value` is null if the object was deleted. */
  writes: { type: string; key: string; version: number; schemaVersion: number; value: unknown }[];
}

export interface FeedPage {
  changes: FeedChange[];
  cursor: string;
  /** Nothing newer was verified when the page was read. */
  isAtEnd: boolean;
}
