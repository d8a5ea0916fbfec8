/**
 * The externally visible record of a simulated cluster: clients' requests and responses, the masters' decisions, and
 * the bytes on the replicas' disks. Checkers read this and never the memory of a core.
 */
import type { Hasher, VersionRow } from "@redoubt/protocol";
import type { ChangeRecord, Digest, RegulatorFact, RequestId, ServerName, SlotDecisions } from "@redoubt/shared";
import type { BankInput } from "../bank.ts";
import type { LearningRecord } from "./learning-watch.ts";

export interface ClientOperation {
  readonly id: number;
  readonly client: string;
  readonly operation: string;
  readonly input: BankInput;
  /** Idempotency key. */
  readonly key: string;
  readonly invokedAt: number;
  /** Virtual milliseconds; undefined while unanswered. */
  completedAt: number | undefined;
  status: number | undefined;
  /** Reply text exactly as the client got it. */
  replyText: string | undefined;
  requestId: RequestId | undefined;
  /** The client was told at some point that the request is held for review. */
  held?: boolean;
  /** Times it was sent, the first included. */
  sent: number;
}

export interface StoredChange {
  /** From the execution server that made it, or from another replica. */
  readonly how: "accepted" | "fetched";
  readonly digest: Digest;
  readonly replyDigest: Digest;
  readonly record: ChangeRecord;
}

/** A reply released to a client, and the evidence that supported it at that moment. */
export interface Release {
  readonly requestId: RequestId;
  readonly at: number;
  /** Changes with this reply that were on some replica's disk. */
  readonly changes: readonly {
    readonly digest: Digest;
    readonly holders: ReadonlySet<ServerName>;
    /** Some master had applied the decision. */
    readonly verified: boolean;
    /** Its direct and indirect ancestors that no master had decided, and who held them. */
    readonly undecidedAncestors: readonly { readonly digest: Digest; readonly holders: ReadonlySet<ServerName> }[];
  }[];
}

/** A definite rejection of a request that was executed, and what the masters had decided by then. */
export interface Rejection {
  readonly requestId: RequestId;
  readonly at: number;
  readonly closed: boolean;
}

/** A request that some master has closed, and the replicas that had permanently fenced it by then. */
export interface Closing {
  readonly requestId: RequestId;
  readonly fencedBy: ReadonlySet<ServerName>;
  readonly faultsTolerated: number;
}

type Misbehaviour = Extract<RegulatorFact, { readonly kind: "misbehaviour" }>;

/**
 * The regulator's accusation of an honest server. `wrong-result`: it was confirmed faulty for a result that failed its
 * tests.
 */
export interface Accusation extends Pick<Misbehaviour, "server" | "component" | "confirmed" | "detail"> {
  readonly act: Misbehaviour["act"] | "wrong-result";
}

/** The synced part of a replica's disk at some moment, as strings. */
export interface JournalSnapshot {
  readonly server: ServerName;
  readonly texts: readonly string[];
}

export interface Observation {
  readonly operations: readonly ClientOperation[];
  /** The decisions that each incarnation of a master ("state-master-1/2") applied, in order. */
  readonly decisions: ReadonlyMap<string, readonly SlotDecisions[]>;
  /** The rows of verified versions that each incarnation of a master emitted for its database. */
  readonly versionRows: ReadonlyMap<string, readonly VersionRow[]>;
  readonly releases: readonly Release[];
  readonly rejections: readonly Rejection[];
  readonly closings: readonly Closing[];
  readonly learning?: LearningRecord;
  readonly accusations?: readonly Accusation[];
  /** Earlier states of replicas' disks; the last one of each replica is its disk at the end. */
  readonly snapshots: readonly JournalSnapshot[];
  /** Per replica, the change records on its disk, in disk order. */
  readonly stored: ReadonlyMap<ServerName, readonly StoredChange[]>;
  /** Replicas that misbehaved in this run: nothing is expected of them. */
  readonly faultyReplicas: ReadonlySet<ServerName>;
  /** Enough compromised processes lied in shadow runs that innocent clients may have been blocked. */
  readonly mayFrame?: boolean;
  /** The last slot decided when a replica lost its disk. It counts as faulty in epochs up to that slot. */
  readonly lostDisks?: ReadonlyMap<ServerName, number>;
  /** Executions that started for quarantined requests after their definite rejection, or while they were held (I10). */
  readonly executionsAfterRejection: readonly RequestId[];
  readonly digestReply: (status: number, bodyText: string) => Digest;
  readonly hasher: Hasher;
}

export interface Violation {
  /** "I1" … "I12", or "liveness". */
  readonly invariant: string;
  readonly detail: string;
}

export type Checker = (observation: Observation) => Violation[];

const longestOf = (decisions: Observation["decisions"]): readonly SlotDecisions[] =>
  [...decisions.values()].reduce<readonly SlotDecisions[]>(
    (best, stream) => ((stream.at(-1)?.slot ?? 0) > (best.at(-1)?.slot ?? 0) ? stream : best),
    [],
  );

/** The verified changes that wrote or refused, in decision order with their records, from the longest decision stream and any disk that has them. */
export function verifiedChanges(
  observation: Observation,
): { digest: Digest; requestId: RequestId; replyDigest: Digest; record: ChangeRecord | undefined }[] {
  const records = new Map<Digest, ChangeRecord>();
  for (const changes of observation.stored.values()) {
    for (const { digest, record } of changes) if (!records.has(digest)) records.set(digest, record);
  }
  return longestOf(observation.decisions).flatMap(({ decisions }) =>
    decisions.flatMap((decision) =>
      decision.kind === "verified" && !decision.readOnly
        ? [
            {
              digest: decision.change.digest,
              requestId: decision.change.requestId,
              replyDigest: decision.replyDigest,
              record: records.get(decision.change.digest),
            },
          ]
        : [],
    ),
  );
}
