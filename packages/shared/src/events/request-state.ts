/** What a quarantined request is, and the words for it. Pages, counts, alerts and commands all derive them here. */
import { POLICY_CHECK } from "../failures.ts";
import { isDrill } from "../identity/system-principals.ts";
import type { Diagnosis, Finding } from "./diagnosis.ts";
import type { QuarantineState } from "./feed.ts";

/** Recorded instead of a check if the masters had closed the request's ID and the regulator does not know why. */
export const CLOSED_BEFORE = "closed-before";

interface Stop {
  readonly reason: string;
  readonly check: string;
}

interface FindingEvidence {
  readonly reason: string;
  readonly check?: string | undefined;
  readonly blamed: boolean;
  readonly spared?: boolean | undefined;
  readonly failure?: string | undefined;
  readonly diagnosis?: Diagnosis | undefined;
  /** The learned signature in whose suspect lane it failed. */
  readonly lane?: string | undefined;
  /** It failed in a shadow run, or on several servers. */
  readonly isReproduced?: boolean;
}

export function findingOf(evidence: FindingEvidence): Finding {
  const { reason, blamed, spared, failure, diagnosis, lane, isReproduced } = evidence;
  if (reason === "rule") return "rule";
  if (diagnosis?.cause === "data") return "poisoned-data";
  if (diagnosis?.cause === "operation") return evidence.check === POLICY_CHECK ? "violation" : "bug";
  if (diagnosis?.cause === "input" || reason === "signature") return "attack";
  if (blamed && (!spared || lane !== undefined)) return "attack";
  if (failure === "thrown") return "bug";
  return blamed || isReproduced ? "unproved" : "blameless";
}

/** Dry runs show that an input causes a failure, but not why it was sent. So no title says "attack". */
export const findingTitles: Readonly<Record<Finding, string>> = {
  attack: "Unsafe input",
  bug: "Bug",
  "poisoned-data": "Poisoned data",
  rule: "Stopped by a rule",
  unproved: "Cause not proved",
  blameless: "Not completed",
  violation: "Violated a policy",
};

/** These are recorded like checks, but no acceptance test has them. */
const OTHER_STOPS: ReadonlyMap<string, string> = new Map([
  [CLOSED_BEFORE, "was closed without a result"],
  ["request-cancelled", "was cancelled by an administrator"],
  ["attempt-limit", "was interrupted too often"],
  ["thrown", "made its handler throw an error"],
  ["oversize", "exceeded a limit, or would have stored a duplicate or violated an invariant"],
  [POLICY_CHECK, "violated a policy"],
  ["crash", "crashed its worker"],
  ["process-gone", "crashed its server"],
  ["timeout", "timed out"],
  ["deadline", "missed its deadline"],
  ["cpu", "exceeded its CPU limit"],
  ["shadow-run", "failed once and could not be tested again"],
]);

/** Completes "The request …". It names a check instead of quoting what it demands, which would read as good news. */
export function stopText({ reason, check }: Stop): string {
  if (isDrill({ reason, check })) return "is a harmless drill";
  if (reason === "signature") return "matched the signature of an earlier request";
  if (reason === "rule") return `matched the rule "${check}"`;
  return OTHER_STOPS.get(check) ?? `failed the check "${check}"`;
}

export const undecidedStates = ["new", "claimed", "waiting-second"] as const satisfies readonly QuarantineState[];

export const isDecided = (state: string): boolean => !undecidedStates.some((each) => each === state);

export const reviewStateTitles: Readonly<Record<QuarantineState, string>> = {
  new: "New",
  claimed: "Claimed",
  "waiting-second": "Awaiting approval",
  released: "Released",
  rejected: "Rejected",
  confirmed: "Rejected and blocked",
  expired: "Expired",
};

/** A release runs its request, or only unblocks the sender. Events of earlier releases do not say which. */
export function reviewTitle(state: QuarantineState, runs: boolean | undefined): string {
  if (state !== "released" || runs === undefined) return reviewStateTitles[state];
  return runs ? "Released to run" : "Unblocked without a run";
}

/** The decisions of a review by their outcome, each with its form in the API. */
export const reviewChoices = {
  run: { title: "Run it", decision: "release", rerun: true },
  unblock: { title: "Unblock sender", decision: "release", rerun: false },
  reject: { title: "Reject", decision: "reject", rerun: false },
  block: { title: "Reject and block", decision: "confirm", rerun: false },
  reopen: { title: "Reopen", decision: "reopen", rerun: false },
} as const;
export type ReviewChoice = keyof typeof reviewChoices;

/** For example "Run 3 requests". */
export function choiceText(choice: ReviewChoice, count: number): string {
  const requests = count === 1 ? "1 request" : `${count} requests`;
  if (choice === "unblock") return `Unblock the ${count === 1 ? "sender" : "senders"} of ${requests}`;
  if (choice === "block") return `Reject ${requests} and block ${count === 1 ? "its sender" : "their senders"}`;
  return `${choice === "run" ? "Run" : reviewChoices[choice].title} ${requests}`;
}
