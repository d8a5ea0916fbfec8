/**
 * Every error a client can see, as problem documents (RFC 9457) with a stable `type`. A 403 never names a rule, a
 * signature or a check: that would teach an attacker.
 */
import type { CancellationCause, Conflict, RequestId } from "@redoubt/shared";
import type { FieldProblem, RespondEffect } from "./types.ts";

const PROBLEMS = {
  "malformed-request": { status: 400, title: "The request is malformed" },
  unauthenticated: { status: 401, title: "Authentication is required" },
  forbidden: { status: 403, title: "This client may not call this operation" },
  rejected: { status: 403, title: "The request was rejected" },
  paused: { status: 403, title: "This operation is paused for this caller" },
  "unknown-operation": { status: 404, title: "Unknown operation" },
  "not-found": { status: 404, title: "Path not found" },
  "method-not-allowed": { status: 405, title: "Method not allowed" },
  "unknown-request": { status: 404, title: "Unknown request" },
  cancelled: { status: 409, title: "An administrator cancelled the request" },
  duplicate: { status: 409, title: "The request would store a duplicate" },
  invariant: { status: 409, title: "The request would violate an invariant" },
  "key-expired": { status: 410, title: "The idempotency key has expired" },
  "too-large": { status: 413, title: "The request is too large" },
  "unsupported-media-type": { status: 415, title: "The body must be JSON" },
  "key-reused": { status: 422, title: "The idempotency key was already used for a different request" },
  "limit-exceeded": { status: 422, title: "The request exceeds a limit of the service" },
  "quota-used-up": { status: 429, title: "The request quota is used up" },
  "too-many-requests": { status: 429, title: "Too many requests from this client are pending" },
  "rate-limited": { status: 429, title: "Too many attempts" },
  "application-fault": { status: 500, title: "The application failed on this request" },
  "unreadable-reply": { status: 500, title: "The application's reply cannot be decoded" },
  "too-many-attempts": { status: 500, title: "The request could not be completed" },
  "not-ready": { status: 503, title: "The cluster is not ready" },
  "below-quorum": { status: 503, title: "Quorum is unavailable" },
  overloaded: { status: 503, title: "The service is overloaded" },
  withheld: { status: 503, title: "The request was not executed" },
  "outcome-unknown": { status: 504, title: "The outcome is not known yet" },
} as const;

export type ProblemName = keyof typeof PROBLEMS;

export interface ProblemOptions {
  /** Sentence for the client. */
  readonly detail?: string;
  readonly errors?: readonly FieldProblem[];
  readonly requestId?: RequestId;
  readonly retryAfterSeconds?: number;
  /** When the caller's sanction ends, ISO 8601. */
  readonly until?: string;
  /** The request that caused the sanction. */
  readonly reference?: RequestId;
  readonly conflict?: Conflict;
}

export const PROBLEM_TYPE_BASE = "https://redoubt.dev/problems/";

/** Status, headers and body of a problem. */
export function problemResponse(
  name: ProblemName,
  options: ProblemOptions = {},
): Pick<RespondEffect, "status" | "headers" | "bodyText"> {
  const { status, title } = PROBLEMS[name];
  const { detail, errors, requestId, retryAfterSeconds, until, reference, conflict } = options;
  const body = {
    type: PROBLEM_TYPE_BASE + name,
    title,
    status,
    ...(detail === undefined ? {} : { detail }),
    ...(errors === undefined || errors.length === 0 ? {} : { errors }),
    ...(requestId === undefined ? {} : { requestId }),
    ...(until === undefined ? {} : { until }),
    ...(reference === undefined ? {} : { reference }),
    ...(conflict && { constraint: conflict.name, constraintKind: conflict.kind, objectType: conflict.objectType }),
  };
  return {
    status,
    headers: {
      "content-type": "application/problem+json",
      ...(requestId === undefined ? {} : { "redoubt-request-id": requestId }),
      ...(reference === undefined ? {} : { "redoubt-reference": reference }),
      ...(retryAfterSeconds === undefined ? {} : { "retry-after": String(retryAfterSeconds) }),
      ...(name === "unauthenticated" ? { "www-authenticate": "Bearer" } : {}),
    },
    bodyText: JSON.stringify(body),
  };
}

/** Neither status is one that clients retry with the same key, because the response is final. */
export function cancellationResponse(
  cause: CancellationCause,
  requestId: RequestId,
): Pick<RespondEffect, "status" | "headers" | "bodyText"> {
  const final = "Nothing was changed, and this Idempotency-Key cannot be used again.";
  if (cause === "request-cancelled") return problemResponse("cancelled", { requestId, detail: final });
  const detail = `Too many attempts were interrupted. ${final} Send it later with a new key, or in smaller parts.`;
  return problemResponse("too-many-attempts", { requestId, detail });
}

/** `/amount: expected integer, got text; /to: expected present`. */
export const describeProblems = (problems: readonly FieldProblem[]): string =>
  problems
    .slice(0, 8)
    .map(({ field, expected, got }) => `${field || "(body)"}: expected ${expected}${got ? `, got ${got}` : ""}`)
    .join("; ");

/** For operators. A path ends at its first masked field, because the keys of a record are data, and no value is quoted. */
export const describeMasked = (problems: readonly FieldProblem[], masked?: ReadonlySet<string>): string =>
  describeProblems(
    problems.map((problem) => {
      const steps = problem.field.split("/");
      const at = steps.findIndex((step) => masked?.has(step));
      return at < 0 ? problem : { field: steps.slice(0, at + 1).join("/"), expected: problem.expected };
    }),
  );

/** A refusal at admission. `counted` is its name in traffic counters and L1. */
export interface Refusal extends Omit<ProblemOptions, "requestId"> {
  readonly problem: ProblemName;
  readonly counted: string;
  readonly clientId?: string;
  /** What L1 records instead of `detail`. The client does not get it. */
  readonly logged?: string;
}

const ERASED = "The request was carried out. Its reply has been erased since, and it is not executed again.";

export const expiredResponse = (requestId: RequestId, isErased: boolean): ReturnType<typeof problemResponse> =>
  problemResponse("key-expired", { requestId, ...(isErased && { detail: ERASED }) });
