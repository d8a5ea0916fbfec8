/** The caller's identity, what is audited about a call, and the errors that are shown to the caller. */

import { type Role, roles } from "@redoubt/shared";

export { type Role, roles };

/** The caller: a console user (session token), the CLI on this machine (administration token) or an API token. */
export interface Actor {
  name: string;
  role: Role;
  via: "console" | "local" | "token";
}

export type AdministrationErrorCode = "not-found" | "invalid" | "conflict" | "refused" | "unavailable";

/** An error that the caller can understand and act on. */
export class AdministrationError extends Error {
  readonly code: AdministrationErrorCode;
  /** The name of the invalid input field, if any. */
  readonly field: string | null;
  constructor(code: AdministrationErrorCode, message: string, field: string | null = null) {
    super(message);
    this.name = "AdministrationError";
    this.code = code;
    this.field = field;
  }
}

/** A command was sent but not confirmed, so its outcome is unknown. */
export class UnconfirmedOrder extends AdministrationError {
  constructor(message = "The traffic regulator did not confirm in time; the command may still take effect.") {
    super("unavailable", message);
  }
}

export const auditOutcomes = ["succeeded", "refused", "failed", "unknown"] as const;
export type AuditOutcome = (typeof auditOutcomes)[number];

/** The outcome of an audited action. */
export interface AuditCompletion {
  outcome: AuditOutcome;
  /** Replaces the summary that was recorded before the action. */
  summary?: string | undefined;
  /** Why it was refused or failed. */
  error?: string | undefined;
}

/** The outcome of an action that threw this. Only an {@link AdministrationError}'s message is shown to users. */
export function completionOf(thrown: unknown): AuditCompletion {
  if (!(thrown instanceof AdministrationError))
    return { outcome: "failed", error: "Internal error; see the manager's log." };
  // A URL may be a secret.
  const error = thrown.message.replace(/\bhttps?:\/\/\S+/gi, "•••");
  if (thrown instanceof UnconfirmedOrder) return { outcome: "unknown", error };
  return { outcome: thrown.code === "unavailable" ? "failed" : "refused", error };
}

/** What the router records before it lets a change take effect (I12). */
export interface AuditRecord {
  /** `role` is empty for a refused login, and for the holder of an unsubscribe link. */
  actor: { name: string; role: Role | ""; via: Actor["via"] | "link" };
  action: string;
  subject: string;
  reason: string | null;
  /** Input of the procedure as canonical JSON, secrets left out, at most 4 KiB. */
  detail: string;
  /** A one-line summary; defaults to one built from the action and subject. */
  summary?: string | undefined;
  /** Set if already known. Otherwise the outcome is unknown until the entry is finished. */
  outcome?: AuditOutcome;
  /** When it happened, if that was before it could be recorded. */
  at?: Date;
}

/** Distinguishes an API token from the other bearer tokens, and lets secret scanners find it. */
export const API_TOKEN_PREFIX = "rat_";

/** An entry whose action is under way. */
export interface OpenEntry {
  /** Never rejects: an outcome that cannot be written stays unknown, and the caller still gets the action's answer. */
  finish(completion: AuditCompletion): Promise<void>;
  /** Resolves when no failover of the database can undo the action. */
  confirm?(): Promise<void>;
}

export interface AuditTrail {
  append(record: AuditRecord): Promise<OpenEntry>;
}
