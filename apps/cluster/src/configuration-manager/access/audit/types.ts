/** API types for the audit log. */
import { z } from "zod";
import type { AuditOutcome } from "../../api/actor.ts";

export interface AuditEntry {
  number: number;
  at: string;
  actor: string;
  role: string;
  /** `link`: the unsubscribe link of a message, which needs no login. */
  via: "console" | "local" | "token" | "link";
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

export const signedHeadSchema = z.object({
  cluster: z.string().max(200),
  entry: z.int().min(0),
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  at: z.iso.datetime(),
  signature: z.string().regex(/^[0-9a-f]{128}$/),
});
