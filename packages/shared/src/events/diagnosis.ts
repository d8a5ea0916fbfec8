/** Why a reproduced failure happened, and what followed for its sender (docs/security/sanctions.md). */

export const failureCauses = [
  /** The same caller passes on the same versions with an ordinary input. */
  "input",
  /** It depends on stored objects that the request reads. */
  "data",
  /** Ordinary inputs fail too, or only trusted code took part. That code may fail for some inputs only. */
  "operation",
  /** No ordinary input could be compared with it. */
  "untested",
  /** The dry runs gave no result. */
  "inconclusive",
] as const;
export type FailureCause = (typeof failureCauses)[number];

export interface Diagnosis {
  readonly cause: FailureCause;
  /** With the cause `operation`: dry runs have shown that ordinary inputs fail in the same way. */
  readonly failsAlike?: true;
  /** The stored versions on which the failure may depend. Empty unless the cause is the data or the operation. */
  readonly objects: readonly { readonly object: string; readonly number: number }[];
}

/** The failure is the service's own, whoever sent the request. */
export const isServiceFault = (cause: FailureCause | undefined): cause is "data" | "operation" =>
  cause === "data" || cause === "operation";

export interface Sanction {
  /** `slowed` and `paused` concern only the operation that failed. */
  readonly step: "slowed" | "paused" | "blocked";
  /** Milliseconds since 1970; absent: until it is lifted. */
  readonly until?: number;
}

/** A pause is a block of this name, so it is listed and lifted like any other. */
export const pausedName = (principal: string, operation: string): string => `${principal}@${operation}`;

/** What a quarantined request turned out to be. */
export const findings = [
  /** Its input is the cause, or it repeats an input that was. */
  "attack",
  "bug",
  "poisoned-data",
  /** A screening rule held it before it ran. */
  "rule",
  /** It failed on several servers, and the cause is unknown. This includes what the circuit breaker withheld. */
  "unproved",
  /** It was cancelled or could not be tested. */
  "blameless",
  /** The operation's own code let in what a policy forbids. */
  "violation",
] as const;
export type Finding = (typeof findings)[number];
