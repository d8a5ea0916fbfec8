/** What the configuration manager receives, control messages aside. */
import type { ErasureStatusMessage } from "./erasure.ts";
import type { Attribution } from "../events/attribution.ts";
import type { VersionReference } from "../change.ts";
import type { Digest, Epoch, RequestId, ServerName, Slot } from "../ids.ts";
import type { MisbehaviourAct } from "../events/misbehaviour.ts";
import type { DryRunOutcome } from "./dry-run.ts";
import type { SignatureAnswerMessage, SignatureChangedFact } from "./learning.ts";
import type { RegulatorAnswer, RegulatorAnswerMessage } from "./regulator-queries.ts";
import type { IndexAuditedMessage } from "./index-audits.ts";
import type { DamageEvent } from "./state-master.ts";
import type { RetentionStatusMessage } from "./retention.ts";
import type { StreamMessage } from "./state-replica.ts";
import type { HistoryRecords } from "./history.ts";

/** Regulator → manager: numbered events, resent until acknowledged. */
export type RegulatorFactsMessage = {
  readonly kind: "regulatorFacts";
  readonly facts: readonly NumberedFact[];
  /** The number of the oldest event that the regulator still has. */
  readonly oldest: number;
};
export type NumberedFact = {
  readonly number: number;
  readonly at: number;
  readonly fact: RegulatorFact;
};
export type RegulatorFact =
  | {
      readonly kind: "quarantined";
      readonly requestId: RequestId;
      readonly attempt: number;
      readonly operation: string;
      readonly clientId: string;
      readonly host: string;
      readonly reason: string;
      readonly check: string;
      readonly detail: string;
      readonly executionServer: string;
      readonly payload: string;
      readonly state: "rejected" | "held";
      /** When the held request will be rejected, in milliseconds since 1970. */
      readonly heldUntil?: number;
      readonly evidence: Readonly<Record<string, unknown>>;
    }
  | {
      readonly kind: "quarantineChanged";
      readonly requestId: RequestId;
      /** Expired: it was held, and nobody released it in time. New: its review was reopened. */
      readonly state: "released" | "rejected" | "confirmed" | "expired" | "new";
      readonly order: string;
      /** Set if the release runs it. */
      readonly runsAs?: RequestId;
    }
  | {
      readonly kind: "hostBlocked";
      readonly principal?: string;
      readonly address?: string;
      /** Absent if an administrator created the block. */
      readonly requestId?: RequestId;
      readonly reason: string;
      /** Milliseconds since 1970; absent: until it is lifted. */
      readonly until?: number;
      /** Name of the command, which identifies who issued it. */
      readonly by?: string;
    }
  | {
      readonly kind: "hostUnblocked";
      readonly principal?: string;
      readonly address?: string;
      /** Only what this request caused was lifted; absent: every block of these names. */
      readonly requestId?: RequestId;
      readonly by?: string;
    }
  | {
      readonly kind: "blockWithheld";
      readonly address: string;
      /** The client is on the allow list; absent: the address is exempt. */
      readonly principal?: string;
      /** Neither is exempt, but an administrator has paused automatic blocking. */
      readonly isPaused?: true;
      /** The address is not exempt, but other established callers use it. */
      readonly isShared?: true;
      readonly requestId: RequestId;
      readonly reason: string;
    }
  | {
      readonly kind: "signatureLearned";
      readonly signature: string;
      readonly requestId: RequestId;
      readonly operation: string;
    }
  | SignatureChangedFact
  /** Shut this process down (or isolate it): the regulator gives it no more work (docs/internals/protocol.md §6). */
  | {
      readonly kind: "discardServer";
      readonly server: ServerName;
      readonly incarnation: string;
      readonly requestId: RequestId;
      readonly detector: "acceptance-test" | "checksum-vote" | "deadline" | "crash" | "refusal" | "reply-audit";
      readonly check: string;
      readonly detail: string;
    }
  /** The shadow run passed: the server, not the request, was at fault. */
  | {
      readonly kind: "serverConvicted";
      readonly server: ServerName;
      readonly incarnation: string;
      readonly requestId: RequestId;
      readonly evidence: string;
      /** The detector that found the failure, if a shadow run confirmed it. */
      readonly detector?: string;
    }
  /** The result of fault attribution, with its evidence. */
  | ({ readonly kind: "attributed" } & Attribution)
  /** An action that no correct server takes was refused. Reported again when the count has grown substantially. */
  | {
      readonly kind: "misbehaviour";
      readonly server: ServerName;
      readonly component: "execution-server" | "state-replica" | "acceptance-test-server";
      readonly incarnation: string;
      readonly act: MisbehaviourAct;
      readonly requestId: RequestId | null;
      readonly attempt: number;
      readonly ticketDigest: Digest | null;
      /** Changes in question; two that bear the server's signature are proof. */
      readonly changeDigests: readonly Digest[];
      readonly reporters: readonly ServerName[];
      /** Reported by t+1 members, or proved by signatures. */
      readonly confirmed: boolean;
      /** How often it was seen so far. */
      readonly count: number;
      readonly detail: string;
      /** Present if the act counts towards replacing a replica or an acceptance test server. */
      readonly accusation?: {
        /** The server's entry in the configuration's `generations` at the time. */
        readonly generation: number;
        /** The execution server process that may have caused it instead. Absent if the act is proved. */
        readonly alternative?: { readonly server: ServerName; readonly incarnation: string };
      };
    }
  | {
      readonly kind: "requestExonerated";
      readonly requestId: RequestId;
      readonly clientId: string;
      /** Exactly these signatures were removed; absent: those learned from this request. */
      readonly signatures?: readonly string[];
    }
  | {
      readonly kind: "breakerTripped";
      readonly applicationVersion: string;
      readonly operation: string;
      readonly check: string;
      /** The rollback target; absent if this version replaced none. */
      readonly previousVersion?: string;
      /** Number of earlier requests whose classification as malformed by this check was revoked. */
      readonly retracted: number;
      /** Set if the operation is in its canary period, when one failed request opens the circuit. */
      readonly fault?: { readonly requestId: RequestId; readonly detail: string };
    }
  | {
      readonly kind: "breakerClosed";
      readonly applicationVersion: string;
      readonly operation: string;
      readonly check: string;
      readonly cause: string;
    }
  /** Consecutive requests were late and nobody was at fault. No server is replaced, and fewer requests are admitted. */
  | { readonly kind: "machineSlow"; readonly operations: readonly string[] }
  /** Requests meet their deadlines again. */
  | { readonly kind: "machineSlowOver"; readonly operations: readonly string[] }
  | {
      readonly kind: "epochOpened";
      readonly epoch: Epoch;
      /** How many object clusters it covers. */
      readonly objectClusters: number;
      readonly holder: ServerName;
      readonly reason: string;
    };

