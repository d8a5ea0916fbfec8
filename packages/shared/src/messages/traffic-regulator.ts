/** What the traffic regulator receives. */
import type { NotPassed, Profile, Verdict, VersionReference } from "../change.ts";
import type { RequestOutcome } from "../decisions.ts";
import type { MisbehaviourAct } from "../events/misbehaviour.ts";
import type { Digest, Epoch, RequestId, ServerName, Slot } from "../ids.ts";
import type { CancelRequestMessage } from "./cancellation.ts";
import type { DryRunResult, GivenState } from "./dry-run.ts";
import type { DefenceSwitches, SignatureQuestionMessage } from "./learning.ts";
import type { LoadPolicy } from "./load.ts";
import type { LogFilter } from "./log-filter.ts";
import type { PinnedMessage, ReadAnswerMessage } from "./reads.ts";
import type { RegulatorQuestionMessage } from "./regulator-queries.ts";
import type { Horizon } from "./retention.ts";
import type { ReviewDecision } from "./review.ts";
import type { ActiveRule } from "./rules.ts";
import type { StreamMessage } from "./state-replica.ts";

/** Member → regulator. */
export type AnswerMessage = {
  readonly kind: "answer";
  readonly answers: readonly Answer[];
};

/** The batch with this request is durable here; with the verdict if this member tested it (docs/internals/protocol.md §3). */
export type Answer = {
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly changeDigest: Digest;
  readonly replyDigest: Digest;
  /** The request's position in its batch. */
  readonly index: number;
  /** Undefined if this member has not tested the batch. */
  readonly notPassed: NotPassed | undefined;
  /** `follows` of the batch's links, without {@link ZERO_DIGEST}: what release rule (c) asks about (docs/internals/protocol.md §3). */
  readonly follows: readonly Digest[];
  /** False for read-only requests, which are only confirmed. */
  readonly durable: boolean;
  /** This member may still object to a leak or an access in the write batch, so only the masters can release it. */
  readonly isDoubted?: boolean;
  readonly verdict?: Verdict;
  /** Reply text, from the first tester or when asked for. */
  readonly reply?: string;
  /** Versions read, with a failing verdict: what the shadow run needs. */
  readonly reads?: readonly VersionReference[];
  /** This member knew the request id from another attempt: the answer is a hint about that one. */
  readonly known: boolean;
  /**
   * The change stems from an earlier admission of the request, or from an earlier regulator's ticket. A regulator that
   * has lost those in a power cut or a takeover reuses attempt numbers, and must not blame a current server for the change.
   */
  readonly isEarlier?: true;
  /** What the request read and wrote, weighted as in `load.ts`. */
  readonly work?: number;
};
/** Member → regulator: requests its key for this regulator epoch, without which it cannot check tickets. */
export type AskTicketKeyMessage = {
  readonly kind: "askTicketKey";
  readonly regulatorEpoch: Epoch;
};
/**
 * Member → regulator: the change has been pending so long that a tester may be withholding its verdict from the masters.
 * The regulator says whether it has released the change, and in the basic profile designates another tester.
 */
export type AskTesterMessage = {
  readonly kind: "askTester";
  readonly requestId: RequestId;
  readonly attempt: number;
};
/** Member → regulator: something an execution server sent was refused; evidence for attribution. */
export type RefusalReportMessage = {
  readonly kind: "refusalReport";
  readonly executionServer: ServerName;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly reason: string;
  readonly detail: string;
  /** What the sender did; absent where races explain the refusal. */
  readonly act?: MisbehaviourAct;
  /** Digests of what was refused, where it could be read. */
  readonly ticketDigest?: Digest;
  readonly changeDigest?: Digest;
  /** The verified change that this member holds from an earlier admission of the same request. */
  readonly earlier?: {
    readonly attempt: number;
    readonly changeDigest: Digest;
    readonly replyDigest: Digest;
    readonly admittedAt: number;
  };
};
/**
 * Member → regulator: a change this member holds or has refused, and its sender's signature over it. The summary proves
 * which tickets the digest belongs to; without it a faulty member could accuse a server with what it signed for another.
 */
