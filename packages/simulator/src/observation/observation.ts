/**
 * The externally visible record of a simulated cluster: clients' requests and responses, the masters' decisions, and
 * the bytes on the replicas' disks. Checkers read this and never the memory of a core.
 */
import type { Hasher, SnapshotVersion, VersionRow } from "@redoubt/protocol";
import {
  type ChangeRecord,
  type Digest,
  type Epoch,
  isErased,
  type RegulatorFact,
  type RequestId,
  type ServerName,
  type Slot,
  type SlotDecisions,
  type SnapshotName,
  verifiedRequests,
} from "@redoubt/shared";
import type { BankInput } from "../bank.ts";
import type { DeploymentRecord } from "../cluster/deployment.ts";
import type { FailureRecord } from "./failure-watch.ts";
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

/** One entry of a batch on a disk. */
export interface StoredChange {
  /** From the execution server that made it, or from another replica. */
  readonly how: "accepted" | "fetched";
  /** Of its batch. */
  readonly digest: Digest;
  readonly replyDigest: Digest;
  readonly record: ChangeRecord;
}

/** A reply released to a client, and the evidence that supported it at that moment. */
export interface Release {
  readonly requestId: RequestId;
  readonly at: number;
  /** The batches with this reply that were on some replica's disk, or that were sent as read batches. */
  readonly changes: readonly {
    readonly digest: Digest;
    readonly epoch: Epoch;
    readonly members: readonly ServerName[];
    /** The replicas that stored it, or confirmed it if it is a read batch. */
    readonly holders: ReadonlySet<ServerName>;
    /** No master had verified some survivor of the settlement that began its epoch. */
    readonly precedesSurvivors: boolean;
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

/** A master's truncation of its log, and the masters that had stored the last truncated slot by then. */
export interface Truncation {
  readonly server: ServerName;
  readonly through: Slot;
  readonly storedBy: readonly ServerName[];
  /** The size of the smallest membership so far. */
  readonly fewestVoters: number;
}

type Misbehaviour = Extract<RegulatorFact, { readonly kind: "misbehaviour" }>;

/**
 * The regulator's accusation of an honest server. `wrong-result`: it was confirmed faulty for a result that failed its
 * tests.
 */
export interface Accusation extends Pick<Misbehaviour, "server" | "component" | "confirmed" | "detail"> {
  readonly act: Misbehaviour["act"] | "wrong-result";
}

/** What the regulator did to a client that never attacked. `blamed`: for a failed test, although an honest server ran the request. */
export interface Sanction {
  readonly kind: "blocked" | "quarantined" | "blamed";
  readonly client: string;
  readonly cause: string;
}

/** The synced part of a replica's disk at some moment, as strings. */
export interface JournalSnapshot {
  readonly server: ServerName;
  readonly texts: readonly string[];
}

/** What a replica's disk held when it confirmed an erasure, or at the end. */
export interface ErasedDisk {
  readonly server: ServerName;
  /** The number of erasures that it claimed to have finished. */
  readonly confirmed: number;
  /** Set at the end, unless a record is corrupt, which stops an erasure. */
  readonly isFinal: boolean;
  readonly changes: readonly StoredChange[];
  readonly snapshotFiles: readonly Uint8Array[];
}

export interface ObservedErasures {
  /** The digests of the plans that the manager approved. */
  readonly approved: ReadonlySet<Digest>;
  readonly disks: readonly ErasedDisk[];
}

export const hasMarker = ({ reply, writes }: ChangeRecord): boolean =>
  isErased(reply) || writes.some(({ bytes }) => isErased(bytes));

/** The snapshot that a replica's journal continues from at the end. */
export interface HeldSnapshot {
  /** 0 if it has none. */
  readonly slot: Slot;
  /** Undefined if the file does not match its digest. */
  readonly versions: readonly SnapshotVersion[] | undefined;
  /** The replica joined from it, and lacks the history before it. */
  readonly isJoin: boolean;
  /** The world flipped a bit in it, and it has not been repaired. */
  readonly isDamaged: boolean;
  /** All snapshots that the replica wrote itself. */
  readonly built: readonly (SnapshotName & { readonly erasures?: number })[];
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
  readonly truncations: readonly Truncation[];
  readonly learning?: LearningRecord;
  /** In worlds whose bank is public. */
  readonly failures?: FailureRecord;
  /** In worlds that change the board's indexes. */
  readonly deployment?: DeploymentRecord;
  /** In the board's worlds: the rows of each correct replica's local indexes. */
  readonly indexRows?: ReadonlyMap<ServerName, ReadonlyMap<string, Uint8Array>>;
  readonly accusations?: readonly Accusation[];
  readonly sanctions?: readonly Sanction[];
  /** Earlier states of replicas' disks; the last one of each replica is its disk at the end. */
  readonly snapshots: readonly JournalSnapshot[];
  /** Per replica, the entries of the batches on its disk, in disk order. */
  readonly stored: ReadonlyMap<ServerName, readonly StoredChange[]>;
  /** In worlds with erasures. */
  readonly erasures?: ObservedErasures;
  /** In worlds with retention. */
  readonly heldSnapshots?: ReadonlyMap<ServerName, HeldSnapshot>;
  /** The entries on disks that were lost in such a world. They may be the only copies of dropped history. */
  readonly formerlyStored?: readonly StoredChange[];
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

export const longestOf = (decisions: Observation["decisions"]): readonly SlotDecisions[] =>
  [...decisions.values()].reduce<readonly SlotDecisions[]>(
    (best, stream) => ((stream.at(-1)?.slot ?? 0) > (best.at(-1)?.slot ?? 0) ? stream : best),
    [],
  );

export interface VerifiedChange {
  readonly slot: Slot;
  /** Of its batch. */
  readonly digest: Digest;
  readonly requestId: RequestId;
  readonly replyDigest: Digest;
  readonly record: ChangeRecord | undefined;
}

/** Every entry of every verified batch, in order, from the longest decision stream and any disk that has the batch. */
export function verifiedChanges({ stored, formerlyStored = [], decisions }: Observation): VerifiedChange[] {
  const records = new Map<string, ChangeRecord>();
  for (const changes of [...stored.values(), formerlyStored]) {
    for (const { digest, record } of changes) {
      const name = digest + record.ticket.body.requestId;
      const known = records.get(name);
      if (!known || (hasMarker(known) && !hasMarker(record))) records.set(name, record);
    }
  }
  return longestOf(decisions)
    .flatMap(({ slot, decisions }) => decisions.map((decision) => ({ slot, decision })))
    .flatMap(({ slot, decision }) =>
      decision.kind === "verified" ? verifiedRequests(decision).map((request) => ({ slot, ...request })) : [],
    )
    .map(({ slot, change: { digest, requestId }, replyDigest }) => ({
      slot,
      digest,
      requestId,
      replyDigest,
      record: records.get(digest + requestId),
    }));
}

/**
 * Behind the retention horizon nobody knows whether a genesis request was verified, so a regulator that still has it
 * open runs it again. That run must find its objects, and write nothing.
 */
export function isRepeatedGenesis({ decisions }: Observation, { slot, record }: VerifiedChange): boolean {
  if (record?.ticket.body.operation !== "genesis" || record.writes.length > 0) return false;
  return longestOf(decisions).some((each) => each.slot < slot && each.decisions.some(({ kind }) => kind === "horizon"));
}
