/** The caller's identity, what is audited about a call, and the errors that are shown to the caller. */

import { type Role, roles } from "@redoubt/shared";

export { type Role, roles };

/** Who asks: a person through the console (session token), the command line on this machine (administration token) or an API token. */
export interface Actor {
  name: string;
  role: Role;
  via: "console" | "local" | "token";
}

export type AdministrationErrorCode = "not-found" | "invalid" | "conflict" | "refused" | "unavailable";

/** A failure that the person who asked can understand and act on. */
export class AdministrationError extends Error {
  readonly code: AdministrationErrorCode;
  /** Name of the input field at fault, when one is. */
  readonly field: string | null;
  constructor(code: AdministrationErrorCode, message: string, field: string | null = null) {
    super(message);
    this.name = "AdministrationError";
    this.code = code;
    this.field = field;
  }
}

/** An order was sent and no confirmation came: nobody knows whether it took effect. */
export class UnconfirmedOrder extends AdministrationError {
  constructor() {
    super("unavailable", "The traffic regulator did not confirm in time; the command may still take effect.");
  }
}

export const auditOutcomes = ["succeeded", "refused", "failed", "unknown"] as const;
export type AuditOutcome = (typeof auditOutcomes)[number];

/** How an audited action ended. */
export interface AuditEnding {
  outcome: AuditOutcome;
  /** Replaces the summary that was recorded before the action. */
  summary?: string | undefined;
  /** Why it was refused or failed. */
  error?: string | undefined;
}

/** How an action ended that threw this. Only an {@link AdministrationError}'s text is meant for readers. */
export function endingOf(thrown: unknown): AuditEnding {
  if (!(thrown instanceof AdministrationError))
    return { outcome: "failed", error: "Internal error; see the manager's log." };
  // A web address may be a secret.
  const error = thrown.message.replace(/\bhttps?:\/\/\S+/gi, "•••");
  if (thrown instanceof UnconfirmedOrder) return { outcome: "unknown", error };
  return { outcome: thrown.code === "unavailable" ? "failed" : "refused", error };
}

/** What the router asks to be recorded before it lets a change take effect (I12). */
export interface AuditRecord {
  /** `role`: empty for whoever was not let in. */
  actor: Omit<Actor, "role"> & { role: Role | "" };
  action: string;
  subject: string;
  reason: string | null;
  /** Input of the procedure as canonical JSON, secrets left out, at most 4 KiB. */
  detail: string;
  /** One line for readers; made from action and subject when it is absent. */
  summary?: string | undefined;
  /** Where it is already known. Otherwise it is unknown until the entry is finished. */
  outcome?: AuditOutcome;
  /** When it happened, if that was before it could be recorded. */
  at?: Date;
}
