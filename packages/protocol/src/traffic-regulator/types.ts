/**
 * The inputs, effects, journal records and dependencies of the traffic regulator's core. The rules are in
 * docs/internals/protocol.md §3, §5, §6 and §7.
 */
import type {
  Diagnosis,
  Digest,
  Epoch,
  ErasedRequests,
  LearnedSignature,
  LearningReport,
  NumberedFact,
  ObjectClusterNumber,
  ProcessorReading,
  QuarantineReason,
  RegulatorConfigurationMessage,
  RegulatorFact,
  RequestId,
  Sanction,
  ServerName,
  SignatureHits,
  Slot,
  ToTrafficRegulator,
} from "@redoubt/shared";
import type { ApplicationLoadedInput } from "../application-port.ts";
import type {
  CheckpointedCore,
  CheckpointedInput,
  CommonEffect,
  CommonInput,
  Hasher,
  Instant,
  Random,
  RecordNumber,
} from "../core.ts";
import type { RegulatedApplication } from "./regulated-application.ts";
import type { AdmitRequest, EndUser, Hold, RepliesErasedRecord } from "./request-types.ts";
import type { CompileExpression } from "./rule-language.ts";
import type { RegulatorStatus } from "./status.ts";

export type * from "./regulated-application.ts";
export type * from "./request-types.ts";
export type { QuarantineReason };

export type TrafficRegulatorInput =
  | CommonInput<ToTrafficRegulator, RegulatorRecord>
  | CheckpointedInput<RegulatorRecord>
  | (Instant & AdmitRequest & { readonly kind: "admit" })
  | (Instant & ApplicationLoadedInput<RegulatedApplication>)
  /** Answers `probeCpu`, by the node agent that runs the process. */
  | (Instant & {
      readonly kind: "looked";
      readonly server: ServerName;
      readonly incarnation: string;
      readonly reading: ProcessorReading;
    })
  /**
   * Take over from the regulator whose lease has this epoch. The state so far may be a copy of its logs; `records` is
   * the length of the local journal.
   */
  | (Instant & { readonly kind: "succeed"; readonly epoch: Epoch; readonly records: RecordNumber })
  /** The client has disconnected. The request continues. */
  | (Instant & { readonly kind: "abandoned"; readonly exchange: string })
  /** `GET /v1/requests/{id}`: answered with `respond`, to the owner only. */
  | (Instant & {
      readonly kind: "lookUp";
      readonly exchange: string;
      readonly credentialDigest?: string;
      readonly clientId?: string;
      readonly endUser?: EndUser;
      readonly address: string;
      readonly requestId: string;
    });

/** The response to an exchange. Like `send`, it is held back until every earlier `append` is durable. */
export interface RespondEffect {
  readonly kind: "respond";
  readonly exchange: string;
  readonly status: number;
  /** Lower-case names; `content-type` is always there. */
  readonly headers: Readonly<Record<string, string>>;
  readonly bodyText: string;
}

/** What the process may log and count; nothing depends on it. */
export type PublishedFact =
  | { readonly kind: "fact"; readonly fact: RegulatorFact }
  | { readonly kind: "ready"; readonly epoch: Epoch }
  | {
      readonly kind: "dispatched";
      readonly requestId: RequestId;
      readonly attempt: number;
      readonly server: ServerName;
      readonly disposable: boolean;
    }
  | {
      readonly kind: "released";
      readonly requestId: RequestId;
      readonly operation: string;
      readonly attempt: number;
      readonly changeDigest: Digest | undefined;
      readonly by: "all-members" | "masters" | "replicas";
    }
  | {
      readonly kind: "attemptFailed";
      readonly requestId: RequestId;
      readonly attempt: number;
      readonly server: ServerName;
      readonly cause: string;
    }
  | { readonly kind: "alarm"; readonly what: string; readonly from: ServerName };

