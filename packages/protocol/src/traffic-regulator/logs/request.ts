/**
 * The mutable state of one request in L3 and of its current attempt. `lifecycle/transitions.ts` defines the state
 * machine, and `lifecycle/advance.ts` the entry actions.
 */
import type {
  AttributionRun,
  CancellationCause,
  ChangeName,
  Diagnosis,
  Digest,
  DispatchOrder,
  Epoch,
  NotPassed,
  ObjectClusterNumber,
  Pin,
  ReadFailure,
  RequestId,
  ServerName,
  Verdict,
  VersionReference,
} from "@redoubt/shared";
import type { AdmittedRecord, Hold, QuarantineReason } from "../types.ts";
import type { RequestTrace } from "./traces.ts";

/** The states of a request. `lifecycle/transitions.ts` defines the transitions. */
export const REQUEST_STATES = [
  /** Masters are asked whether the id has an outcome that this regulator does not remember. */
  "checking",
  /** Ready for dispatch; waits for a settled domain, or for a live holder with capacity. */
  "waiting",
  /** An attempt is in flight and answers are being collected. A derived read runs without an attempt. */
  "running",
  /** Aborting: the attempt failed or lost its epoch. A new epoch's settlement decides the outcome of its change. */
  "doomed",
  /** The settlement kept the change: it waits for verdicts and the masters' decision. */
  "surviving",
  /** The attempt was aborted; a shadow run decides who was at fault. */
  "shadowing",
  /** The request is being rejected; the masters are asked to close its ID. */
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
  /** A read-only attempt can no longer be confirmed, or its reply is lost. It has no effects to wait for. */
  "superseded",
  "deadInnocent",
  "deadBlamed",
  "deadCondemned",
  "survived",
  "innocent",
  "malformed",
  /** The acceptance test is suspected, so a shadow run precedes the attempt. */
  "suspended",
  "verified",
  "closed",
  /** Malformed, and held for review instead of being closed. */
  "held",
  "replied",
] as const;

export type RequestEvent = (typeof REQUEST_EVENTS)[number];

/** What one member answered about one attempt. */
export interface Vote {
  readonly changeDigest: Digest;
  readonly replyDigest: Digest;
  /** The request's position in its batch, and the member's verdict on the whole batch. */
  readonly index: number;
  readonly notPassed: NotPassed | undefined;
  readonly follows: readonly Digest[];
  readonly durable: boolean;
  /** The member may still object to a leak or an access in the batch. */
  readonly isDoubted?: boolean;
  readonly verdict?: Verdict;
  readonly reads?: readonly VersionReference[];
  /** The change stems from an earlier admission of the request. */
  readonly isEarlier?: boolean;
  readonly work?: number | undefined;
}

/** What one designated acceptance test server found (basic profile). */
export interface AcceptanceVote {
  readonly changeDigest: Digest;
  readonly replyDigest: Digest;
  readonly verdict: Verdict;
  readonly reads?: readonly VersionReference[];
}

export type Detector = "acceptance-test" | "checksum-vote" | "deadline" | "crash" | "refusal" | "reply-audit";

/** Process (`server incarnation`) → the kind of failure that the request had there. */
export type Strikes = Map<string, string>;

/** A description of the failure for the application's developer. */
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
  /** Changes shown to carry the execution server's valid signature. */
  readonly signed: Set<Digest>;
}