/** Why a change will never be verified. */
export const changeEndCauses = [
  /** It failed the acceptance tests. */
  "failed",
  /** It follows an aborted change. */
  "follows",
  /** Its epoch was settled without it: too few members held it. */
  "unsettled",
  /** Another change was verified in its place. */
  "overtaken",
] as const;
export type ChangeEndCause = (typeof changeEndCauses)[number];

/** The decision that aborted a change. */
export interface ChangeEnd {
  readonly cause: ChangeEndCause;
  readonly slot: Slot;
  /** Milliseconds since 1970 by the proposing master's clock. */
  readonly at: number;
}

/** What one member knows of a change. */
export interface ChangeDescription {
  readonly digest: Digest;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly operation: string;
  readonly executionServer: ServerName;
  /** `read`: its request changes nothing, and this member has confirmed it. */
  readonly status: "pending" | "verified" | "invalid" | "read";
  /** Admission of its request, milliseconds since 1970. */
  readonly admittedAt: number;
  /** Its sender; absent for an invalid change. */
  readonly principal?: string;
  /** Set only for an invalid change. */
  readonly end?: ChangeEnd;
  readonly writes: readonly VersionReference[];
  /** Empty where reads were not asked for. */
  readonly reads: readonly VersionReference[];
}

export type ToConfigurationManager =
  | RegulatorFactsMessage
  | SignatureAnswerMessage
  | RegulatorAnswerMessage
  /** Also carries the effects of an applied decision. */
  | (Pick<RegulatorAnswer, "effects"> & {
      readonly kind: "logPage";
      readonly query: string;
      readonly entries: readonly Readonly<Record<string, unknown>>[];
      readonly counts: {
        readonly L1: number;
        readonly L2: number;
        readonly L3: number;
      };
    })
  | { readonly kind: "replayResult"; readonly query: string; readonly outcome: DryRunOutcome }
  /** The regulator's view of the application versions. */
  | {
      readonly kind: "applicationStatus";
      /** The version that admits requests, and the number of the manager's command that selected it (0 at first). */
      readonly current: string;
      readonly order: number;
      /** The `afterStep` of the last choice that came too late. */
      readonly refusedStep?: string;
      /** Null if the version replaced no other. */
      readonly trial: { readonly requests: number; readonly of: number } | null;
      /** Number of pending requests, by the version that admitted them. */
      readonly inProgress: Readonly<Record<string, number>>;
      /** When each operation was admitted last, milliseconds since 1970. */
      readonly lastUsed: Readonly<Record<string, number>>;
      readonly breakers: readonly {
        readonly applicationVersion: string;
        readonly operation: string;
        readonly check: string;
        readonly isOpen: boolean;
        readonly principals: number;
        readonly withheld: number;
        /** Milliseconds since 1970; 0: never. */
        readonly openedAt: number;
        readonly openUntil: number;
      }[];
    }
  | {
      readonly kind: "traffic";
      readonly counters: Readonly<Record<string, number>>;
    }
  | {
      readonly kind: "objectDescription";
      readonly query: string;
      readonly object: string;
      readonly versions: readonly {
        readonly number: number;
        readonly epoch: Epoch;
        readonly c1: Digest;
        readonly status: "pending" | "verified" | "invalid";
        readonly requestId: RequestId;
        readonly executionServer: ServerName;
        /** Number of its record in the replica's journal; absent for versions that are not verified. */
        readonly record?: number;
        /** Set only for an invalid version. */
        readonly end?: ChangeEnd;
        /** Set only for the version named by `bytesOf`. */
        readonly bytes?: string;
        /** When its value was erased, in milliseconds since 1970. */
        readonly erasedAt?: number;
      }[];
    }
  | {
      readonly kind: "changesDescription";
      readonly query: string;
      readonly changes: readonly ChangeDescription[];
    }
  | IndexAuditedMessage
  | { readonly kind: "historyRecords"; readonly query: string; readonly history: HistoryRecords }
  /** Primary master → manager: disk corruption that members found, for the administrator. */
  | {
      readonly kind: "storageEvents";
      readonly server: ServerName;
      readonly events: readonly DamageEvent[];
    }
  | {
      readonly kind: "metadata";
      readonly query: string;
      readonly answer: unknown;
    }
  | RetentionStatusMessage
  | ErasureStatusMessage
  | StreamMessage;