export type TrafficRegulatorEffect =
  | CommonEffect<RegulatorRecord>
  | RespondEffect
  /** Asks the node agent for the process's CPU use. The absence of an answer is also informative. */
  | { readonly kind: "lookAt"; readonly server: ServerName; readonly incarnation: string }
  /** Another regulator holds the lease. This one can do nothing unless it takes over (`succeed`). */
  | { readonly kind: "passedOver"; readonly server: ServerName; readonly epoch: Epoch }
  | { readonly kind: "publish"; readonly fact: PublishedFact };

/** One request in L3. */
export interface AdmittedRecord {
  readonly kind: "admitted";
  readonly requestId: RequestId;
  readonly clientId: string;
  readonly key: string;
  readonly address: string;
  readonly operation: string;
  /** The version that admitted it, which serves it to completion. */
  readonly applicationVersion: string;
  readonly inputText: string;
  readonly inputDigest: Digest;
  /** Milliseconds since 1970; `now` of every ticket of this request. */
  readonly admittedAt: number;
  readonly seed: Digest;
  /** It was held in L1 and released by an administrator: L1 → L3. */
  readonly released?: true;
  /** What sent it to the suspect lane, such as `rule:<name>`. Its sender is no suspect. */
  readonly lane?: string;
}

/** L3 → L2: the exact reply that was sent. */
export interface VerifiedRecord {
  readonly kind: "verified";
  readonly requestId: RequestId;
  readonly status: number;
  readonly bodyText: string;
  readonly at: number;
  /** The first admission, if the reply was fetched again for a retry. */
  readonly admittedAt?: number;
}

/** L3 → L1, or straight into L1 when a signature or rule matched. */
export interface QuarantinedRecord {
  readonly kind: "quarantined";
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly clientId: string;
  readonly key: string;
  readonly address: string;
  readonly operation: string;
  readonly applicationVersion: string;
  readonly inputText: string;
  readonly inputDigest: Digest;
  readonly reason: QuarantineReason;
  readonly check: string;
  readonly detail: string;
  readonly executionServer: string;
  /** Signature that matched, where one did. */
  readonly signature?: string;
  /** False if nobody is blamed or blocked (circuit breaker, crashing acceptance test). */
  readonly blamed: boolean;
  /** Rejected without a block of its sender and without an exact signature. */
  readonly spared?: true;
  /** Absent if it was not executed, or if no dry runs were due. */
  readonly diagnosis?: Diagnosis;
  /** The step that it earned an end user. */
  readonly sanction?: Sanction;
  /** The learned signature in whose suspect lane it failed. Such a request is spared too. */
  readonly lane?: string;
  /** Confirmed on distinct processes: it exceeded a limit, or its handler threw. No signature is learned from it. */
  readonly failure?: "oversize" | "thrown";
  /** Testers found that trusted code fails on it. It triggers no defence, and does not count against its caller. */
  readonly isBug?: true;
  /** The circuit breaker withheld it with this status, and gave it up later. */
  readonly withheldStatus?: number;
  /** Absent if it was stopped at admission. */
  readonly admittedAt?: number;
  readonly at: number;
  /** Held for review. The masters have not closed its ID. */
  readonly hold?: Hold;
}

/** L1, class `unqualified`: an invalid or unauthorised request without an ID. It causes no block or signature. */
export interface InvalidRequestRecord {
  readonly kind: "unqualified";
  readonly clientId: string;
  readonly address: string;
  readonly operation: string;
  readonly status: number;
  readonly problem: string;
  readonly detail: string;
  /** How many more like it were refused without a record since the last one. */
  readonly omitted: number;
  readonly at: number;
}

/** Clusters of one epoch as the regulator keeps them. */
export interface DomainRecord {
  readonly epoch: Epoch;
  readonly clusters: readonly { readonly from: ObjectClusterNumber; readonly to: ObjectClusterNumber }[];
  readonly holder: ServerName;
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** The wanted members, if they differ from the current ones. */
  readonly wanted?: readonly ServerName[];
  readonly settled: boolean;
}

