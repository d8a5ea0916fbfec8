/** What the manager asks masters and replicas in order to read history (docs/internals/protocol.md §12). */
import type { StoredVersion, VersionReference } from "../change.ts";
import type { Digest, RequestId, Slot } from "../ids.ts";
import type { Mark } from "./retention.ts";

/** Batches, or versions, in one query. */
export const HISTORY_ITEMS_MAX = 256;

/** A listing with fewer objects is the last. */
export const LISTED_OBJECTS_MAX = 4_096;

/** Manager → master. */
export type HistoryQuestion =
  /** Answered with {@link HistoryBounds}. */
  | { readonly kind: "historyBounds"; readonly time?: number }
  /** Answered with {@link HistoryBounds} and the `roots` of this erasure and the following ones. */
  | { readonly kind: "erasureRoots"; readonly first: number }
  /** Answered with {@link HistoryOrder}. */
  | { readonly kind: "historyOrder"; readonly after: Slot }
  /** Answered with {@link VersionsAt}: the state before change `index` of the slot. */
  | {
      readonly kind: "versionsAt";
      readonly objects: readonly string[];
      /** Asks for an {@link ObjectListing} instead. */
      readonly listing?: { readonly prefix: string; readonly after: string };
      readonly slot: Slot;
      readonly index: number;
    };

export interface HistoryBounds {
  readonly decidedThrough: Slot;
  readonly horizon: Pick<Mark, "slot" | "at"> | null;
  /** The first slot that was decided at or after the time in the question. */
  readonly slotAtTime?: Slot;
}

/** A verified batch, by its digest and its first request. */
export interface DecidedBatch {
  readonly digest: Digest;
  readonly requestId: RequestId;
  readonly slot: Slot;
  readonly at: number;
  /** The digest of its bytes and its number of changes. A compacted slot has neither. */
  readonly content?: Digest;
  readonly changes?: number;
}

export interface HistoryOrder extends HistoryBounds {
  /** In serial order, and complete up to `through`. */
  readonly batches: readonly DecidedBatch[];
  readonly through: Slot;
}

export interface VersionsAt extends HistoryBounds {
  /** Null while this master's database has not reached the slot. Objects whose rows are compacted are left out. */
  readonly versions: readonly (VersionReference & { readonly slot: Slot; readonly writer?: RequestId })[] | null;
  readonly listing?: ObjectListing;
}

export interface ObjectListing {
  /** In order. They include deleted objects, and those created after the slot. */
  readonly names: readonly string[];
  /** For each name, the C1 of its newest version; null if that may be later than the slot. */
  readonly checksums: readonly (Digest | null)[];
}

export interface WantedVersion {
  readonly object: string;
  readonly number: number;
  /** A request that wrote this version or a later one. The search begins there instead of at the newest version. */
  readonly writer?: RequestId | undefined;
}

/** Manager → replica. */
export interface HistoryRead {
  /** A replica that has not applied this slot answers with nothing. */
  readonly slot: Slot;
  readonly batches: readonly Pick<DecidedBatch, "digest" | "requestId">[];
  readonly versions: readonly WantedVersion[];
  /** Objects whose newest verified versions are wanted instead. */
  readonly newest?: readonly string[];
}

/** `writer`: the search is not over, and continues from there. Null: the replica does not have the version. */
export type SoughtVersion = { readonly version: StoredVersion } | { readonly writer: RequestId } | null;

export interface HistoryRecords {
  /** The encoded batches that were asked for, up to the first that is missing or does not fit. */
  readonly batches: readonly Uint8Array[];
  /** One for each wanted version, or none at all. */
  readonly versions: readonly SoughtVersion[];
  /** The bytes whose hash is each version's C1, as far as they fit. Empty for an unknown object. */
  readonly newest?: readonly Uint8Array[];
}
