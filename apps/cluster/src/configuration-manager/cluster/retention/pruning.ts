/** Keeps the manager's database from growing with the age of the cluster (docs/operate/retention.md#the-managers-records). */
import type { ManagerDatabase } from "../../storage/database.ts";
import type { ManagerFeed } from "../../storage/feed.ts";
import { DAY_MS } from "./holds/deletion-rate.ts";
import type { Holds } from "./holds/holds.ts";

/** After an upgrade from 0.4.0 or earlier, or a restore, administrators have this long to place a hold on old records. @limit Retention */
const PRUNING_GRACE_MS = 30 * DAY_MS;

interface PruningParts {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly feed: Pick<ManagerFeed, "prune">;
  readonly holds: Pick<Holds, "pruning">;
}

/** @param since when the cluster got holds, or was last restored, which loses those that were placed after the backup */
export function pruneRecords({ database, feed, holds }: PruningParts, since: number): Promise<void> {
  return holds.pruning(async (heldFrom) => {
    await feed.prune(heldFrom);
    if (Date.now() < since + PRUNING_GRACE_MS) return;
    await database.answering((store) => store.oldRecords.prune(new Date(), heldFrom));
  });
}
