/** Who asks, what is recorded of it, and the failures that whoever asked can understand. */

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

/** What the router asks to be recorded before it lets a change take effect (I12). */
export interface AuditRecord {
  /** `role`: empty for whoever was not let in. */
  actor: Omit<Actor, "role"> & { role: Role | "" };
  action: string;
  subject: string;
  reason: string | null;
  /** Input of the procedure as canonical JSON, secrets left out, at most 4 KiB. */
  detail: string;
  /** When it happened, if that was before it could be recorded. */
  at?: Date;
}
