/** Plain data about logs, hosts, signatures, incidents, clients, audit and drills. */
import type { FeedSeverity } from "@redoubt/shared";
import type { AuditOutcome } from "./actor.ts";

export type LogName = "L1" | "L2" | "L3";

export interface LogEntry {
  number: number;
  requestId: string | null;
  operation: string | null;
  client: string | null;
  host: string;
  at: string;
  outcome: string;
  replyStatus: number | null;
}

export interface LogPage {
  log: LogName;
  total: number;
  entries: LogEntry[];
}

export interface BlockedHost {
  host: string;
  client: string | null;
  since: string;
  until: string | null;
  requestId: string | null;
  reason: string;
}

/** Somebody who is, or could be, kept out: a client, wherever it calls from, or an address, whoever calls from it. */
export interface SenderName {
  kind: "client" | "address";
  name: string;
}

/** One name that is kept out. Lifting it lifts exactly this name, whatever it was blocked for. */
export interface Block extends SenderName {
  since: string;
  /** Null: until somebody lifts it. */
  until: string | null;
  /** Each reason for which it stands, newest first. */
  causes: { requestId: string | null; reason: string; at: string; until: string | null }[];
  /** It is on the allow list, which wins: it is let in all the same. */
  isAllowed: boolean;
}

/** An entry of the allow list. */
export interface AllowedSender extends SenderName {
  reason: string;
  by: string;
  since: string;
  until: string | null;
}

export interface Blocks {
  asOf: string;
  blocks: Block[];
  allowed: AllowedSender[];
}

/** What an order lifted, and what stays blocked for the same requests. */
export interface Unblocked {
  confirmedBy: string[];
  lifted: SenderName[];
  stays: SenderName[];
}

export interface Signature {
  signatureId: string;
  operation: string;
  summary: string;
  requestId: string;
  mode: "off" | "shadow" | "enforce";
  hits: number;
  learnedAt: string;
}

export interface Incident {
  incidentId: string;
  title: string;
  subject: string;
  severity: FeedSeverity;
  openedAt: string;
  closedAt: string | null;
  timeline: { at: string; text: string }[];
}

/** What people are told of as one incident: everything that belongs together, its causes in order. */
export interface IncidentGroup {
  incidentId: string;
  /** What happened to whom. */
  title: string;
  /** What the system did about it. */
  did: string;
  /** What is asked of people; null: nothing. */
  asks: string | null;
  severity: FeedSeverity;
  /** Servers, nodes, clients and operations. The first is one whose alerts are not silenced, if there is any. */
  subjects: string[];
  /** Null unless every finding of it is silenced. */
  silencedUntil: string | null;
  /** Page of the console where it is seen and decided. */
  path: string;
  openedAt: string;
  closedAt: string | null;
  /** How it ended. */
  end: string | null;
  causes: { number: number; at: string; text: string }[];
  /** Causes beyond those that were kept. */
  moreCauses: number;
  acknowledgedBy: string | null;
  acknowledgedAt: string | null;
}

export interface ClientAccount {
  client: string;
  roles: string[];
  createdAt: string;
  createdBy: string;
  lastSeenAt: string | null;
  revokedAt: string | null;
  /** After a rotation: until when the previous key is still accepted. */
  previousKeyUntil: string | null;
  blocked: boolean;
}

export interface AuditEntry {
  number: number;
  at: string;
  actor: string;
  role: string;
  via: "console" | "local" | "token";
  /** `<subject>.<verb>`, the name of the procedure. */
  action: string;
  subject: string;
  reason: string | null;
  detail: string;
  previousHash: string;
  hash: string;
  /** What was asked for, in one line: "Replicas 3 → 5". */
  summary: string;
  /** Unknown: still in progress, never confirmed, or recorded by an older version. */
  outcome: AuditOutcome;
  /** Why it was refused or failed. */
  error: string | null;
}

export interface AuditPage {
  asOf: string;
  /** How many match. */
  total: number;
  entries: AuditEntry[];
}

/** Which entries are meant; all of them without any of these. */
export interface AuditFilter {
  /** Somewhere in who, what, on what, why or the detail. */
  text?: string | undefined;
  actor?: string | undefined;
  /** Of a subject (`quarantine`), or one alone (`quarantine.release`). */
  action?: string | undefined;
  outcome?: AuditOutcome | undefined;
  from?: string | undefined;
  to?: string | undefined;
}

export interface AuditExport {
  entries: number;
  /** False when older ones match as well. */
  isWhole: boolean;
  text: string;
}

/** Where the log ended at a moment, signed by the manager. */
export interface SignedAuditHead {
  cluster: string;
  entry: number;
  hash: string;
  at: string;
  signature: string;
}

export interface AuditVerification {
  at: string;
  intact: boolean;
  entries: number;
  /** First row that does not fit the chain; null when all do. */
  firstBadEntry: number | null;
  sentence: string;
}

/** The event by which something was found out. */
export interface DrillEvidence {
  /** Its number in the feed. */
  event: number;
  kind: string;
  server: string;
  cause: string;
  requestId: string | null;
  reporters: string[];
  changeDigests: string[];
  /** Where a share is measured: what was found of how much. */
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
  /** Asked by clients of the drill and by bystanders meanwhile. */
  requests: number;
  verdict: "detected" | "survived" | "failed" | "open";
}

export interface DrillRun {
  drillId: string;
  drill: string;
  state: "running" | "done" | "failed";
  startedAt: string;
  /** In the order in which they ended. */
  results: DrillResult[];
  error: string | null;
}

export interface ClusterSettings {
  profile: string;
  strictPaper: boolean;
  application: { name: string; version: string };
  clientUrl: string;
  drillsAllowed: boolean;
  /** What confines the application's code on each node. */
  sandbox: { node: string; means: string[]; sentence: string }[];
}
