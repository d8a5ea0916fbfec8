/** API types for a request's trace: what the regulator, replicas, masters and manager each know about it. */
import type {
  AttributionEvidence,
  GuiltyParty,
  QuarantineReason,
  QuarantineState,
  RequestTraceSeen,
} from "@redoubt/shared";
import type { LaterRun, ReviewReturn } from "../../quarantine/review/types.ts";
import type { VersionSummary } from "../state-explorer/types.ts";

export type HopTone = "plain" | "good" | "warn" | "bad";

/** A readable description of one step of the request. */
export interface DescribedHop {
  /** ISO 8601 UTC, by the reporting server's clock. */
  at: string;
  /** Milliseconds since admission, by the regulator's clock; null if another server reported the hop. */
  ms: number | null;
  /** Who did it, or where it happened. */
  server: string;
  event: string;
  detail: string;
  /** The attempt it belongs to, if any. */
  attempt: number | null;
  tone: HopTone;
}

export interface RequestAttempt {
  number: number;
  /** Shadow runs serve fault attribution, and their results are discarded. */
  kind: "attempt" | "shadow run";
  executionServer: string;
  at: string;
  /** Since admission; null when the regulator no longer knows. */
  ms: number | null;
  epoch: number | null;
  testers: string[];
  members: string[];
  /** Whether it ran in a dedicated worker process. */
  alone: boolean;
  outcome: string;
  tone: HopTone;
  /** Null if it did not fail or the failure is unknown. */
  failure: { detector: string; check: string; detail: string } | null;
}

/** One tester's verdict on one attempt. */
export interface RequestTest {
  attempt: number;
  kind: RequestAttempt["kind"];
  server: string;
  verdict: "passed" | "failed" | "could not run";
  check: string | null;
  detail: string | null;
  /** Null if the regulator no longer has the trace. */
  ms: number | null;
}

export interface RequestVersion extends VersionSummary {
  object: string;
  attempt: number | null;
  /** Slot of the decision; null while there is none. */
  slot: number | null;
  testers: string[];
  /** The replicas that currently report storing it, with C1 recomputed; null if they were not queried. */
  replicas: { server: string; c1: string }[] | null;
}

/** The result of a fault attribution and its evidence, as the regulator reported them. */
export interface RequestAttribution {
  at: string;
  guilty: GuiltyParty;
  servers: { server: string; incarnation: string }[];
  check: string;
  detail: string;
  evidence: AttributionEvidence;
}

/** A readable summary of the attribution, with related incidents. */
export interface RequestFault {
  /** The party at fault; `undecided` while attribution is in progress. */
  guilty: GuiltyParty | "nobody" | "undecided";
  sentence: string;
  /** The supporting evidence, one line each. */
  evidence: { server: string; text: string; tone: HopTone }[];
  incidents: { incidentId: string; title: string; subject: string; openedAt: string; closedAt: string | null }[];
}

/** A response sent to the client. */
export interface RequestAnswer {
  at: string;
  ms: number | null;
  status: number;
  /** How many waiting exchanges received it; 0 if none was still waiting. */
  exchanges: number;
  /** How many of those were retries, which get the `Idempotent-Replayed` header. */
  repeated: number;
  why: string;
}

/** Exactly what `redoubt request show --json` prints. */
export interface RequestHistory {
  asOf: string;
  requestId: string;
  operation: string;
  client: string;
  host: string;
  receivedAt: string;
  log: "L1" | "L2" | "L3";
  /** State of its attempt while it is in L3. */
  state: string | null;
  outcome: string;
  /** Its state in one line, in the same words as in the quarantine. */
  summary: string;
  replyStatus: number | null;
  attempts: RequestAttempt[];
  hops: DescribedHop[];
  tests: RequestTest[];
  versions: RequestVersion[];
  /** Null when nothing failed. */
  fault: RequestFault | null;
  /** Oldest first; empty if the request never failed. */
  attributions: RequestAttribution[];
  answers: RequestAnswer[];
  quarantine: {
    state: QuarantineState;
    stateTitle: string;
    returned: ReviewReturn | null;
    reason: QuarantineReason;
    check: string;
    decidedBy: string | null;
    decidedAt: string | null;
    decisionReason: string | null;
  } | null;
  /** A reviewer has run `requestId` as `runsAs`. This request is one of the two, or both if it was held. */
  runs: (LaterRun & { requestId: string })[];
  verdict: string | null;
  /** The regulator's record of the hops; null once it has been dropped. */
  trace: RequestTraceSeen | null;
  /** Sentences that explain what could not be determined. */
  unknown: string[];
}

export type LogName = "L1" | "L2" | "L3";

export interface LogEntry {
  number: number;
  requestId: string | null;
  operation: string | null;
  client: string | null;
  host: string;
  at: string;
  outcome: string;
  summary: string;
  replyStatus: number | null;
  /** From its admission to its outcome, or until now if it is pending; null if it was not admitted. */
  durationMs: number | null;
}

export interface LogPage {
  log: LogName | "all";
  total: number;
  entries: LogEntry[];
}
