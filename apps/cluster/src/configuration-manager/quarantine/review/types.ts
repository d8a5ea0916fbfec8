/** Plain data about quarantined requests (L1): the list and the eight evidence blocks an administrator decides on. */
import type { Finding, QuarantineReason, QuarantineState, ReviewEffects } from "@redoubt/shared";
import type { Difference } from "./replay-types.ts";

export interface QuarantineSummary {
  requestId: string;
  operation: string;
  /** The operation's display title, filled in from the input for the roles that may read payloads. */
  title: string;
  client: string;
  /** The name of an end user, if it is known and the role may look users up. */
  clientName: string | null;
  host: string;
  reason: QuarantineReason;
  /** Name of the acceptance test, rule or signature that failed or matched. */
  check: string;
  at: string;
  state: QuarantineState;
  /** The state in words. It also says whether the request has run, and why it is back in review. */
  stateTitle: string;
  /** The ID under which a reviewer has run it: its own if it was held. */
  runId: string | null;
  /** Its state and why it was stopped, in one line. */
  summary: string;
  severity: "low" | "high";
  claimedBy: string | null;
  /** A held request is still waiting for a decision; a rejected one already had its 403. */
  onQuarantine: "reject" | "hold";
  /** When a held request is rejected unless it is reviewed; null if it is decided or was rejected immediately. */
  heldUntil: string | null;
  /** The same for all requests with this operation and payload. */
  payloadKey: string;
  finding: Finding;
  /** The signature that it matched, or that was learned from it. */
  signature: string | null;
}

/** The requests with one payload, one signature or one cause. */
export interface QuarantineGroup {
  /** Unique within one list. */
  key: string;
  /** That of the first request. */
  payloadKey: string;
  /** The oldest of them, usually the one that was executed. */
  first: QuarantineSummary;
  /** How many match the filter; the following fields cover the oldest 500. */
  total: number;
  requestIds: string[];
  undecidedIds: string[];
  /** How many of the undecided ones are not held, and so run only on request. */
  rejected: number;
  findings: Finding[];
  clients: string[];
  hosts: string[];
  states: Partial<Record<QuarantineState, number>>;
  /** The same by `stateTitle`, without the requests that nobody has touched. */
  standings: { state: QuarantineState; title: string; count: number }[];
  /** The signature that stopped the later ones, if any. */
  signatureId: string | null;
  lastAt: string;
}

export interface QuarantineGroups {
  asOf: string;
  groups: QuarantineGroup[];
  /** Requests that match the filter. */
  total: number;
  /** Older groups match as well. */
  hasMore: boolean;
  counts: Record<QuarantineState, number>;
}

/** What a decision would do, or has done. The traffic regulator computes it with the code that acts. */
export interface DecisionPreview extends ReviewEffects {
  /** The same effects, described in sentences. */
  sentences: string[];
  /** Set in a preview: the decision only asks a second person. */
  needsApproval?: true;
}

/** A request whose sender has lost the access with which it was sent. */
export interface RevokedRequest {
  requestId: string;
  client: string;
  /** For example "its key was revoked". */
  cause: string;
}

export interface RequestsPreview extends DecisionPreview {
  /** What the decision names, oldest first, as it was before. */
  requests: QuarantineSummary[];
  /** A release skips these unless the reviewer insists. */
  revoked: RevokedRequest[];
}

export interface BulkDecision extends RequestsPreview {
  state: QuarantineState;
  /** Null if the release was only requested. */
  jobId: string | null;
}

/**
 * `decided`: it does not run. `skipped`: it had run before. `failed`: it is in quarantine again. `unknown`: it ran, and the
 * regulator no longer has its reply.
 */
export type ReviewOutcome = "decided" | "skipped" | "waiting" | "replied" | "failed" | "unknown";

export interface ReviewRun {
  runsAs: string | null;
  outcome: ReviewOutcome;
  replyStatus: number | null;
}

/** The run that a reviewer has started. Only the ID is known if the manager crashed at that moment. */
export interface LaterRun extends ReviewRun {
  by: string | null;
  at: string | null;
}

/** Why a request is back in review. With `failed`, the other fields are those of the release that ran it. */
export interface ReviewReturn {
  how: "declined" | "withdrawn" | "reopened" | "failed";
  by: string;
  at: string;
  reason: string;
}

export interface ReviewNote {
  at: string;
  by: string;
  text: string;
}

export interface ReviewJobSummary {
  jobId: string;
  decision: "release" | "reject" | "confirm" | "reopen";
  by: string;
  at: string;
  total: number;
  waiting: number;
  /** Runs that failed, were refused by the application, or whose reply is unknown. */
  unsuccessful: number;
}

export interface ReviewJob extends ReviewJobSummary {
  /** In the order of arrival, which is also the order of the runs. */
  results: (ReviewRun & { request: QuarantineSummary })[];
}

export interface Conclusion {
  finding: Finding;
  title: string;
  proof: string[];
  advice: string;
}

