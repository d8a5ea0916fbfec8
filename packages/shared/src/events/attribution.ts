/**
 * Fault attribution as the regulator reports it to the manager: who caused a failure, and the evidence. It holds only
 * digests and verdicts, never inputs or replies.
 */
import type { Digest, RequestId, ServerName } from "../ids.ts";

export const guiltyParties = [
  /** Malformed: it failed on enough distinct processes. */
  "request",
  "execution-server",
  "state-replica",
  "acceptance-test-server",
  /** The test routine itself crashes or appears faulty. Nobody is blamed. */
  "acceptance-test",
  /** Messages were late or lost, or the culprit cannot be identified. Nobody is blamed. */
  "network",
] as const;
export type GuiltyParty = (typeof guiltyParties)[number];

export interface AttributionVoice {
  readonly server: ServerName;
  /** Digest of the change, which covers every version's C1 (docs/internals/protocol.md §2), or of a shadow run's result. */
  readonly digest: Digest;
  /** pass, fail or unable; null when it did not test. */
  readonly verdict: string | null;
}

/** One attempt or shadow run. */
export interface AttributionRun {
  readonly kind: "attempt" | "shadow-run";
  readonly attempt: number;
  readonly server: ServerName;
  readonly incarnation: string;
  readonly epoch: number;
  /** Milliseconds since 1970. */
  readonly at: number;
  /** Time since its dispatch, on the regulator's monotonic clock. */
  readonly lastedMs: number;
  /** `inside`: it was running in a process that crashed, and may not be the cause. */
  readonly outcome: "failed" | "inside" | "passed" | "inconclusive";
  readonly check: string;
  readonly detail: string;
  readonly members: readonly AttributionVoice[];
  readonly acceptance: readonly AttributionVoice[];
  /** Changes shown to carry the server's valid signature. Two for one ticket prove equivocation. */
  readonly signed: readonly Digest[];
}

export interface AttributionEvidence {
  readonly runs: readonly AttributionRun[];
  /** Processes (`server incarnation`) at which it failed, and in which way. */
  readonly strikes: readonly { readonly process: string; readonly kind: string }[];
}

export interface Attribution {
  readonly guilty: GuiltyParty;
  /** The guilty processes; empty for a request or the network. */
  readonly servers: readonly { readonly server: ServerName; readonly incarnation: string }[];
  readonly requestId: RequestId;
  readonly check: string;
  readonly detail: string;
  readonly evidence: AttributionEvidence;
}
