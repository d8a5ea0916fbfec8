/**
 * The mutable state of one request in L3 and of its current attempt. `lifecycle/transitions.ts` defines the state
 * machine, and `lifecycle/advance.ts` the entry actions.
 */
import type {
  AttributionRun,
  ChangeName,
  Digest,
  DispatchMessage,
  Epoch,
  ObjectClusterNumber,
  RequestId,
  ServerName,
  Verdict,
  VersionReference,
} from "@redoubt/shared";
import type { AdmittedRecord, Hold, QuarantineReason } from "../types.ts";
import type { RequestTrace } from "./traces.ts";

/** Where a request stands; which state may follow which is in attempts.ts of the way. */
export const REQUEST_STATES = [
  /** Masters are asked whether the id has an outcome that this regulator does not remember. */
  "checking",
  /** Ready to be dispatched; waits for a settled domain, a live holder or room at it. */
  "waiting",
  /** An attempt is out; answers are collected. */
  "running",
  /** The attempt failed or lost its epoch; a new epoch's settlement says what became of its change. */
  "doomed",
  /** The settlement kept the change: it waits for verdicts and the masters' decision. */
  "surviving",
  /** The attempt is dead; a shadow run decides who was at fault. */
  "shadowing",
  /** The request is condemned; the masters are asked to close its id. */
  "closing",
  /** Verified; the text of its reply is fetched from the members. */
  "fetching",
  "ended",
] as const;

export type RequestState = (typeof REQUEST_STATES)[number];

export const REQUEST_EVENTS = [
  "unknown",
  "dispatched",
  "released",
  "failed",
  "lost",
  /** A read-only attempt that cannot be confirmed any more, or whose reply nobody has: it has no effects to wait for. */
  "superseded",
  "deadInnocent",
  "deadBlamed",
  "deadCondemned",
  "survived",
  "innocent",
  "malformed",
  /** The acceptance test is the suspect: it is tried in a shadow run before its attempt. */
  "suspended",
  "verified",
  "closed",
  /** Condemned, and held for a person instead of closed. */
  "held",
  "replied",
] as const;

export type RequestEvent = (typeof REQUEST_EVENTS)[number];

/** What one member answered about one attempt. */
export interface Vote {
  readonly changeDigest: Digest;
  readonly replyDigest: Digest;
  readonly follows: readonly Digest[];
  readonly durable: boolean;
  readonly verdict?: Verdict;
  readonly reads?: readonly VersionReference[];
  /** The change was made when the request was admitted before. */
  readonly isEarlier?: boolean;
}

/** What one designated acceptance test server found (basic profile). */
export interface AcceptanceVote {
  readonly changeDigest: Digest;
  readonly replyDigest: Digest;
  readonly verdict: Verdict;
  readonly reads?: readonly VersionReference[];
}

export type Detector = "acceptance-test" | "checksum-vote" | "deadline" | "crash" | "refusal" | "reply-audit";

/** Process (`server incarnation`) → the way in which the request failed there. */
export type Strikes = Map<string, string>;

/** What failed, in words for the author of the application. */
export interface ApplicationFault {
  readonly operation: string;
  readonly check: string;
  readonly detail: string;
}

export interface Assignment {
  readonly server: ServerName;
  readonly incarnation: string;
  readonly publicKey: string;
  readonly attempt: number;
  readonly epoch: Epoch;
}

/** Members named different changes for one ticket. */
export interface Divergence {
  readonly since: number;
  judged: boolean;
  /** Changes for which a right signature of the execution server was shown. */
  readonly signed: Set<Digest>;
}

/** One dispatch of the request to one execution server process. */
export interface Attempt {
  readonly number: number;
  readonly epoch: Epoch;
  readonly testers: readonly ServerName[];
  /** Empty for an attempt that a settlement kept, when this regulator cannot tell who made it. */
  readonly server: ServerName;
  readonly incarnation: string;
  readonly publicKey: string;
  /** Members of all clusters of the ticket. */
  readonly members: readonly ServerName[];
  readonly homeMembers: readonly ServerName[];
  readonly disposable: boolean;
  /** As it was sent, to be sent again; undefined for an attempt that a settlement kept. */
  readonly dispatch: DispatchMessage | undefined;
  readonly votes: Map<ServerName, Vote>;
  /** Made when the first one comes (basic profile). */
  acceptance: Map<ServerName, AcceptanceVote> | undefined;
  /** Acceptance test servers designated so far (basic profile). */
  readonly designated: ServerName[];
  readonly startedAt: number;
  /** What it may take; longer than the operation's own deadline where requests have lately needed it. */
  readonly limitMs: number;
  /** When its server has served so many requests, those that came later have overtaken this one. */
  readonly overtakenAt: number;
  deadlineAt: number;
  divergence: Divergence | undefined;
  /** Asked for at once, not only by the retry timer; never twice, or each answer would cause the next question. */
  escalated: boolean;
  replyAsked: boolean;
  /** Too few replicas, or no masters, were reachable while it was overdue. */
  sawOutage: boolean;
}

