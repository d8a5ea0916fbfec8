/**
 * Plain row types that a state master writes to and reads from its database. Slots, epochs and version numbers are
 * bigint; digests and request IDs are 32 raw bytes.
 */

/**
 * Whether an object, or every object with this prefix, is a unique value. Those have no head row (ADR 0005): they are often
 * half of all objects, their names are random, and the console does not list them.
 */
export const isUniqueValue = (name: string): boolean => name.startsWith("$unique/");

/** The row of one decided Paxos slot; slots with nothing worth storing have none. */
export interface DecidedSlotRow {
  readonly slot: bigint;
  /** Time carried by the decided command: the same on every master. */
  readonly at: Date;
  readonly kinds: readonly string[];
  /** The commands, packed by the master; opaque to the store. */
  readonly payload: Uint8Array;
  /** The payload as another database stores it, which saves compressing it again. */
  readonly stored?: Uint8Array | undefined;
  /** `requestPrefix` of every request id in it. */
  readonly requestPrefixes: readonly bigint[];
  /** Execution servers whose versions it verified, each once. */
  readonly executionServers: readonly string[];
  /** Every object it decided about, each once; `ObjectHeadRow`s of the batch must name them too. */
  readonly objects: readonly string[];
  /**
   * For each object, the previous slot that names it (0 for none), if the caller knows; otherwise the store uses its
   * heads. A database filled from another's reduced rows cannot derive this itself.
   */
  readonly previousSlots?: readonly bigint[];
}

/** Newest known version of one object after a batch, however often the batch changed it. */
export interface ObjectHeadRow {
  readonly object: string;
  readonly number: bigint;
  readonly epoch: bigint;
  readonly requestId: Uint8Array;
  /** Last slot of the batch that names the object. */
  readonly slot: bigint;
}

export interface ObjectClusterRow {
  readonly cluster: number;
  readonly epoch: bigint;
  /** 0: none settled yet. */
  readonly settledEpoch: bigint;
  readonly holder: string | null;
  readonly members: readonly string[];
  readonly chainHead: Uint8Array | null;
  /** Slot that last changed the row. */
  readonly slot: bigint;
}

export interface PrimaryLeaseRow {
  readonly component: string;
  readonly server: string;
  readonly epoch: bigint;
  /** Slot that last changed the row. */
  readonly slot: bigint;
}

/** What applying some decided slots changes. Rows of slots that are applied already are ignored. */
export interface AppliedBatch {
  /** Every decided slot up to and including this one is covered by the batch or was applied before. */
  readonly throughSlot: bigint;
  /**
   * The applied slot that the caller expects. A database at another slot (restored from a backup) refuses the batch.
   */
  readonly afterSlot?: bigint;
  /**
   * The source database's retention state, which supplies the chain digest if its slots up to `reducedThrough` are
   * reduced. Ignored by a database that is already past that slot.
   */
  readonly base?: RetentionRow;
  /** Ascending. */
  readonly slots: readonly DecidedSlotRow[];
  /** Each object once. */
  readonly heads: readonly ObjectHeadRow[];
  /** Each object cluster once. */
  readonly clusters: readonly ObjectClusterRow[];
  /** Each component once. */
  readonly leases: readonly PrimaryLeaseRow[];
}

/** A decided slot as read from the database. */
export interface StoredSlot {
  readonly slot: bigint;
  readonly at: Date;
  readonly kinds: readonly string[];
  readonly payload: Uint8Array;
}

/** The point after which a database has reduced nothing; slot 0 and the year 1970 if it has reduced nothing at all. */
export interface RetentionRow {
  readonly reducedThrough: bigint;
  /** Newest time at which one of the reduced slots was decided. */
  readonly reducedAt: Date;
  /** The chain after `reducedThrough`, 32 bytes. */
  readonly chainDigest: Uint8Array;
  /** Slots up to this one may have been deleted, and cannot be served to a follower. Absent if none are. */
  readonly droppedThrough?: bigint;
}

/**
 * Returns the reduced payload, or undefined to delete the row. Called for old slots, including already reduced ones.
 */
export type Reduce = (slot: StoredSlot) => Uint8Array | undefined;

/** What one step did. */
export interface Reduction {
  /** Rows made smaller. */
  readonly reduced: number;
  readonly removed: number;
  readonly reducedThrough: bigint;
  readonly reducedAt: Date;
}

/** The newest version of an object with the time of the slot that decided it. */
export interface TimedHead extends ObjectHeadRow {
  /** Null when the slot's row is no longer kept. */
  readonly at: Date | null;
}

/** A search for slots that changed objects; results are newest first. */
export interface SlotSearch {
  /** Only slots with versions of this execution server. */
  readonly server?: string | undefined;
  /** Inclusive. */
  readonly from?: Date | undefined;
  /** Inclusive. */
  readonly to?: Date | undefined;
  /** Only slots older than this one (for the next page). */
  readonly before?: { readonly at: Date; readonly slot: bigint } | undefined;
  /** Only slots newer than this one: below it a database keeps only some. */
  readonly after?: bigint | undefined;
  readonly limit: number;
}

/** One step of the walk through an object's history. */
export interface HistoryStep extends StoredSlot {
  /** The slot before this one that names the object; null at the beginning of its history. */
  readonly previousSlot: bigint | null;
}

export interface MasterCounts {
  readonly appliedSlot: bigint;
  readonly decidedSlots: number;
  readonly objects: number;
  readonly objectClusters: number;
  readonly primaryLeases: number;
}

/** Digest of what a master holds; equal on two masters that applied the same slots and compare from the same one. */
export interface MasterDigest {
  readonly appliedSlot: bigint;
  /** Up to this slot, the digest covers only rows that hold the newest version of an object. */
  readonly comparedAfter: bigint;
  /** 64 hex digits over everything below. */
  readonly digest: string;
  /** 64 hex digits per table, to name where two masters differ. */
  readonly tables: Readonly<Record<string, string>>;
  readonly rows: Readonly<Record<string, number>>;
}

/** First 63 bits of a request id (at least 8 bytes), as the index keeps it. Two ids may share it. */
export function requestPrefix(requestId: Uint8Array): bigint {
  const view = new DataView(requestId.buffer, requestId.byteOffset, requestId.byteLength);
  return view.getBigUint64(0) >> 1n;
}