export type EvidenceReportMessage = {
  readonly kind: "evidenceReport";
  readonly changeDigest: Digest;
  readonly summary: Uint8Array;
  readonly evidence: {
    readonly digests: readonly Digest[];
    readonly signature: string;
  };
};
/** Tester → regulator. */
export type ShadowVerdictMessage = {
  readonly kind: "shadowVerdict";
  readonly run: string;
  readonly verdict: Verdict;
  readonly resultDigest: Digest;
  /** Who sent the result, and the ticket it was made under: a run is judged by its own server's result under its own ticket. */
  readonly executionServer: ServerName;
  readonly ticketDigest: Digest;
  /** Only for a dry run that asks for it. */
  readonly result?: DryRunResult;
};
/** Execution server → regulator: the request could not be finished (worker died, timed out, threw) or is obsolete. */
export type ExecutionFailedMessage = {
  readonly kind: "executionFailed";
  readonly requestId: RequestId;
  readonly attempt: number;
  /** Set for shadow runs. */
  readonly run?: string;
  readonly reason: "crash" | "timeout" | "oversize" | "thrown" | "refused" | "stale" | "cpu";
  readonly detail: string;
  /** Requests that were inside the same worker. */
  readonly alsoInside: readonly RequestId[];
};
/** Acceptance test server → regulator (basic). */
export type AcceptanceMessage = {
  readonly kind: "acceptance";
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly changeDigest: Digest;
  readonly verdict: Verdict;
  readonly replyDigest: Digest;
  readonly reply: string;
  readonly reads?: readonly VersionReference[];
};
/** Master → regulator. */
export type OutcomesMessage = {
  readonly kind: "outcomes";
  readonly outcomes: readonly {
    readonly requestId: RequestId;
    readonly outcome: RequestOutcome;
  }[];
  /** Outcomes up to this retention horizon are forgotten, so "unknown" says nothing about a request from before it. */
  readonly horizon?: Horizon;
};

/** Master → regulator: the lease holder. Answers `askPrimary`, and a claim that tries to replace an outdated lease. */
export type PrimaryIsMessage = {
  readonly kind: "primaryIs";
  /** Empty while nobody has ever held it. */
  readonly server: ServerName;
  readonly epoch: Epoch;
  /** Repeats that of the question. Only such an answer is never stale. */
  readonly round?: string;
  /** Answers a claim about the shortcut, with the number of the last one that is recorded as of this slot. */
  readonly shortcut?: { readonly number: number; readonly isSuspended: boolean; readonly slot: Slot };
};

/**
 * Master → regulator: a member's list in a settlement is impossible for a correct member (docs/internals/protocol.md §4), or its
 * checksums differ from the masters'.
 */
export type MemberMisbehavedMessage = {
  readonly kind: "memberMisbehaved";
  readonly member: ServerName;
  /** Epoch of the settlement; 0 if none is involved. */
  readonly epoch: Epoch;
  readonly reason: string;
  /** Defaults to `impossible-list`. */
  readonly act?: MisbehaviourAct;
};