/** The check that a circuit covers. */
export interface CircuitName {
  readonly applicationVersion: string;
  readonly operation: string;
  readonly check: string;
}

/** A circuit as it is journalled and shown. */
export interface Circuit extends CircuitName {
  readonly openedAt: number;
  readonly openUntil: number;
  readonly withheld: number;
}

export type LearningChange =
  | { readonly kind: "put"; readonly signature: LearnedSignature }
  | { readonly kind: "remove"; readonly id: string }
  | { readonly kind: "hits"; readonly counts: readonly (readonly [id: string, hits: SignatureHits])[] }
  | { readonly kind: "report"; readonly report: LearningReport };

/** Journal records. Replaying them in order rebuilds the regulator's state. */
export type RegulatorRecord =
  | AdmittedRecord
  /** Second and later attempts, before they are dispatched: attempt numbers never repeat. */
  | { readonly kind: "attempt"; readonly requestId: RequestId; readonly attempt: number }
  | VerifiedRecord
  | QuarantinedRecord
  | InvalidRequestRecord
  /** A held request is to be rejected: from here on it cannot be released. */
  | { readonly kind: "holdEnding"; readonly requestId: RequestId }
  /** The masters have closed the id of a held request. */
  | { readonly kind: "holdEnded"; readonly requestId: RequestId }
  /** Dropped from L3 without a dispatch, because the ID had its outcome before the window. */
  | { readonly kind: "withdrawn"; readonly requestId: RequestId }
  | {
      readonly kind: "blocked";
      readonly principal?: string;
      readonly address?: string;
      /** Absent if an administrator created the block. */
      readonly requestId?: RequestId;
      readonly reason: string;
      readonly at: number;
      /** Milliseconds since 1970; absent: until it is lifted. */
      readonly until?: number;
    }
  /** Without a request id all blocks of these names are lifted, else only those that the request caused. */
  | {
      readonly kind: "unblocked";
      readonly principal?: string;
      readonly address?: string;
      readonly requestId?: RequestId;
    }
  | {
      readonly kind: "signature";
      readonly signature: string;
      readonly operation: string;
      readonly inputDigest: Digest;
      readonly requestId: RequestId;
    }
  /** The retention horizon has moved: inputs and replies from before this time are dropped. */
  | { readonly kind: "erased"; readonly before: number; readonly seeds?: SeedGeneration }
  | ({ readonly kind: "requestsErased" } & ErasedRequests)
  | RepliesErasedRecord
  | { readonly kind: "signatureRevoked"; readonly signature: string }
  /** The application was at fault, so this quarantined request no longer counts against its sender. */
  | { readonly kind: "cleared"; readonly requestId: RequestId }
  | { readonly kind: "learning"; readonly change: LearningChange }
  | {
      readonly kind: "reviewed";
      readonly requestId: RequestId;
      readonly state: "released" | "confirmed" | "new";
      readonly order: string;
    }
  | ({ readonly kind: "fact" } & NumberedFact)
  | { readonly kind: "factsAcknowledged"; readonly through: number }
  | { readonly kind: "configuration"; readonly configuration: RegulatorConfigurationMessage }
  | { readonly kind: "genesisDone"; readonly applicationVersion: string }
  /** The version that admitted a withheld request was replaced: it is served by this one. */
  | { readonly kind: "passedOn"; readonly requestId: RequestId; readonly applicationVersion: string }
  /** Number of requests admitted by the version that the manager's command `order` selected. */
  | { readonly kind: "trial"; readonly order: number; readonly admitted: number }
  | { readonly kind: "breaker"; readonly circuit: Circuit }
  /** Decisions up to `through` are applied. `domains` was the placement, `heads` each cluster's last final change. */
  | {
      readonly kind: "placement";
      readonly through: Slot;
      readonly domains: readonly DomainRecord[];
      readonly heads: readonly (readonly [ObjectClusterNumber, Digest])[];
      /** Requests with an undecided change from an earlier epoch, if there are any. */
      readonly survivors?: readonly RequestId[];
    };

