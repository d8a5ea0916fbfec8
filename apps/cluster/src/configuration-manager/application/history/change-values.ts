/**
 * Adds to each change the values that it read and replaced. Most were written or read earlier in the same stream, and
 * the others are fetched.
 */
import {
  type ChangeRecord,
  epochOf,
  erasedAtOf,
  type ParentReference,
  RecentlyUsed,
  type RequestId,
} from "@redoubt/shared";
import { cursorOf, type Place } from "./cursor.ts";
import type { HistoryChange, HistoryRange, HistoryValue, HistoryWrite } from "./stream-types.ts";
import type { NeededVersion, VerifiedRecords } from "./verified-records.ts";

const CACHE_CHARACTERS_MAX = 32 * 1024 * 1024;
const ENTRY_CHARACTERS = 128;

export interface PlacedRecord extends Place {
  readonly at: number;
  readonly record: ChangeRecord;
}

/** `bytes` is undefined until it is fetched. */
interface Known {
  readonly number: number;
  bytes: string | null | undefined;
}

type Writable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

interface Missing {
  readonly version: Writable<NeededVersion>;
  readonly waiting: ((bytes: string) => void)[];
}

const ABSENT: Known = { number: 0, bytes: null };

export class ChangeValues {
  readonly #records: Pick<VerifiedRecords, "versions">;
  readonly #range: HistoryRange;
  /** Each object's newest version at this point of the stream. A verified version is identified by its number. */
  readonly #known = new RecentlyUsed<string, Known>(CACHE_CHARACTERS_MAX);
  readonly #missing = new Map<Known, Missing>();

  constructor(records: Pick<VerifiedRecords, "versions">, range: HistoryRange) {
    this.#records = records;
    this.#range = range;
  }

  /** Call with consecutive parts of the stream. */
  async changesOf(placed: readonly PlacedRecord[]): Promise<HistoryChange[]> {
    const { select, objects } = this.#range;
    const changes: HistoryChange[] = [];
    for (const each of placed) {
      const { record } = each;
      const change = factsOf(each);
      this.#range.watch?.(change, record.writes);
      if (!select || select(change, record.writes)) changes.push(this.#withValues(change, record));
      for (const { object, number, bytes } of record.writes)
        if (!objects || objects(object)) this.#remember(object, { number, bytes });
    }
    if (this.#missing.size > 0) await this.#fetchMissing(placed.at(-1)?.slot ?? 0);
    this.#known.trim();
    return changes;
  }

  #remember(object: string, known: Known): void {
    this.#known.set(object, known, ENTRY_CHARACTERS + object.length + (known.bytes?.length ?? 0));
  }

  #withValues(change: ReturnType<typeof factsOf>, { reads, writes }: ChangeRecord): HistoryChange {
    const { objects, withoutReads } = this.#range;
    for (const reference of withoutReads ? [] : reads) {
      const { object, number } = reference;
      if (objects && !objects(object)) continue;
      const known = this.#lookUp(object, reference);
      const read = { object, number, bytes: known.bytes ?? null };
      if (known.bytes === undefined) this.#await(known, (bytes) => Object.assign(read, { bytes }));
      change.reads.push(read);
    }
    for (const { object, number, parent, bytes: after } of writes) {
      if (objects && !objects(object)) continue;
      const known = this.#lookUp(object, parent);
      const write = { object, number, before: known.bytes ?? null, after };
      if (known.bytes === undefined) this.#await(known, (before) => Object.assign(write, { before }), change.requestId);
      change.writes.push(write);
    }
    return change;
  }

  #lookUp(object: string, { number, epoch, c1 }: ParentReference): Known {
    if (number === 0) return ABSENT;
    const cached = this.#known.get(object);
    if (cached?.number === number) return cached;
    const known: Known = { number, bytes: undefined };
    this.#remember(object, known);
    this.#missing.set(known, { version: { object, number, epoch, c1 }, waiting: [] });
    return known;
  }

  /** `replacedBy` lets a replica find the version without walking back from the newest. */
  #await(known: Known, take: (bytes: string) => void, replacedBy?: RequestId): void {
    const missing = this.#missing.get(known) as Missing;
    missing.waiting.push(take);
    missing.version.writer ??= replacedBy;
  }

  async #fetchMissing(slot: number): Promise<void> {
    const needed = [...this.#missing.values()].map(({ version }) => version);
    const found = await this.#records.versions(needed, slot);
    for (const [known, { version, waiting }] of this.#missing) {
      const bytes = found.get(version) as string;
      known.bytes = bytes;
      for (const take of waiting) take(bytes);
      if (this.#known.get(version.object) === known) this.#remember(version.object, known);
    }
    this.#missing.clear();
  }
}

function factsOf({ slot, index, at, record: { ticket, input, reply } }: PlacedRecord) {
  const { requestId, attempt, operation, principal, now, seed, applicationVersion, executionServer } = ticket.body;
  const erasedAt = erasedAtOf(reply);
  return {
    position: cursorOf(slot, index),
    cursor: cursorOf(slot, index + 1),
    at,
    requestId,
    attempt,
    operation,
    principal,
    now,
    seed,
    applicationVersion,
    executionServer,
    epoch: epochOf(ticket.body),
    input,
    reply,
    ...(erasedAt !== undefined && { erasedAt }),
    reads: [] as (HistoryValue & { readonly object: string })[],
    writes: [] as HistoryWrite[],
  };
}
