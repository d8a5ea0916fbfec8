/** What the traffic regulator receives. */
import type { ChangeSummary, Profile, Verdict, VersionReference } from "../change.ts";
import type { RequestOutcome } from "../decisions.ts";
import type { Digest, Epoch, RequestId, ServerName } from "../ids.ts";
import type { MisbehaviourAct } from "../events/misbehaviour.ts";
import type { ReviewDecision } from "./review.ts";
import type { StreamMessage } from "./state-replica.ts";

/** Member → regulator: this change is durable here; with the verdict when this member tested it (docs/PROTOCOL.md §3). */
export type AnswerMessage = {
  readonly kind: "answer";
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly changeDigest: Digest;
  readonly replyDigest: Digest;
  /** `follows` of the change's links, without {@link ZERO_DIGEST}: what release rule (c) asks about (docs/PROTOCOL.md §3). */
  readonly follows: readonly Digest[];
  /** False for read-only requests, which are only confirmed. */
  readonly durable: boolean;
  readonly verdict?: Verdict;
  /** Reply text, from the first tester or when asked for. */
  readonly reply?: string;
  /** Versions read, with a failing verdict: what the shadow run needs. */
  readonly reads?: readonly VersionReference[];
  /** This member knew the request id from another attempt: the answer is a hint about that one. */
  readonly known: boolean;
  /**
   * The change was made when the request was admitted before: a regulator that lost all of that in a power cut counts its attempts anew,
   * and must blame no server of today for it.
   */
  readonly isEarlier?: true;
};
/** Member → regulator: it lacks its key of this regulator epoch, and can check no ticket. */
export type AskTicketKeyMessage = {
  readonly kind: "askTicketKey";
  readonly regulatorEpoch: Epoch;
};
/**
 * Member → regulator (basic): the masters have not decided this change for long enough that its acceptance test server may
 * keep its verdict from them; another one should test it.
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
 * which ticket the digest belongs to; without it a faulty member could accuse a server with what it signed for another.
 */
export type EvidenceReportMessage = {
  readonly kind: "evidenceReport";
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly changeDigest: Digest;
  readonly summary: ChangeSummary;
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
};

/** Master → regulator: who holds the lease; the answer to a question, and to a claim that replaces an older one. */
export type PrimaryIsMessage = {
  readonly kind: "primaryIs";
  /** Empty while nobody has ever held it. */
  readonly server: ServerName;
  readonly epoch: Epoch;
};

/** Master → regulator: a member's list in a settlement is no possible state of a right one (docs/PROTOCOL.md §4), or its checksums are not the masters'. */
export type MemberMisbehavedMessage = {
  readonly kind: "memberMisbehaved";
  readonly member: ServerName;
  /** Of the settlement; 0 where it is about none. */
  readonly epoch: Epoch;
  readonly reason: string;
  /** An impossible list unless it says otherwise. */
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
  /** Basic: of the replies released so many percent are tested again by another acceptance test server. Default 2. */
  readonly auditPercent?: number;
  readonly strictPaper: boolean;
  /** Addresses that are never blocked. */
  readonly exemptAddresses: readonly string[];
  /** Whom no block keeps out: ids of clients, addresses and networks. */
  readonly allowed?: { readonly principals: readonly string[]; readonly addresses: readonly string[] };
  /** How long the sender of a quarantined request is blocked, milliseconds; 0: until somebody lifts it. */
  readonly blockMs?: number;
  /** Absent: the version the cluster was made with. */
  readonly application?: ApplicationChoice;
  /** Absent: whoever fails an operation is at fault from the first request on. */
  readonly trial?: TrialRules;
};
/** How long failures of a new version of the application are its own fault. */
export type TrialRules = {
  /** So many requests of an operation carried out end its trial. */
  readonly answers: number;
  /** The first version is on trial too, and clients are told what the application did wrong. */
  readonly isDevelopment: boolean;
};
/** Which version of the application admits requests, as the manager recorded it before it said so (I12). */
export type ApplicationChoice = {
  /** Names the order: the same version chosen twice is on trial twice. */
  readonly order: number;
  /** Content address of its bundle. */
  readonly current: string;
  /** The version it replaced; absent for the first one, which has nothing to go back to. */
  readonly replaces?: string;
  /** Its first requests, in which the breaker looks at all failures together (docs/PROTOCOL.md §6). */
  readonly trialRequests: number;
};
/** Manager → regulator: this execution server's process is gone. */
export type ServerGoneMessage = {
  readonly kind: "serverGone";
  readonly server: ServerName;
  readonly incarnation: string;
  readonly cause: string;
  /** The manager had it ended: nothing inside has done that. */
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
    /** Answered with a `logPage` whose query is the order's name. */
    | { readonly kind: "decide"; readonly decision: ReviewDecision; readonly previewId?: string }
    | {
        /** Every block of these names; nothing else. */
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
  readonly limit: number;
  /** Also compute what this decision would do, without doing it. */
  readonly preview?: ReviewDecision;
};
export type FactsAcknowledgedMessage = {
  readonly kind: "factsAcknowledged";
  readonly through: number;
};

export type ToTrafficRegulator =
  | AnswerMessage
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
  | FactsAcknowledgedMessage;