export interface SeedGeneration {
  /** The slot of the horizon with which it began. */
  readonly name: number;
  /** All of its requests are verified after this slot. */
  readonly after: number;
}

export interface TrafficRegulatorDependencies {
  readonly hasher: Hasher;
  readonly random: Random;
  /** Ed25519: true when `signature` (hexadecimal) over the 32 bytes of `digest` is by `publicKey`. Never throws. */
  verifySignature(publicKey: string, digest: Digest, signature: string): boolean;
  /** 32 fresh random bytes, 64 hexadecimal digits. */
  makeKey(): string;
  /**
   * A keyed hash of the same form, whose key outlasts restores and rotations. Without one, all seeds are random
   * and all request IDs plain. It returns undefined while the key cannot be read.
   */
  readonly deriveKey?: (text: string) => string | undefined;
  /** Without it, screening rules are reported as unsupported. */
  readonly compileExpression?: CompileExpression;
}

/** When a domain is overloaded, and how much must be known to split it. */
export interface OverloadRules {
  /** Number of concurrent requests at its holder. */
  readonly running: number;
  /** How long that load must be sustained, in milliseconds. */
  readonly sustainedMs: number;
  /** Minimum number of recent requests needed to plan a split. */
  readonly requestsMin: number;
}

export interface TrafficRegulatorConfiguration {
  readonly self: ServerName;
  readonly masters: readonly ServerName[];
  /** The cluster's initial version. It admits requests until the manager chooses another. */
  readonly application: RegulatedApplication;
  /** Other versions that are loaded from the start. */
  readonly otherVersions?: readonly RegulatedApplication[];
  /** Recipients of events and traffic counters; default `configuration-manager-1`. */
  readonly managers?: readonly ServerName[];
  /** Used until the manager sends a configuration, unless the journal holds one. */
  readonly initial?: RegulatorConfigurationMessage;
  /** No request is admitted under an earlier configuration, such as the one in a restored journal. */
  readonly configurationVersionMin?: number;
  /** How long a client waits before it gets 504, milliseconds; default 10 000. */
  readonly clientDeadlineMs?: number;
  /** Pending requests before 503; default `LIMITS.pendingRequestsMax`. */
  readonly pendingRequestsMax?: number;
  /** Pending requests of one client before 429; default `LIMITS.pendingRequestsPerClientMax`. */
  readonly pendingRequestsPerClientMax?: number;
  /** Scales the work in flight, so that few simulated callers fill the fair queue; default 1. */
  readonly windowScale?: number | undefined;
  /** How long replies are remembered, milliseconds since admission; default `LIMITS.idempotencyWindowMs`. */
  readonly windowMs?: number;
  /** Requests of one client within the window before 429; default `LIMITS.requestsPerClientPerWindowMax`. */
  readonly requestsPerClientPerWindowMax?: number;
  /** When part of a domain goes to an idle server; default `OVERLOAD`. */
  readonly overload?: OverloadRules;
  /** Replies kept in memory; older ones are fetched from the replicas again. Default 50 000. */
  readonly verifiedInMemoryMax?: number;
  /** Default `LIMITS.idempotencyKeysMax`. */
  readonly keysMax?: number;
}

export type LogName = "L1" | "L2" | "L3";

export interface TrafficRegulator
  extends CheckpointedCore<TrafficRegulatorInput, TrafficRegulatorEffect>,
    RegulatorStatus {
  /** Which log holds the request, and the state of its attempt while in L3. */
  describe(requestId: RequestId): { readonly log: LogName; readonly state: string } | undefined;
  /** The id of the client that has this key. */
  clientOf(credentialDigest: string): string | undefined;
  isBlocked(who: { readonly principal?: string; readonly address?: string }): boolean;
  placement(): readonly DomainRecord[];
}
