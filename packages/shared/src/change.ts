/**
 * The types on the request path: ticket, state change, batch and verdict (docs/internals/protocol.md §3). Object values travel as
 * canonical JSON, so the bytes that are hashed are the bytes that are stored.
 */
import type { Digest, Epoch, ObjectClusterNumber, RequestId, ServerName } from "./ids.ts";

/** One object cluster of a ticket: the epoch it names and the members of that epoch. */
export interface TicketCluster {
  readonly cluster: ObjectClusterNumber;
  readonly epoch: Epoch;
  readonly members: readonly ServerName[];
}

export type Profile = "optimized" | "basic";

/** What all tickets of a batch have in common. */
export interface Terms {
  /** Content address of the application bundle, or "genesis" for the internal request that creates initial objects. */
  readonly applicationVersion: string;
  /** The batch is a read batch: members confirm it, and neither store nor report it. */
  readonly readOnly: boolean;
  readonly executionServer: ServerName;
  readonly regulatorEpoch: Epoch;
  /**
   * The domain's lowest object cluster, which carries the epoch's chain. Changes from before batches list every object
   * cluster that they touch, in ascending order.
   */
  readonly clusters: readonly TicketCluster[];
  /** The cluster whose members test the change. */
  readonly home: ObjectClusterNumber;
  readonly profile: Profile;
  /** Optimized: t+1 members. Basic: the designated acceptance test server(s). */
  readonly testers: readonly ServerName[];
  /** Faults tolerated among the members (t of 2t+1). */
  readonly faultsTolerated: number;
  /** A regulator of data format 20 or earlier issued the tickets. None does any more, and the HMACs cover this field. */
  readonly isFormer?: true;
}

/** What the regulator allows one execution server to do for one attempt of one request (docs/internals/protocol.md §3). */
export interface TicketBody extends Terms {
  readonly requestId: RequestId;
  /** 1 for the first attempt. */
  readonly attempt: number;
  readonly operation: string;
  readonly inputDigest: Digest;
  readonly principal: string;
  /** Admission time, milliseconds since 1970; the same on every attempt. */
  readonly now: number;
  /** Seed of `context.id`; the same on every attempt. */
  readonly seed: Digest;
  /** Checked by execution server and regulator only, milliseconds since 1970. */
  readonly expiresAt: number;
  /** Present for a read that queries a local index. */
  readonly pin?: Pin;
}

/**
 * The state on which a read runs, as t+1 members found it at a read point (docs/internals/protocol.md §3). Only members have
 * the pages of a local index, so the execution server and the testers take the results of its queries from here.
 */
export interface Pin {
  /** JSON text, which the application's engine reads as {@link RESULTS_OBJECT}. */
  readonly results: string;
  /** All that the read may see. They need not be the newest versions any more. */
  readonly reads: readonly VersionReference[];
}

/** The name under which workers and test threads get a pin's results. No such object is stored. */
export const RESULTS_OBJECT = "$results";

export interface Ticket {
  readonly body: TicketBody;
  /** HMAC-SHA-256 of the ticket digest under each member's key. They are not stored. */
  readonly entries: Readonly<Record<ServerName, Digest>>;
  /** Present only in changes from before batches, which have their own layout and digests (`wire/legacy.ts`). */
  readonly mastersEntry?: Digest;
}

/** Identity of a version and its bytes. Number 0 with {@link ZERO_DIGEST} means "the object does not exist". */
export interface VersionReference {
  readonly object: string;
  readonly number: number;
  readonly epoch: Epoch;
  readonly c1: Digest;
}

/** Identity of a parent version (the object is the child's). */
export interface ParentReference {
  readonly number: number;
  readonly epoch: Epoch;
  readonly c1: Digest;
}

/** A new version as the execution server sends it. */
export interface VersionWrite {
  readonly object: string;
  readonly number: number;
  readonly epoch: Epoch;
  readonly parent: ParentReference;
  /** Canonical JSON text of the value. */
  readonly bytes: string;
}

/**
 * The place of a batch in its epoch's chain. Every journalled batch names the one before it (ADR 0034); serials order
 * everything, read batches too.
 */
export interface ChainLink {
  readonly cluster: ObjectClusterNumber;
  readonly epoch: Epoch;
  /** Serial of the holder's previous batch (read batches too) in this epoch; 0 for the first. */
  readonly predecessorSerial: number;
  /** Digest of the previous journalled batch of this cluster, in this or an earlier epoch; {@link ZERO_DIGEST} for the first ever. */
  readonly follows: Digest;
}

/** One request's state change with its reply: an entry of a batch (docs/internals/protocol.md §3). */
export interface ChangeRecord {
  readonly ticket: Ticket;
  /** Canonical JSON text of the input. */
  readonly input: string;
  /** Canonical JSON text of {status, body}. */
  readonly reply: string;
  readonly reads: readonly VersionReference[];
  readonly writes: readonly VersionWrite[];
  /** The serial number of its batch, 1 for the first in the epoch. */
  readonly serial: number;
  /** One per ticket cluster, in the ticket's order. */
  readonly links: readonly ChainLink[];
  /** Only in the first entry of a batch in which markers have replaced values (`erased-value.ts`). */
  readonly erasure?: BatchErasure;
}