/** One dispatch of the request to one execution server process. */
export interface Attempt {
  readonly number: number;
  readonly epoch: Epoch;
  readonly testers: readonly ServerName[];
  /** Empty for an attempt that survived a settlement, if this regulator does not know who ran it. */
  readonly server: ServerName;
  readonly incarnation: string;
  readonly publicKey: string;
  /** Members of all clusters of the ticket. */
  readonly members: readonly ServerName[];
  readonly homeMembers: readonly ServerName[];
  readonly disposable: boolean;
  /** The order as sent, for retransmission; undefined for an attempt that survived a settlement. */
  readonly dispatch: DispatchOrder | undefined;
  readonly votes: Map<ServerName, Vote>;
  /** Created when the first verdict arrives (basic profile). */
  acceptance: Map<ServerName, AcceptanceVote> | undefined;
  /** Acceptance test servers designated so far (basic profile). */
  readonly designated: ServerName[];
  readonly startedAt: number;
  /** The attempt's timeout. It exceeds the operation's deadline if recent requests have needed longer. */
  readonly limitMs: number;
  /** The server's `served` count at which this attempt counts as overtaken by later requests. */
  readonly overtakenAt: number;
  deadlineAt: number;
  divergence: Divergence | undefined;
  /** These two are requested immediately, but only once. Otherwise every answer would trigger another request. */
  escalated: boolean;
  replyAsked: boolean;
  /** Too few replicas, or no masters, were reachable while it was overdue. */
  sawOutage: boolean;
  /** When they were reachable again. */
  outageEndedAt?: number | undefined;
  /** Its change had not reached t+1 members by its deadline. */
  wasUndelivered?: true;
  /** Since when its change counts as waiting for release. */
  deliveredAt?: number;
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
  /** Its reads were aborted, so a shadow run that passes on newer versions does not show who was at fault. */
  readonly areReadsAborted?: true;
  /** Of an attempt whose server reported a duplicate or a violated invariant. */
  readonly conflict?: Pick<Attempt, "epoch" | "startedAt">;
  /** False if it was only co-resident in a crashed worker. It is then checked alone before it runs again. */
  readonly direct: boolean;
  /** Testers found that trusted code fails on it, so it needs no shadow run. */
  readonly isBug?: true;
  /** Set once distinct processes have confirmed it. */
  readonly failure?: "oversize" | "thrown";
}

/** How a request leaves L3. */
export type Completion =
  | {
      readonly kind: "reply";
      readonly reply: string;
      readonly changeDigest: Digest;
      /** `replicas`: a derived read, whose `changeDigest` is its read point. */
      readonly by: "all-members" | "masters" | "replicas";
      /** Of a derived read. */
      readonly work?: number;
    }
  | { readonly kind: "readFailed"; readonly failure: ReadFailure }
  | { readonly kind: "closed" }
  /** Malformed, but an administrator may still release it. */
  | { readonly kind: "held"; readonly hold: Hold }
  /** It was verified before the window: 410. */
  | { readonly kind: "expired"; readonly isErased?: true }
  /** It waited too long for the suspect lane, and never had an attempt: 503. */
  /** It has waited too long: for the suspect lane, or for the members to evaluate its queries. */
  | { readonly kind: "shed" | "unpinned" };

