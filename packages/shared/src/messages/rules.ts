/** Screening rules as the manager sends them to the regulator, and the regulator's answers about hits and logged inputs. */
import type { Digest, RequestId } from "../ids.ts";

/** Strongest first: if several rules match a request, the strongest decides. */
export const ruleActions = ["reject", "hold", "suspect", "count"] as const;
export type RuleAction = (typeof ruleActions)[number];

/** In `shadow` mode a rule only counts its hits, whatever its action. */
export const ruleModes = ["off", "shadow", "enforce"] as const;
export type RuleMode = (typeof ruleModes)[number];

/** Whose requests are counted together. `client` also tells end users apart. */
export const rateScopes = ["client", "address", "all"] as const;

/** The rule matches only the requests beyond `limit` in `seconds`, of those for which its expression is true. */
export interface RuleRate {
  readonly limit: number;
  readonly seconds: number;
  readonly per: (typeof rateScopes)[number];
}

/** A rule that is not off. */
export interface ActiveRule {
  readonly id: string;
  readonly name: string;
  readonly revision: number;
  readonly expression: string;
  readonly action: RuleAction;
  readonly rate?: RuleRate;
  /** How long the action `hold` waits for a review. */
  readonly holdMs: number;
  /** Milliseconds since 1970; absent: it never expires. */
  readonly until?: number;
}

export interface RuleHit {
  readonly requestId: RequestId;
  readonly operation: string;
  readonly clientId: string;
  readonly address: string;
  /** What happened to the request, which a stronger rule may have decided. */
  readonly outcome: RuleAction;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** What one regulator process has counted for a rule. */
export interface RuleCounts {
  readonly id: string;
  readonly revision: number;
  /** Changes whenever the counts start again from zero. */
  readonly counter: string;
  readonly hits: number;
  readonly errors: number;
  readonly lastError?: string;
  /** Why the regulator cannot compile the rule, which it then does not apply. */
  readonly problem?: string;
  /** Newest first. */
  readonly recent: readonly RuleHit[];
}

/** A completed request with its input. */
export interface LoggedInput {
  readonly requestId: RequestId;
  readonly clientId: string;
  readonly address: string;
  readonly operation: string;
  readonly inputText: string;
  readonly inputDigest: Digest;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** The roles are those that the client has now. */
export type BacktestedRequest = LoggedInput & { readonly roles: readonly string[] };

/** A page of quarantined (L1) or verified (L2) requests, oldest first. */
export interface InputPage {
  readonly requests: readonly BacktestedRequest[];
  /** Pass it as `after` to get the next page. It is valid only in this epoch. */
  readonly cursor: string;
  readonly epoch: number;
  readonly total: number;
}