/** What keeps a rewritten batch verifiable (docs/internals/protocol.md §15). */
export interface BatchErasure {
  /** The digest of the bytes that it had, which the batch digest covers. */
  readonly content: Digest;
  /** The last erasure that changed it; 0 for an aborted batch, which no decision names. */
  readonly number: number;
  /** The path from its digest to that erasure's Merkle root. */
  readonly proof: readonly Digest[];
}

/** The unit of replication, voting and settlement. Its entries have equal terms, serials and links. */
export type Batch = readonly [ChangeRecord, ...ChangeRecord[]];

/** What the masters learn of one entry of a batch. */
export interface ManifestEntry {
  readonly requestId: RequestId;
  readonly attempt: number;
  /** The admission time from the ticket. The exactly-once window runs from here. */
  readonly admittedAt: number;
  readonly replyDigest: Digest;
  /** Only changes from before batches name the parents. */
  readonly writes: readonly (VersionReference & { readonly parent?: ParentReference })[];
}

/** A batch without its inputs, replies and values. It travels as `bytes`, whose hash is the batch digest. */
export interface BatchSummary {
  readonly terms: Terms;
  readonly serial: number;
  readonly links: readonly ChainLink[];
  readonly manifest: readonly ManifestEntry[];
  readonly bytes: Uint8Array;
}

/** One object an execution server asked a member for, or named in its change. */
export interface LoggedAccess {
  readonly object: string;
  readonly mode: "fetch" | "read" | "write";
  readonly granted: boolean;
}

/** A confidential string that a change contains although its request does not name the owner. */
export interface Secret {
  /** Normalised. */
  readonly text: string;
  readonly object: string;
  readonly field: string;
}

/** Outcome of one acceptance test of one change by one tester. */
export type Verdict =
  | { readonly kind: "pass" }
  | { readonly kind: "fail"; readonly check: string; readonly detail: string }
  /** The test crashed or timed out, so the change is neither valid nor invalid (docs/internals/protocol.md §3). */
  | { readonly kind: "unable"; readonly detail: string };

/** A tester's verdict on a whole batch: the positions of the entries that have not passed, ascending. */
export type NotPassed = readonly number[];

/** A version as a member stores it. */
export interface StoredVersion {
  readonly object: string;
  readonly number: number;
  readonly epoch: Epoch;
  readonly parent: ParentReference;
  readonly requestId: RequestId;
  readonly bytes: string;
  readonly c1: Digest;
}

const areEqual = <Item>(
  some: readonly Item[],
  others: readonly Item[],
  isEqual: (one: Item, other: Item) => boolean,
): boolean =>
  some === others ||
  (some.length === others.length && some.every((item, index) => isEqual(item, others[index] as Item)));

const isSameCluster = (one: TicketCluster, other: TicketCluster): boolean =>
  one.cluster === other.cluster && one.epoch === other.epoch && areEqual(one.members, other.members, Object.is);

export const haveSameTerms = (one: Terms, other: Terms): boolean =>
  one.applicationVersion === other.applicationVersion &&
  one.readOnly === other.readOnly &&
  one.executionServer === other.executionServer &&
  one.regulatorEpoch === other.regulatorEpoch &&
  one.home === other.home &&
  one.profile === other.profile &&
  one.isFormer === other.isFormer &&
  one.faultsTolerated === other.faultsTolerated &&
  areEqual(one.testers, other.testers, Object.is) &&
  areEqual(one.clusters, other.clusters, isSameCluster);

const isSameLink = (one: ChainLink, other: ChainLink): boolean =>
  one.cluster === other.cluster &&
  one.epoch === other.epoch &&
  one.predecessorSerial === other.predecessorSerial &&
  one.follows === other.follows;

export const belongTogether = (one: ChangeRecord, other: ChangeRecord): boolean =>
  one.serial === other.serial &&
  areEqual(one.links, other.links, isSameLink) &&
  haveSameTerms(one.ticket.body, other.ticket.body);

const sizeOfReads = (reads: readonly VersionReference[]): number =>
  reads.reduce((size, { object }) => size + 52 + object.length, 0);

export const sizeOfPin = (pin: Pin | undefined): number => (pin ? pin.results.length + sizeOfReads(pin.reads) : 0);

/** The size of an entry as `LIMITS.batchBytesMax` counts it: about its encoded bytes. */
export function sizeOfEntry({
  ticket,
  input,
  reply,
  reads,
  writes,
}: Pick<ChangeRecord, "ticket" | "input" | "reply" | "reads" | "writes">): number {
  let size = 160 + input.length + reply.length + sizeOfPin(ticket.body.pin) + sizeOfReads(reads);
  for (const { object, bytes } of writes) size += 72 + object.length + bytes.length;
  return size;
}

/** The epoch that a ticket names. */
export const epochOf = ({ clusters }: Pick<Terms, "clusters">): Epoch => clusters[0]?.epoch ?? 0;

export const membersOf = ({ clusters }: Pick<Terms, "clusters">): readonly ServerName[] => clusters[0]?.members ?? [];

export const isSameVersion = (one: ParentReference, other: ParentReference): boolean =>
  one.number === other.number && one.epoch === other.epoch && one.c1 === other.c1;
