/** API types for console users. */
import type { SingleSignOnSettings } from "@redoubt/shared";
import type { Role } from "./actor.ts";

export interface PersonSession {
  sessionId: string;
  /** As the console saw it; null when nothing was said. */
  address: string | null;
  browser: string | null;
  since: string;
  until: string;
}

export interface Person {
  email: string;
  name: string;
  role: Role;
  /** `invited`: has not chosen a password yet. */
  state: "invited" | "active" | "disabled";
  hasSecondFactor: boolean;
  since: string;
  /** Until when a link to choose a password can be used; null: there is none. */
  linkUntil: string | null;
  sessions: PersonSession[];
}

/** Whoever has the link becomes this person; it is in this answer and nowhere else. */
export interface PasswordLink {
  email: string;
  link: string;
  until: string;
}

/** `secret` absent: the one before. */
export type NewSingleSignOn = Omit<SingleSignOnSettings, "secret"> & { readonly secret?: string | undefined };

export interface SingleSignOn {
  /** What the provider has to be told: where it may send people back to. */
  callback: string;
  /** Null: people log in here only. */
  provider: {
    issuer: string;
    clientId: string;
    claim: string | null;
    roles: Record<string, Role>;
    /** Addresses count as verified of which it does not say whether they are. */
    trustsAddresses: boolean;
  } | null;
  /** What is wrong with the settings, when somebody edited them by hand. */
  problem: string | null;
}
