/**
 * Tracks which stored versions replicas found corrupt, and which they have repaired, by record number in the replica's
 * journal. The state explorer shows these marks. They are bounded and kept in memory, and are rebuilt from the feed
 * after a manager restart.
 */

import { type DamageEvent, type FeedEventOf, type ServerName, trimOldest } from "@redoubt/shared";
import type { Logger } from "pino";
import type { ManagerDatabase } from "../../storage/database.ts";

const MARKS_MAX = 20_000;
/** How many feed events are read to restore the marks. */
const MARKS_RESTORED_MAX = 5_000;

export interface StorageMark {
  readonly server: ServerName;
  readonly record: number;
  readonly state: "corrupt" | "repaired";
  /** One of the objects of the record; empty when that is not known. */
  readonly object: string;
  readonly version: number;
}

export class StorageMarks {
  /** By server and record, the newest last. */
  readonly #marks = new Map<string, StorageMark>();

  take(server: ServerName, events: readonly Omit<DamageEvent, "number" | "identity" | "at">[]): void {
    for (const { state, record, object, version } of events) {
      const key = `${server} ${record}`;
      const before = this.#marks.get(key);
      this.#marks.delete(key);
      this.#marks.set(key, {
        server,
        record,
        state: state === "found" ? "corrupt" : "repaired",
        // The object's name may be known only at detection or only at repair.
        ...(object === "" && before ? { object: before.object, version: before.version } : { object, version }),
      });
    }
    trimOldest(this.#marks, MARKS_MAX);
  }

  /** Restores marks from feed events, given newest first. Marks since this process started take precedence. */
  restore(events: readonly FeedEventOf<"storage.damage">[]): void {
    const since = [...this.#marks.values()];
    this.#marks.clear();
    for (const { server, state, record, object, version } of events.toReversed())
      this.take(server, [{ state, record, object: object ?? "", version }]);
    for (const { server, state, record, object, version } of since)
      this.take(server, [{ state: state === "corrupt" ? "found" : "repaired", record, object, version }]);
  }

  of(server: ServerName, record: number | undefined): StorageMark["state"] | undefined {
    return record === undefined ? undefined : this.#marks.get(`${server} ${record}`)?.state;
  }

  /** The object's versions that are currently known to be unreadable on a server. */
  corruptVersions(server: ServerName, object: string): number[] {
    return [...this.#marks.values()]
      .filter((mark) => mark.server === server && mark.object === object && mark.state === "corrupt")
      .map(({ version }) => version);
  }
}

/**
 * Restores the marks from before this manager started. Only the state explorer uses them, so a failure is just logged.
 */
export async function restoreMarks(marks: StorageMarks, database: ManagerDatabase, log: Logger): Promise<void> {
  try {
    marks.restore(await database.persistently((store) => store.feed.newestOf("storage.damage", MARKS_RESTORED_MAX)));
  } catch (error) {
    log.warn({ error: error instanceof Error ? error.message : error }, "corruption records could not be restored");
  }
}
