/** What the manager exchanges with the regulator and the masters to change indexes (ADR 0046). */
import type { Slot } from "../ids.ts";

/** Accompanies each request of an index build. */
export type IndexStep = {
  /** The version choice that the manager takes to be in force. Under any other, the request is refused. */
  readonly order: number;
  /** Other requests are to wait, and this one is admitted only if none is running. Without it, they go on. */
  readonly pauses: boolean;
};

/** `object` could not be given its value of these unique fields, because `holder` has it. */
export type IndexConflict = {
  readonly object: string;
  readonly holder: string;
  readonly fields: readonly string[];
  /** Both had that value at one moment. Otherwise the holder may have changed since it was indexed. */
  readonly isDuplicate: boolean;
  /** Instead of `fields`: the invariant that the two violate. For a predicate, `holder` is the object itself. */
  readonly invariant?: string;
};

export type IndexBatchReply = {
  /** The version of the batch object that this step wrote. */
  readonly serial: number;
  /** How many of the names it has dealt with, from the first on. */
  readonly done: number;
  /** As they were before this step. */
  readonly conflicts: readonly IndexConflict[];
};

/** The objects with this prefix that have a verified version from a slot after `since`, by name. */
export type ChangedObjectsQuery = {
  readonly kind: "changed";
  readonly prefix: string;
  readonly since: Slot;
  /** The last name of the page before; empty for the first. */
  readonly after: string;
  readonly limit: number;
  /** The asker waits for this version of this object, so the master writes its database early until it has that. */
  readonly marker: string;
  readonly markerVersion: number;
};

export type ChangedObjects = {
  readonly markerVersion: number;
  /** The list covers at least the slots up to this one, which include the marker's version. */
  readonly slot: Slot;
  readonly objects: readonly string[];
  /** The slot that last wrote each. */
  readonly slots?: readonly Slot[] | undefined;
};
