/** Plain data about logs, hosts, signatures, incidents, clients, audit and drills. */
import type { FeedSeverity } from "@redoubt/shared";
import type { AuditOutcome } from "../api/actor.ts";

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

/** The target of a block: a client at any address, or an address for any client. */
export interface SenderName {
  kind: "client" | "address";
  name: string;
}

/** One blocked name. Unblocking affects only this name, and clears all of its causes. */
export interface Block extends SenderName {
  since: string;
  /** Null: until it is unblocked. */
  until: string | null;
  /** The causes of the block, newest first. */
  causes: { requestId: string | null; reason: string; at: string; until: string | null }[];
  /** It is on the allow list, which overrides the block. */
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

/** What a command unblocked, and what stays blocked for the same requests. */
export interface Unblocked {
  confirmedBy: string[];
  lifted: SenderName[];
  stays: SenderName[];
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

/** Related findings that are alerted as one incident, with its causes in order. */
export interface IncidentGroup {
  incidentId: string;
  /** What happened to whom. */
  title: string;
  /** What the system did about it. */
  did: string;
  /** The action required of operators, if any. */
  asks: string | null;
  severity: FeedSeverity;
  /** Servers, nodes, clients and operations. The first is one whose alerts are not silenced, if there is any. */
  subjects: string[];
  /** Null unless every finding of it is silenced. */
  silencedUntil: string | null;
  /** The console page where it is handled. */
  path: string;
  openedAt: string;
  closedAt: string | null;
  /** How it was resolved. */
  end: string | null;
  causes: { number: number; at: string; text: string }[];
  /** The number of further causes that were not stored. */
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

/** Selects audit entries. An empty filter matches all. */
export interface AuditFilter {
  /** Searched for in the actor, action, subject, reason and detail. */
  text?: string | undefined;
  actor?: string | undefined;
  /** A group of actions (`quarantine`) or a single one (`quarantine.release`). */
  action?: string | undefined;
  outcome?: AuditOutcome | undefined;
  from?: string | undefined;
  to?: string | undefined;
}

export interface AuditExport {
  entries: number;
  /** False if the export is truncated: older entries also match. */
  isWhole: boolean;
  text: string;
}

/** The last entry of the log at a given time, signed by the manager. */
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
  /** The first entry that breaks the hash chain; null if none does. */
  firstBadEntry: number | null;
  sentence: string;
}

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
  verdict: "detected" | "survived" | "failed" | "open";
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

export interface ClusterSettings {
  profile: string;
  strictPaper: boolean;
  application: { name: string; version: string };
  clientUrl: string;
  drillsAllowed: boolean;
  /** What confines the application's code on each node. */
  sandbox: { node: string; means: string[]; sentence: string }[];
}
