/**
 * Finds out what a reproduced failure depends on (docs/security/sanctions.md). This file is the reasoning alone: it yields the dry
 * runs that it needs, all as the failing caller at the failing request's time, and gets their outcomes.
 *
 *   an ordinary input on the same objects passes ──▶ the input
 *   it fails, and one on other objects passes ─────▶ the objects that only the failing request reads
 *   both fail ─────────────────────────────────────▶ the operation
 *
 * A compromised server can make any run pass or fail, and stored data can change meanwhile. So the input is the cause only
 * if, on the same versions, the ordinary input passes on two processes and the request's own fails on two.
 */
import type { Diagnosis, DryRunOutcome, FailureCause, VersionReference } from "@redoubt/shared";
import type { OrdinaryInputs } from "../../types.ts";

/** Objects that an incident names. */
const OBJECTS_MAX = 8;

export interface Trial {
  readonly inputText: string;
  /** Versions to read instead of the newest. */
  readonly reads: readonly VersionReference[];
  /** Which of two different execution servers runs it. */
  readonly server: 0 | 1;
  readonly isReadsOnly?: true;
}

export interface Failure {
  readonly inputText: string;
  readonly check: string;
  /** The versions on which it was reproduced, if they are known. */
  readonly reads: readonly VersionReference[];
  readonly ordinary: OrdinaryInputs;
  /** False if trusted code alone produced the result that failed. */
  readonly hasHandler: boolean;
  /** The operation has served requests, so a failure of ordinary inputs is news. */
  readonly hasWorked: boolean;
}

/** An outcome is undefined if there is no such server. */
export type Procedure<Result = Diagnosis> = Generator<readonly Trial[], Result, readonly (DryRunOutcome | undefined)[]>;

type Versions = readonly VersionReference[];

interface Comparison {
  readonly passed?: { readonly inputText: string; readonly outcome: DryRunOutcome };
  readonly hasFailedAlike: boolean;
  readonly isInconclusive: boolean;
}

export function* diagnose(failure: Failure): Procedure {
  const { inputText, ordinary, hasHandler } = failure;
  const [scope] = yield [{ inputText, reads: failure.reads, server: 0, isReadsOnly: true }];
  const state = readsOf(scope);
  // A limit, or a template that throws, is met before the handler.
  if (!scope || !state) return found(scope && isFailure(scope) ? "operation" : "inconclusive");
  const same = yield* compare(failure, ordinary.onSameObjects, state);
  if (same.passed) return hasHandler ? yield* prove(failure, same.passed, scope) : found("operation", state);
  if (same.isInconclusive) return found("inconclusive");
  // A refusal ends the request early, so it shows neither that the objects are sound nor that they are not.
  if (hasHandler && ordinary.onSameObjects.length > 0 && !same.hasFailedAlike) return found("untested");
  const other = yield* compare(failure, ordinary.onOtherObjects, state);
  if (other.passed) {
    const own = missingFrom(other.passed.outcome, state);
    if (own.length > 0) return found("data", own);
    return hasHandler ? yield* prove(failure, other.passed, scope) : found("operation", state);
  }
  const failsAlike = inputText === "{}" || same.hasFailedAlike || other.hasFailedAlike;
  const isProved = !hasHandler || inputText === "{}" || (failure.hasWorked && failsAlike);
  if (isProved) return { ...found("operation", state), ...(failsAlike && { failsAlike }) };
  return found(other.isInconclusive ? "inconclusive" : "untested");
}

/** Tries the inputs until one passes. */
function* compare({ check }: Failure, inputs: readonly string[], reads: Versions): Procedure<Comparison> {
  let hasFailedAlike = false;
  for (const inputText of inputs) {
    const [outcome] = yield [{ inputText, reads, server: 0 }];
    if (!outcome || outcome.kind === "inconclusive") return { hasFailedAlike, isInconclusive: true };
    if (isSuccess(outcome)) return { passed: { inputText, outcome }, hasFailedAlike, isInconclusive: false };
    hasFailedAlike ||= "check" in outcome && kindOf(outcome.check) === kindOf(check);
  }
  return { hasFailedAlike, isInconclusive: false };
}

/** An ordinary input has passed on one process. */
function* prove({ inputText }: Failure, first: NonNullable<Comparison["passed"]>, scope: DryRunOutcome): Procedure {
  const reads = readsOf(scope) ?? [];
  const [secondScope] = yield [{ inputText, reads, server: 1, isReadsOnly: true }];
  if (!secondScope) return found("untested");
  const state = readsOf(secondScope);
  if (!state || !areOnTwoProcesses(scope, secondScope) || !isWithin(state, reads)) return found("inconclusive");
  const [second, own] = yield [
    { inputText: first.inputText, reads, server: 1 },
    { inputText, reads, server: 0 },
  ];
  if (!second || !isSuccess(second) || !areOnTwoProcesses(first.outcome, second)) return found("inconclusive");
  if (own?.kind === "passed") return found("data", reads);
  const [ownAgain] = yield [{ inputText, reads, server: 1 }];
  const hasFailedTwice = own && ownAgain && isFailure(own) && isFailure(ownAgain) && areOnTwoProcesses(own, ownAgain);
  return found(hasFailedTwice ? "input" : "inconclusive");
}

const readsOf = (outcome: DryRunOutcome | undefined): Versions | undefined =>
  outcome && "result" in outcome ? outcome.result?.reads : undefined;

const isSuccess = (outcome: DryRunOutcome): boolean =>
  outcome.kind === "passed" && outcome.result?.reply.endsWith('"status":200}') === true;

const isFailure = (outcome: DryRunOutcome): boolean => "check" in outcome;

/** Either the timeout or the CPU limit may be hit first. */
const kindOf = (check: string): string => (check === "cpu" ? "timeout" : check);

const areOnTwoProcesses = (one: DryRunOutcome, other: DryRunOutcome): boolean =>
  one.server !== other.server || one.incarnation !== other.incarnation;

function isWithin(some: Versions, all: Versions): boolean {
  const digests = new Map(all.map(({ object, c1 }) => [object, c1]));
  return some.every(({ object, c1 }) => digests.get(object) === c1);
}

/** The existing objects of `state` that this run did not read. */
function missingFrom(outcome: DryRunOutcome, state: Versions): Versions {
  const read = new Set(readsOf(outcome)?.map(({ object }) => object));
  return state.filter(({ object, number }) => number > 0 && !read.has(object));
}

/** Redoubt's own objects, such as index pages, come last: they follow from the application's. */
function found(cause: FailureCause, versions: Versions = []): Diagnosis {
  const existing = versions.filter(({ number }) => number > 0).map(({ object, number }) => ({ object, number }));
  const own = existing.filter(({ object }) => !object.startsWith("$"));
  return { cause, objects: (own.length > 0 ? own : existing).slice(0, OBJECTS_MAX) };
}