/** What failed, until attribution says who was at fault. */
export interface Blame {
  readonly detector: Detector;
  readonly check: string;
  readonly detail: string;
  readonly reason: QuarantineReason;
  readonly server: ServerName;
  readonly incarnation: string;
  readonly attempt: number;
  readonly reads: readonly VersionReference[];
  /** What it read cannot be read any more: a run that passes on newer versions does not say who was at fault. */
  readonly areReadsVoid?: true;
  /** False: it was only inside a worker that crashed, and is screened alone before it runs again. */
  readonly direct: boolean;
  /** Set once distinct processes have confirmed it. */
  readonly failure?: "oversize" | "thrown";
}

/** How a request leaves L3. */
export type Ending =
  | {
      readonly kind: "reply";
      readonly reply: string;
      readonly changeDigest: Digest;
      readonly by: "all-members" | "masters";
    }
  | { readonly kind: "closed" }
  /** Condemned, but a person may still release it. */
  | { readonly kind: "held"; readonly hold: Hold }
  /** It was verified before the window: 410. */
  | { readonly kind: "expired" };

export interface PendingRequest {
  /** Replaced only when another version takes over a withheld request. */
  record: AdmittedRecord;
  readonly requestId: RequestId;
  /** Made by the regulator itself: creation of the first objects, or a re-run that an administrator asked for. */
  readonly internal: "genesis" | "rerun" | undefined;
  readonly readOnly: boolean;
  /** Ascending. */
  readonly clusters: readonly ObjectClusterNumber[];
  readonly home: ObjectClusterNumber;
  readonly deadlineMs: number;
  /** Monotonic; negative after a restart means "before it". */
  readonly arrivedAt: number;
  /** What happened to it, for administrators. */
  readonly trace: RequestTrace;
  /** Exchanges that wait for the answer; `repeated` ones get `Idempotent-Replayed`. */
  readonly exchanges: { readonly exchange: string; readonly repeated: boolean; readonly expiresAt: number }[];
  /** Reply text that each member sent, one each, its digest checked: a lying one cannot crowd out the right text. */
  readonly replies: Map<ServerName, { readonly digest: Digest; readonly text: string }>;
  /** Processes at which it failed without anybody being found guilty. */
  readonly strikes: Strikes;
  /** What became of its failed attempts and shadow runs so far; evidence only. */
  readonly trail: AttributionRun[];
  state: RequestState;
  /** Highest attempt number used. */
  attempt: number;
  current: Attempt | undefined;
  /** What a dead attempt means: dispatch again, find out who was guilty, or close. */
  disposition: "retry" | "shadow" | "condemn";
  blame: Blame | undefined;
  /** False: condemned, but nobody is blamed (acceptance test that dies, breaker, budget). */
  blamed: boolean;
  /** The change that this regulator has asked the masters to make invalid: only they can release it from then on. */
  invalidated: Digest | undefined;
  /** A settlement of an epoch after this one says what became of the attempt. */
  abortedAfter: number;
  /** In the suspect lane because of its own failures. */
  suspect: boolean;
  /** It was inside something that ended, among others; not yet shown to be harmless. */
  isBatched: boolean;
  /** It failed with nothing else around it: only then can it be condemned by the times it was inside something that ended. */
  hasFailedAlone: boolean;
  /** Processes that ran nothing but this and used up the CPU time it may have. */
  computedAlone: number;
  failures: number;
  softFailures: number;
  /** t+1 members have fenced its id, so no attempt can succeed. */
  isFenced: boolean;
  /** When it was first admitted, if this is a retry of a request whose reply had left memory. */
  firstAdmittedAt: number | undefined;
  /** One of the first requests of a version that replaced another. */
  onTrial: boolean;
  /** Its principal was in the suspect lane, for other reasons, when it was dispatched first. */
  cameSuspect: boolean;
  /** A shadow run has shown it harmless: it need not be tried again before its attempt. */
  hasPassedShadowRun: boolean;
  /** The suspect check for which it waits without an attempt. */
  withheldFor: string | undefined;
  /** A request with the same input that an earlier version of the application condemned. */
  malformedAs: RequestId | undefined;
  /** Why it waits, where the application is at fault. */
  fault: ApplicationFault | undefined;
  /** Times the acceptance test ended on it, or could not judge it, since a result of it could be tested. */
  untestable: number;
  verified: { readonly change: ChangeName; readonly replyDigest: Digest } | undefined;
  survivor: ChangeName | undefined;
  /** Who was given its newest attempt before this regulator started, where that is certain. */
  assigned: Assignment | undefined;
  ending: Ending | undefined;
  /** Ancestors waited for (release rule (c)). */
  awaited: readonly Digest[];
  /** The masters were asked for its outcome at this time because of a member's hint. */
  hintAt: number;
  retryAt: number | undefined;
  retryDelayMs: number;
  /** Bucketed due time that is still to come. */
  scheduledAt: number | undefined;
}
