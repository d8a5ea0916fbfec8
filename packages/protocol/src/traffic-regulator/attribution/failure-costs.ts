/**
 * What each kind of failure costs: the reply, who is suspected, what it triggers, and who is told. The code that handles a
 * failure looks its decisions up here, and `npm run docs` prints the table (docs/internals/failure-costs.md).
 */
import { bugIn, isConflictReport } from "@redoubt/shared";
import type { BucketRules } from "../../token-bucket.ts";
import type { Blame } from "../logs/index.ts";
import type { ProblemName } from "../problems.ts";

export interface FailureCost {
  readonly what: string;
  /** Testers decide at once. Shadow runs need fresh workers on up to three servers. */
  readonly confirmedBy: "testers" | "shadow runs";
  /** A conflict gets `duplicate` or `invariant`, or the refusal to which its operation maps it. */
  readonly reply: ProblemName | "conflict";
  /** Its attempt is aborted, so its batch and the later ones run again in a new epoch. */
  readonly opensEpoch: boolean;
  readonly discardsServer: boolean;
  /** While it is attributed, its caller takes the suspect lane, and new end users wait or are sampled. */
  readonly suspectsCaller: boolean;
  /** Callers of its operation who are not established take the suspect lane. */
  readonly restrictsOperation: boolean;
  /** It counts towards the circuit breaker, and is withheld while the circuit is open or the version on trial. */
  readonly countsForBreaker: boolean;
  /** For a minute, its caller's calls of that operation start with a shadow run, which saves an epoch each. */
  readonly shadowsNextCalls: boolean;
  /** Dry runs look for its cause, which may lead to a sanction and a signature. */
  readonly findsCause: boolean;
  /** A rate is per operation. Failures that are cheap to cause must not push attacks out of L1. */
  readonly quarantines: "none" | "all" | BucketRules;
  readonly told: string;
}

const FREE = {
  confirmedBy: "testers",
  opensEpoch: false,
  discardsServer: false,
  suspectsCaller: false,
  restrictsOperation: false,
  countsForBreaker: false,
  shadowsNextCalls: false,
  findsCause: false,
  quarantines: "none",
} as const;

const BUG = {
  ...FREE,
  quarantines: { capacity: 256, refill: 1, periodMs: 10_000 },
  told: "One incident per operation",
} as const;

const OF_READ = {
  ...BUG,
  reply: "application-fault",
  quarantines: { capacity: 1, refill: 1, periodMs: 10_000 },
} as const;

const REPORTED = {
  ...FREE,
  confirmedBy: "shadow runs",
  opensEpoch: true,
  shadowsNextCalls: true,
  quarantines: "all",
  told: "Listed in the quarantine",
} as const;

const SUSPICIOUS = {
  ...REPORTED,
  discardsServer: true,
  suspectsCaller: true,
  restrictsOperation: true,
  countsForBreaker: true,
  findsCause: true,
  told: "An attack, or one incident per operation",
} as const;

export const FAILURE_COSTS = {
  conflict: {
    ...FREE,
    what: "A duplicate, an existing key or a violated invariant",
    reply: "conflict",
    told: "Counted; one incident per predicate or immutable field",
  },
  limit: {
    ...FREE,
    what: "Trusted code finds that a limit is exceeded",
    reply: "limit-exceeded",
    told: "Counted; one incident per operation",
  },
  error: { ...BUG, what: "A `change`, guard, refusal, upgrade or reply throws", reply: "application-fault" },
  wrongResult: { ...BUG, what: "The result of a `change` fails its schema or its `accept`", reply: "rejected" },
  openBug: {
    ...BUG,
    what: "Either of these two, in a request that may have to run again",
    reply: "withheld",
    opensEpoch: true,
    countsForBreaker: true,
    shadowsNextCalls: true,
    quarantines: "all",
  },
  violation: { ...BUG, what: "A request violates a policy or an invariant across objects", reply: "rejected" },
  readError: { ...OF_READ, what: "A derived read throws or fails a check" },
  readHang: { ...OF_READ, what: "A derived read hangs", restrictsOperation: true, shadowsNextCalls: true },
  reportedConflict: { ...REPORTED, what: "A conflict that testers cannot verify", reply: "conflict" },
  reportedLimit: { ...REPORTED, what: "A handler exceeds a limit", reply: "limit-exceeded" },
  handlerError: { ...SUSPICIOUS, what: "A handler throws", reply: "application-fault" },
  failedRun: {
    ...SUSPICIOUS,
    what: "A result fails its test, or a worker crashes, hangs or breaks the protocol",
    reply: "rejected",
    shadowsNextCalls: false,
  },
  untestable: {
    ...REPORTED,
    what: "The acceptance test crashes or hangs",
    reply: "withheld",
    suspectsCaller: true,
    shadowsNextCalls: false,
  },
} as const satisfies Record<string, FailureCost>;

export type FailureKind = keyof typeof FAILURE_COSTS;

/** Separates the mark of a bug that testers have confirmed from its check. */
export function withBug({ detector, check }: Pick<Blame, "detector" | "check">): Pick<Blame, "check" | "isBug"> {
  const bug = detector === "acceptance-test" ? bugIn(check) : undefined;
  return bug === undefined ? { check } : { check: bug, isBug: true };
}

/** Of a failed attempt or shadow run. Only the text of a server's report tells a conflict from a limit. */
export function kindOf({
  detector,
  check,
  detail,
  isBug,
}: Pick<Blame, "detector" | "check" | "detail" | "isBug">): FailureKind {
  if (isBug) return "openBug";
  if (detector !== "crash") return "failedRun";
  if (check === "oversize") return isConflictReport(detail) ? "reportedConflict" : "reportedLimit";
  return check === "thrown" ? "handlerError" : "failedRun";
}

export const costOf = (finding: Parameters<typeof kindOf>[0]): FailureCost => FAILURE_COSTS[kindOf(finding)];