export interface QuarantineFilter {
  finding?: Finding | undefined;
  states?: QuarantineState[] | undefined;
  reasons?: QuarantineReason[] | undefined;
  operation?: string | undefined;
  check?: string | undefined;
  client?: string | undefined;
  host?: string | undefined;
  payloadKey?: string | undefined;
  idPrefix?: string | undefined;
  /** At most 500. */
  limit: number;
  /** Only items older than this one (for the next page). */
  before?: string | undefined;
}

export interface QuarantinePage {
  asOf: string;
  items: QuarantineSummary[];
  /** The total number that match the filter. */
  total: number;
  /** All requests that await a decision, whatever the filter. */
  undecided: Record<Finding, number>;
  counts: Record<QuarantineState, number>;
}

export interface ObjectTouched {
  object: string;
  mode: "read" | "written";
  /** Was it inside the operation's declared access set? */
  allowed: boolean;
  versions: {
    number: number;
    epoch: number;
    status: "pending" | "verified" | "invalid";
    c1: { server: string; c1: string }[];
  }[];
}

export interface SimilarRequest {
  requestId: string;
  operation: string;
  at: string;
  relation: "same signature" | "same payload" | "same host" | "same client";
  outcome: string;
  stateTitle: string;
}

/** Result of running the request again in isolation on the state at its place in the version chain (docs/internals/protocol.md §6). */
export interface ShadowRun {
  outcome: "failed again" | "passed" | "crashed again" | "not run";
  executionServer: string | null;
  check: string | null;
  sentence: string;
}

export interface QuarantineItem extends QuarantineSummary {
  asOf: string;
  conclusion: Conclusion;
  difference: Difference | null;
  /** Its sender is blocked or slowed for it, or its payload has a signature. */
  isSanctioned: boolean;
  /** The status of its client's answer; null if that is unknown, or if it is running. */
  replyStatus: number | null;
  /** What happened when it ran after a release. */
  run: LaterRun | null;
  /** The rejected request whose run this is. */
  runOf: string | null;
  /** The fields that its rule reads, its check names, or learning found. The last need the right to read payloads. */
  offendingFields: string[];
  /** One sentence that says what failed and where it came from. */
  verdict: {
    sentence: string;
    at: string;
    source: QuarantineReason;
  };
  /** The request without its payload, which needs a separate call and permission. */
  request: {
    method: string;
    route: string;
    principal: string;
    host: string;
    /** Why the host may be misleading: it is a trusted proxy, a cluster node or this console's own address. */
    hostNote: string | null;
    receivedAt: string;
    sizeBytes: number;
    contentType: string;
  };
  /** What the execution did. */
  did: {
    executionServer: string | null;
    attempts: number;
    objects: ObjectTouched[];
    /** What else it may change, in words. Null if its objects are not known at all. */
    others: string[] | null;
  };
  history: {
    sameSignature: number;
    sameHost: number;
    sameClient: number;
    similar: SimilarRequest[];
  };
  /** The requests with this payload, this one included, oldest first: at most 500, undecided ones before others. */
  samePayload: QuarantineSummary[];
  /** Null when no shadow run was made. */
  replay: ShadowRun | null;
  /** A description of each action's effects. */
  consequences: {
    release: string[];
    rerun: string[];
    reject: string[];
    confirm: string[];
    /** Empty unless it is decided and can be reopened. */
    reopen: string[];
    nothing: string[];
  };
  who: {
    claimedBy: string | null;
    claimedUntil: string | null;
    releaseRequestedBy: string | null;
    decidedBy: string | null;
    decidedAt: string | null;
    decisionReason: string | null;
    deadline: string | null;
    returned: ReviewReturn | null;
    notes: ReviewNote[];
  };
}

/** The bytes of a request as they came in. Untrusted: shown only through the inert viewer. */
export interface QuarantinePayload {
  requestId: string;
  contentType: string;
  sizeBytes: number;
  /** First bytes, base64; at most 256 KiB. */
  bytesBase64: string;
  truncated: boolean;
  /** Fields whose values were replaced by dots. Empty when unmasked or when nothing is confidential. */
  maskedFields: string[];
  /** Byte ranges the failed check points at, [from, to). */
  matched: { from: number; to: number; why: string }[];
  /** What signature learning has reduced the payload to, masked in the same way; null if that is not available. */
  reduced: ReducedAttack | null;
  /** The payload indented, with the fields marked that trigger its failure; null if it is too long or not JSON. */
  formatted: ReducedAttack | null;
}

export interface ReducedAttack {
  segments: ReducedSegment[];
  /** JSON Pointers into the reduced input, each with the condition that makes it guilty. */
  guilty: { pointer: string; reason: string }[];
}

/** A piece of the reduced attack's JSON text. */
export interface ReducedSegment {
  text: string;
  /** Why this field is guilty; null for the rest. */
  why: string | null;
}

export interface QuarantineDecision {
  requestId: string;
  state: QuarantineState;
  /** The ID of the rerun: a new ID for a rejected request, the same ID for a held one. */
  rerunRequestId: string | null;
  /** A description of the effects, for the reviewer. */
  effects: string[];
  jobId?: string | null;
}