export interface PendingRequest {
  /** Replaced only when another version takes over the request. */
  record: AdmittedRecord;
  readonly requestId: RequestId;
  /** The masters know no outcome under its plain ID (`request-ids.ts`). */
  isPlainIdUnused: boolean;
  /** Set for the regulator's own requests: genesis, or a rerun requested by an administrator. */
  readonly internal: "genesis" | "rerun" | undefined;
  readonly readOnly: boolean;
  /** A read that all members are to confirm. If one does not, the read goes on as an entry of a write batch. */
  isForReadBatch: boolean;
  /** Rounds in which members did not agree on this derived read. */
  readRounds: number;
  /** The pin of its latest attempt, on which a shadow run repeats it. */
  pin: Pin | undefined;
  /** Ascending. Both change only with the version. */
  clusters: readonly ObjectClusterNumber[];
  home: ObjectClusterNumber;
  readonly deadlineMs: number;
  /** Monotonic; negative after a restart means "before it". */
  readonly arrivedAt: number;
  /** How long it waited in the fair queue before that. */
  queuedMs: number;
  /** Its history, for administrators. */
  readonly trace: RequestTrace;
  /** Exchanges that wait for the answer; `repeated` ones get `Idempotent-Replayed`. */
  readonly exchanges: { readonly exchange: string; readonly repeated: boolean; readonly expiresAt: number }[];
  /** One digest-checked reply text per member, so that a lying member cannot displace the correct text. */
  readonly replies: Map<ServerName, { readonly digest: Digest; readonly text: string }>;
  /** Processes on which it failed and that were not confirmed faulty. */
  readonly strikes: Strikes;
  /** Results of its failed attempts and shadow runs so far. Used only as evidence. */
  readonly trail: AttributionRun[];
  state: RequestState;
  /** Highest attempt number used. */
  attempt: number;
  current: Attempt | undefined;
  /** What follows an aborted attempt: another dispatch, fault attribution, or closing. */
  disposition: "retry" | "shadow" | "condemn";
  blame: Blame | undefined;
  /** False if it is rejected without blame (crashing acceptance test, circuit breaker, budget). */
  blamed: boolean;
  /** The settlement of any epoch after this one decides the attempt's outcome. */
  abortedAfter: number;
  /** In the suspect lane because of its own failures. */
  suspect: boolean;
  /** It was co-resident in a crash and has not yet been cleared. */
  isBatched: boolean;
  /** It has failed while running alone. Only then do crashes in which it was co-resident count against it. */
  hasFailedAlone: boolean;
  /** Number of processes in which it ran alone and used up its CPU budget. */
  computedAlone: number;
  failures: number;
  softFailures: number;
  /** Attempts that were aborted although no server and no request was found to have failed. */
  lostAttempts: number;
  /** It gets no further attempt, and is closed without blame unless its last one takes effect. */
  cancellation: { readonly cause: CancellationCause; readonly detail: string } | undefined;
  /** t+1 members have fenced its id, so no attempt can succeed. */
  isFenced: boolean;
  /** When it was first admitted, if this is a retry of a request whose reply had left memory. */
  firstAdmittedAt: number | undefined;
  /** Admitted in the canary period of a version that replaced another. */
  onTrial: boolean;
  /** Its principal was in the suspect lane, for other reasons, when it was dispatched first. */
  cameSuspect: boolean;
  /** It has passed a shadow run, so it needs no other before its attempt. */
  hasPassedShadowRun: boolean;
  /** It has failed since its last passing shadow run, so it gets no attempt. */
  hasFailed: boolean;
  /** Why it failed; `running` while dry runs find that out. */
  diagnosis: Diagnosis | "running" | undefined;
  /** The suspect check for which it waits without an attempt. */
  withheldFor: string | undefined;
  /** What it had failed when it was withheld, and the status of that answer. Kept for its review. */
  withheldAs: { readonly blame: Blame | undefined; readonly status: number } | undefined;
  /** A request with the same input that was malformed under an earlier application version. */
  malformedAs: RequestId | undefined;
  /** It has the payload of another client's attack, and no shadow run has passed it yet. */
  isCopyOfAttack: boolean;
  /** The application fault that it is waiting on, if any. */
  fault: ApplicationFault | undefined;
  /** Acceptance tests that crashed or gave no verdict on it since its last testable result. */
  untestable: number;
  verified: { readonly change: ChangeName; readonly replyDigest: Digest } | undefined;
  survivor: ChangeName | undefined;
  /** The server that got its newest attempt before this regulator started, if known for certain. */
  assigned: Assignment | undefined;
  ending: Completion | undefined;
  /** Ancestors waited for (release rule (c)). */
  awaited: readonly Digest[];
  /** When a member's hint last caused an outcome query to the masters. */
  hintAt: number;
  retryAt: number | undefined;
  retryDelayMs: number;
  /** The due time of its pending timer entry. */
  scheduledAt: number | undefined;
  timer: RequestTimer | undefined;
}

/** Stands for a request in the timer queue. It is emptied when the request ends, which may be seconds before it is due. */
export interface RequestTimer {
  request: PendingRequest | undefined;
}
