/** API types for console users. */
import type { SingleSignOnSettings } from "@redoubt/shared";
import type { Role } from "../../api/actor.ts";

export interface PersonSession {
  sessionId: string;
  /** As seen by the console; null if unknown. */
  address: string | null;
  browser: string | null;
  since: string;
  until: string;
}

export interface Person {
  email: string;
  name: string;
  role: Role;
  /** `invited`: has not chosen a password yet. `revoked`: by a restore, until the user is enabled or gets a password link. */
  state: "invited" | "active" | "revoked" | "disabled";
  hasSecondFactor: boolean;
  since: string;
  /** When the link to set a password expires; null if there is none. */
  linkUntil: string | null;
  sessions: PersonSession[];
}

/** Anyone with the link can take over this account. It is returned only here. */
export interface PasswordLink {
  email: string;
  link: string;
  until: string;
  /** Who had issued the unused link for this user, which no longer works. */
  replacesLinkOf?: string;
}

/** An omitted `secret` keeps the stored one. */
export type NewSingleSignOn = Omit<SingleSignOnSettings, "secret"> & { readonly secret?: string | undefined };

export interface SingleSignOn {
  /** The redirect URI to register with the provider. */
  callback: string;
  /** Null if single sign-on is off. */
  provider: {
    issuer: string;
    clientId: string;
    claim: string | null;
    roles: Record<string, Role>;
    /** Requested besides the standard ones. */
    scopes?: string[];
    /** Treat an address as verified if the provider does not state whether it is. */
    trustsAddresses: boolean;
  } | null;
  /** Why the settings are invalid, for example after a manual edit. */
  problem: string | null;
}
