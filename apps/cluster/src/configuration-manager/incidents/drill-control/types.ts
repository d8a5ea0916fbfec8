/** API types for drills. */

/** The event that shows the detection. */
export interface DrillEvidence {
  /** Its number in the feed. */
  event: number;
  kind: string;
  server: string;
  cause: string;
  requestId: string | null;
  reporters: string[];
  changeDigests: string[];
  /** For drills that measure a rate: how many were detected out of how many. */
  measured?: string | undefined;
  /** Replies that leaked a secret in an undetected round. They do not count as `wrongReplyReleased`. */
  leakedReplies?: number | undefined;
}

export interface DrillResult {
  drill: string;
  title: string;
  detected: boolean;
  by: string | null;
  evidence: DrillEvidence | null;
  detectedInMs: number | null;
  containedInMs: number | null;
  wrongReplyReleased: number;
  bystandersHarmed: number;
  /** Requests sent by the drill's clients and by background clients. */
  requests: number;
  verdict: "detected" | "leaked" | "survived" | "failed" | "open";
  /** Why the drill failed; absent unless it did. */
  reason?: string | undefined;
  /** Drills B1 to B7: the lying server was replaced, and the designed fault tolerance restored. */
  replacement?: { server: string; rebuilt: boolean; restoredInMs: number } | undefined;
}

export interface DrillRun {
  drillId: string;
  drill: string;
  state: "running" | "done" | "failed";
  startedAt: string;
  /** In order of completion. */
  results: DrillResult[];
  error: string | null;
}
