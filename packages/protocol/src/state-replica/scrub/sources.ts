/** What a scrub and a new snapshot are computed from: the current snapshot, if any, and the records after it. */
import type { SnapshotName } from "@redoubt/shared";
import type { Replica } from "../context.ts";
import { recordsBefore } from "../storage/snapshot.ts";
import type { AbandonedRecords } from "../types.ts";

export interface HistorySources {
  readonly snapshot?: SnapshotName;
  /** Skipped, because nothing depends on them. */
  readonly abandoned: readonly AbandonedRecords[];
}

export function sourcesOf({ store, journal: { abandoned } }: Replica): HistorySources {
  const base = store.snapshot?.base;
  return base ? { snapshot: base.horizon, abandoned: [...recordsBefore(base), ...abandoned] } : { abandoned };
}
