/**
 * Finds deletions in the verified history and records them. Each replica reports the last slot in which it saw one, so
 * history is read only around deletions, and a service that deletes nothing pays for no reading at all.
 */
import type { DeletionKey, DeletionRow, SearchPosition } from "@redoubt/database";
import { isAbsent, REPAIR_OPERATION, type Slot } from "@redoubt/shared";
import { serialQueue } from "../../../runtime/async/promises.ts";
import type { Clock } from "../../cluster/jobs/clock.ts";
import { cursorOf, parseCursor } from "../history/cursor.ts";
import type { ChangeFacts, History } from "../history/stream-types.ts";
import type { HeldParts } from "./held.ts";
import type { PersonalTypes, Write } from "./personal-types.ts";

/** A service that deletes all the time has its history read at this interval. */
const READ_EVERY_MS = 5_000;
/** A position that has moved without a deletion is stored at this interval. */
const STORE_EVERY_MS = 60_000;

const none = (): boolean => false;

export interface ReplicaProgress {
  readonly appliedThrough: Slot;
  /** It has applied no deletion and no repair after this slot. */
  readonly lastDeletionSlot: Slot;
}

export interface DeletionParts extends HeldParts {
  readonly history: Pick<History, "read" | "start" | "end" | "cursorAt">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly types: () => PersonalTypes;
  /** What the replicas report, and how many of them include a correct one. */
  readonly replicas: () => { readonly reports: readonly ReplicaProgress[]; readonly quorum: number };
  /** Earlier deletions are left alone. */
  readonly since: () => number;
  /** The time of the cluster's last restore; 0 if there was none. */
  readonly restoredAt: number;
}

export class Deletions {
  /** Counts the changes of the recorded deletions. */
  revision = 0;
  readonly #parts: DeletionParts;
  readonly #serially = serialQueue();
  /** All deletions before this slot are recorded. */
  #slot: Slot | undefined;
  #stored = { slot: 0, atMs: Number.NEGATIVE_INFINITY };
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: DeletionParts) {
    this.#parts = parts;
  }

  /** To be called regularly. */
  poll(): Promise<void> {
    return this.#serially(async () => {
      const { replicas, clock } = this.#parts;
      if (replicas().reports.length === 0) return;
      const slot = await this.#skipQuiet();
      const isBehind = replicas().reports.some(({ lastDeletionSlot }) => lastDeletionSlot >= slot);
      if (isBehind && clock.monotonicMs() - this.#readAtMs >= READ_EVERY_MS) await this.#read(slot);
      else if (slot !== this.#stored.slot && clock.monotonicMs() - this.#stored.atMs >= STORE_EVERY_MS)
        await this.#store(slot);
    });
  }

  /** Resolves when every deletion and repair that has been answered is recorded. */
  catchUp(): Promise<void> {
    return this.#serially(async () => {
      const to = await this.#parts.history.end({ isComplete: true });
      await this.#read(await this.#skipQuiet(), to);
    });
  }

  async #skipQuiet(): Promise<Slot> {
    const slot = this.#slot ?? (await this.#open());
    const { reports, quorum } = this.#parts.replicas();
    const isNothingErased = this.#parts.types().erased.size === 0;
    const quiet = reports.filter(({ lastDeletionSlot }) => isNothingErased || lastDeletionSlot < slot);
    const applied = quiet.map(({ appliedThrough }) => appliedThrough).sort((one, other) => other - one);
    this.#slot = Math.max(slot, (applied[quorum - 1] ?? 0) + 1);
    return this.#slot;
  }

  /** A backup's database may be ahead of its journals, and the restored cluster uses those slots again. */
  async #open(): Promise<Slot> {
    const { database, since, restoredAt } = this.#parts;
    const stored = await database.answering(({ deletions }) => deletions.position());
    if (stored?.restoredAt === restoredAt) return stored.slot;
    const slot = stored ? Math.min(stored.slot, await this.#slotAt(restoredAt)) : await this.#slotAt(since());
    if (stored) await database.answering(({ deletions }) => deletions.removeFrom(slot));
    await this.#store(slot);
    return slot;
  }

  async #slotAt(time: number): Promise<Slot> {
    const { history } = this.#parts;
    const { cursor, droppedBefore } = await history.start();
    return parseCursor(time <= (droppedBefore ?? 0) ? cursor : await history.cursorAt(time)).slot;
  }

  async #read(first: Slot, to?: string): Promise<void> {
    const { history, clock } = this.#parts;
    this.#readAtMs = clock.monotonicMs();
    // Retention has dropped the past values of whatever was deleted before the horizon.
    const from = Math.max(first, parseCursor((await history.start()).cursor).slot);
    if (to !== undefined && parseCursor(to).slot <= from) return;
    const types = this.#parts.types();
    const [found, undone]: [DeletionRow[], DeletionKey[]] = [[], []];
    const watch = (change: ChangeFacts, writes: readonly Write[]): void => {
      const { at, position, requestId, principal, operation } = change;
      for (const deleted of types.deletedBy(change, writes))
        found.push({ ...deleted, deletedAt: new Date(at), slot: parseCursor(position).slot, requestId, principal });
      for (const { object, number, bytes } of operation === REPAIR_OPERATION ? writes : [])
        if (!isAbsent(bytes)) undone.push({ object, version: number - 1 });
    };
    const range = { job: "The search for deletions", from: cursorOf(from, 0), to, watch, select: none, objects: none };
    for await (const { cursor } of history.read(range)) {
      const { slot } = parseCursor(cursor);
      if (found.length + undone.length > 0) {
        await this.#store(slot, found.splice(0), undone.splice(0));
        this.revision++;
      }
      this.#slot = slot;
    }
  }

  async #store(slot: Slot, found: DeletionRow[] = [], undone: DeletionKey[] = []): Promise<void> {
    const { database, clock, holds, restoredAt } = this.#parts;
    // First, so that no crash hides an unusual number of them.
    if (found.length > 0)
      await holds.count(found.map(({ object, deletedAt }) => ({ object, deletedAt: deletedAt.getTime() })));
    const position: SearchPosition = { slot, restoredAt };
    await database.answering(({ deletions }) => deletions.record(position, found, undone));
    this.#stored = { slot, atMs: clock.monotonicMs() };
  }
}