/** Manager → regulator: the desired set of execution servers, clients and so on; whole state, idempotent, versioned. */
export type RegulatorConfigurationMessage = {
  readonly kind: "regulatorConfiguration";
  readonly version: number;
  readonly clients: readonly {
    readonly id: string;
    readonly name: string;
    readonly keyHash: Digest;
    readonly roles: readonly string[];
  }[];
  /** Execution servers that may be given work, with the process (incarnation) that bears the name now. */
  readonly executionServers: readonly {
    readonly server: ServerName;
    readonly incarnation: string;
    readonly publicKey: string;
  }[];
  readonly acceptanceTestServers: readonly ServerName[];
  readonly members: readonly ServerName[];
  readonly masters: readonly ServerName[];
  readonly faultsTolerated: number;
  readonly profile: Profile;
  /** Basic: a of 2a+1 designated acceptance test servers may be faulty. Default 0. */
  readonly acceptanceFaultsTolerated?: number;
  /** Basic: percentage of released replies that another acceptance test server retests. Default 2. */
  readonly auditPercent?: number;
  /** How many convictions of each replica and acceptance test server have been closed. Default 0. */
  readonly generations?: Readonly<Record<ServerName, number>>;
  /** Servers that are proved faulty and not yet replaced. */
  readonly convicted?: readonly ServerName[];
  readonly strictPaper: boolean;
  /** Derived reads go to execution servers, so that a drill can attack them there. */
  readonly executesReads?: boolean;
  /** The ID of the repair that is being applied. Only its own requests are dispatched meanwhile. */
  readonly pausedFor?: number;
  /** Addresses that are never blocked. */
  readonly exemptAddresses: readonly string[];
  /** The allow list: client IDs, addresses and networks that blocks do not apply to. */
  readonly allowed?: { readonly principals: readonly string[]; readonly addresses: readonly string[] };
  /** The screening rules; absent if there are none. */
  readonly rules?: readonly ActiveRule[];
  /** The administrators' weights and rate limits; absent if there are none. */
  readonly loadPolicies?: readonly LoadPolicy[];
  /** How long the sender of a quarantined request is blocked, milliseconds; 0: until somebody lifts it. */
  readonly blockMs?: number;
  readonly switches?: DefenceSwitches;
  /** Defaults to the cluster's initial version. */
  readonly application?: ApplicationChoice;
  /** If absent, there is no canary period: senders are blamed for failures from the first request on. */
  readonly trial?: TrialRules;
  /** Of the manager's release. The journalled configurations of data format 20 and earlier lack it. */
  readonly dataFormat?: number;
};
/** The part of a configuration that the masters record for the next regulator. Version 0 if they have none. */
export type PauseRecord = Pick<RegulatorConfigurationMessage, "version" | "pausedFor" | "application">;
/** The canary period, during which failures are attributed to a new application version. */
export type TrialRules = {
  /** Number of completed requests that ends an operation's canary period. */
  readonly answers: number;
  /** The first version has a canary period too, and clients receive the details of application errors. */
  readonly isDevelopment: boolean;
};
/** The application version that admits requests. The manager records the choice before announcing it (I12). */
export type ApplicationChoice = {
  /** Identifies the command. A version that is selected twice has two canary periods. */
  readonly order: number;
  /** Content address of its bundle. */
  readonly current: string;
  /** The version it replaced; absent for the first version, which cannot be rolled back. */
  readonly replaces?: string;
  /** Number of initial requests over which the circuit breaker counts all failures together (docs/internals/protocol.md §6). */
  readonly trialRequests: number;
  /**
   * The key of the index build's last request. The choice holds only if no other request has run since that one, and
   * the others go on waiting until it is repeated without this field.
   */
  readonly afterStep?: string;
};
/** Manager → regulator: this execution server's process is gone. */
export type ServerGoneMessage = {
  readonly kind: "serverGone";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly cause: string;
  /** The manager stopped the process, so no request in it is the cause. */
  readonly isOrdered?: boolean;
};
/** Manager → regulator: an administrator's decision on a quarantined request or a block; answered with `regulatorFact`s. */
export type QuarantineOrderMessage = {
  readonly kind: "quarantineOrder";
  readonly order: string;
  readonly action:
    | {
        readonly kind: "release";
        readonly requestId: RequestId;
        readonly rerun: boolean;
      }
    | { readonly kind: "confirm"; readonly requestId: RequestId }
    /** Answered with a `logPage` whose query is the command's name. */
    | { readonly kind: "decide"; readonly decision: ReviewDecision; readonly previewId?: string }
    | {
        /** Lifts every block of these names and changes nothing else. */
        readonly kind: "unblock";
        readonly principal?: string;
        readonly address?: string;
      }
    | {
        readonly kind: "block";
        readonly principal?: string;
        readonly address?: string;
        readonly reason: string;
        /** Milliseconds since 1970; absent: until it is lifted. */
        readonly until?: number;
      };
};
/** Manager → regulator: read from the logs; answered with `logPage`. */
export type ReadLogMessage = {
  readonly kind: "readLog";
  readonly query: string;
  readonly log: "L1" | "L2" | "L3";
  readonly requestId?: RequestId;
  /** Only this client's entries. */
  readonly clientId?: string;
  /** Only the newest matching entries, without inputs and replies. */
  readonly filter?: LogFilter;
  readonly limit: number;
};
/** Manager → regulator: replay a quarantined or past request as a dry run; answered with `replayResult`. */
export type ReplayRequestMessage = {
  readonly kind: "replayRequest";
  readonly query: string;
  readonly requestId: RequestId;
  /** From the manager's records, which outlast the regulator's log. */
  readonly operation: string;
  readonly inputText: string;
  readonly principal: string;
  readonly applicationVersion: string;
  /** Only the regulator has the input of a withheld request, and uses it in place of `inputText`. */
  readonly isWithheld?: true;
  /** For a repair: re-execute it with its original time and seed on this state. */
  readonly past?: {
    readonly now: number;
    readonly seed: Digest;
    readonly state: GivenState;
    /** Execution servers to leave out, as long as there are others. */
    readonly avoid: readonly ServerName[];
    /** It has failed before, so it needs a fresh worker. */
    readonly isRetry: boolean;
  };
};
export type FactsAcknowledgedMessage = {
  readonly kind: "factsAcknowledged";
  readonly through: number;
};

export type ToTrafficRegulator =
  | AnswerMessage
  | ReadAnswerMessage
  | PinnedMessage
  | AskTicketKeyMessage
  | AskTesterMessage
  | RefusalReportMessage
  | EvidenceReportMessage
  | ShadowVerdictMessage
  | ExecutionFailedMessage
  | AcceptanceMessage
  | StreamMessage
  | OutcomesMessage
  | PrimaryIsMessage
  | MemberMisbehavedMessage
  | RegulatorConfigurationMessage
  | ServerGoneMessage
  | QuarantineOrderMessage
  | ReadLogMessage
  | RegulatorQuestionMessage
  | SignatureQuestionMessage
  | ReplayRequestMessage
  | CancelRequestMessage
  | FactsAcknowledgedMessage;
