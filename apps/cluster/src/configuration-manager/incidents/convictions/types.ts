/** API types for replicas and acceptance test servers that were caught lying, and for their replacement. */
import type { ReplacementState } from "@redoubt/shared";

export interface Conviction {
  convictionId: string;
  server: string;
  component: "state-replica" | "acceptance-test-server";
  /** The kind of misbehaviour, as in the event `server.misbehaved`. */
  act: string;
  evidence: string;
  /** False: it was seen with several execution servers, but cannot be proved. Such a replica keeps its journal. */
  proved: boolean;
  convictedAt: string;
  state: ReplacementState;
  /** What is being done, why it has to wait, or how it ended. */
  detail: string;
  /** The forensic archive of its process, once that was ordered. */
  archiveId: string | null;
  endedAt: string | null;
}

export interface ConvictionList {
  /** Whether convicted servers are replaced without an administrator. */
  automatic: boolean;
  /** Newest first. */
  convictions: Conviction[];
}
