/**
 * A dry run executes an input in a shadow run that belongs to no request, only to see what happens (docs/internals/protocol.md
 * §6). Its request ID has a fixed ending, so that every server recognises it from the ticket alone, also after a
 * failover. A client would need 2^120 attempts to get such an ID for a real request.
 */
import type { VersionReference } from "../change.ts";
import type { RequestId, ServerName } from "../ids.ts";

const MARK = "d1".repeat(15);
const MARK_AT = 32;
const WITH_RESULT = "01";
const READS_ONLY = "03";
const ON_GIVEN_STATE = "05";

/** `nonce`: at least 32 random hexadecimal digits. `withResult`: testers add a {@link DryRunResult} to their verdicts. */
export const dryRunId = (nonce: string, withResult: boolean): RequestId =>
  `${nonce.slice(0, MARK_AT)}${MARK}${withResult ? WITH_RESULT : "00"}` as RequestId;

/** A dry run that skips the handler. Its result lists the versions that the request may read, and its verdict means nothing. */
export const readsOnlyRunId = (nonce: string): RequestId =>
  `${nonce.slice(0, MARK_AT)}${MARK}${READS_ONLY}` as RequestId;

export const isReadsOnlyRun = (requestId: string): boolean => isDryRunId(requestId) && requestId.endsWith(READS_ONLY);

/** A dry run that reads a {@link GivenState} instead of stored versions. It has a result. */
export const givenStateRunId = (nonce: string): RequestId =>
  `${nonce.slice(0, MARK_AT)}${MARK}${ON_GIVEN_STATE}` as RequestId;

export const isGivenStateRun = (requestId: string): boolean =>
  isDryRunId(requestId) && requestId.endsWith(ON_GIVEN_STATE);

/** Every object that a dry run may read, with its stored bytes; null: it does not exist. */
export type GivenState = readonly { readonly object: string; readonly bytes: string | null }[];

/** Regulator → testers, ahead of the run. */
export type GivenStateMessage = {
  readonly kind: "givenState";
  readonly requestId: RequestId;
  readonly state: GivenState;
};

/** Also accepts the name of a shadow run, which begins with the ID. */
export const isDryRunId = (requestId: string): boolean => requestId.startsWith(MARK, MARK_AT);

export const wantsDryRunResult = (requestId: string): boolean =>
  isDryRunId(requestId) && [WITH_RESULT, READS_ONLY, ON_GIVEN_STATE].some((ending) => requestId.endsWith(ending));

/** Whether a failing verdict quotes the expected and the actual value. */
export const wantsMismatch = (requestId: string): boolean => isDryRunId(requestId) && requestId.endsWith(WITH_RESULT);

/** Characters of object values that a replay compares; further objects are only counted. @limit Quarantine */
export const DRY_RUN_VALUES_MAX = 600_000;

/** What a dry run would have replied and written. */
export interface DryRunResult {
  /** Canonical JSON text of {status, body}. */
  readonly reply: string;
  /** Stored bytes; `before` is null for a new object. */
  readonly writes: readonly { readonly object: string; readonly before: string | null; readonly after: string }[];
  /** Writes that are left out because of {@link DRY_RUN_VALUES_MAX}. */
  readonly omittedWrites: number;
  /** The versions that it has read. */
  readonly reads?: readonly VersionReference[];
}

export type DryRunVerdict =
  /** A weak quorum of testers agrees. A declared refusal passes too. */
  | { readonly kind: "passed"; readonly result?: DryRunResult }
  | { readonly kind: "failed"; readonly check: string; readonly detail: string; readonly result?: DryRunResult }
  /** Only the execution server claims this. `check` is the name that fault attribution uses. */
  | { readonly kind: "crashed" | "timedOut" | "threw" | "oversize"; readonly check: string; readonly detail: string }
  /** Admission would refuse it, so it was not run. */
  | { readonly kind: "invalid"; readonly why: "version" | "operation" | "input"; readonly detail: string }
  /** Says nothing about the input. */
  | {
      readonly kind: "inconclusive";
      readonly why: "busy" | "no-server" | "no-result" | "untestable" | "disagreement" | "not-primary";
      readonly detail: string;
    };

export type DryRunOutcome = DryRunVerdict & {
  /** The process that ran it last; empty if it never ran. */
  readonly server: ServerName;
  readonly incarnation: string;
  /** The testers that agreed on the verdict. */
  readonly testers: readonly ServerName[];
  /** Time from the order to the outcome. */
  readonly ms: number;
};
