/**
 * The one reader of history (docs/internals/protocol.md §12).
 *
 *   masters ──order, digests──▶ one replica ──batches──▶ checked ──▶ values added ──▶ pages of changes
 */
import { setTimeout as pause } from "node:timers/promises";
import {
  type DecidedBatch,
  HISTORY_ITEMS_MAX,
  type HistoryOrder,
  type ObjectListing,
  type Slot,
} from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { StateLink } from "../../links/state-link.ts";
import type { HistoryHold } from "../../cluster/retention/types.ts";
import { ChangeValues, type PlacedRecord } from "./change-values.ts";
import { comparePlaces, cursorAfterSlot, cursorOf, type Place, parseCursor } from "./cursor.ts";
import { DecidedOrder, droppedHistory, type Listing } from "./decided-order.ts";
import { describeErased } from "./erased-values.ts";
import { awaitPendingChanges, COMPLETE_WAIT_MS } from "./pending-changes.ts";
import type {
  History,
  HistoryCursor,
  HistoryPage,
  HistoryRange,
  HistoryStart,
  HistoryValue,
  ValuePage,
} from "./stream-types.ts";
import { readPages } from "./value-pages.ts";
import { type NeededVersion, type RecordSources, VerifiedRecords } from "./verified-records.ts";

/** A page takes no further batch once it has this many changes. */
const PAGE_CHANGES = 1_024;
/** While the cluster serves requests, a reader pauses after each page for this share of the time that the page took. */
const PAUSE_SHARE = 0.4;
const PAUSE_MS_MAX = 1_000;

export interface HistoryParts extends RecordSources {
  readonly state: Pick<StateLink, "masters" | "ask" | "replicas" | "readHistory" | "pendingOn">;
  readonly hasTraffic: () => boolean;
}

export class HistoryReader implements History {
  readonly #state: HistoryParts["state"];
  readonly #order: DecidedOrder;
  readonly #records: VerifiedRecords;
  readonly #hasTraffic: () => boolean;
  readonly #holds = new Set<HistoryHold>();

  constructor(parts: HistoryParts) {
    this.#state = parts.state;
    this.#order = new DecidedOrder(parts.state);
    this.#records = new VerifiedRecords(parts, (erasure) => this.#order.erasureRoot(erasure));
    this.#hasTraffic = parts.hasTraffic;
  }

  get holds(): HistoryHold[] {
    return [...this.#holds];
  }

  hold(job: string, from: HistoryCursor): () => void {
    const hold = { job, slot: parseCursor(from).slot };
    this.#holds.add(hold);
    return () => void this.#holds.delete(hold);
  }

  async start(): Promise<HistoryStart> {
    const { horizon } = await this.#order.bounds();
    return { cursor: cursorAfterSlot(horizon?.slot ?? 0), droppedBefore: horizon?.at ?? null };
  }

  async end({ isComplete = false } = {}): Promise<HistoryCursor> {
    if (!(await awaitPendingChanges(this.#state, isComplete ? COMPLETE_WAIT_MS : undefined)) && isComplete)
      throw new AdministrationError(
        "unavailable",
        "The masters have not verified all answered requests yet, so the result would lack them. Try again when they have caught up.",
      );
    return cursorAfterSlot((await this.#order.bounds()).decidedThrough);
  }

  async cursorAt(time: number): Promise<HistoryCursor> {
    return cursorOf(await this.#order.slotAt(time), 0);
  }

  async *read(range: HistoryRange): AsyncGenerator<HistoryPage, void> {
    const release = this.hold(range.job, range.from ?? cursorAfterSlot(0));
    try {
      const { from, to } = await this.#placesOf(range);
      const values = new ChangeValues(this.#records, range);
      const yields = (): boolean => !range.isUrgent && this.#hasTraffic();
      let startedAt = performance.now();
      for await (const { placed, next } of readAhead(this.#recordsBetween(from, to), yields)) {
        range.signal?.throwIfAborted();
        yield { changes: await values.changesOf(placed), cursor: cursorOf(next.slot, next.index) };
        if (comparePlaces(next, to) < 0 && yields())
          await pause(Math.min(PAUSE_MS_MAX, PAUSE_SHARE * (performance.now() - startedAt)));
        startedAt = performance.now();
      }
    } catch (error) {
      throw await this.#explained(error, range.from);
    } finally {
      release();
    }
  }

  /** A horizon that was already moving when the job began may have passed it. */
  async #explained(error: unknown, from: HistoryCursor | undefined): Promise<unknown> {
    if (!(error instanceof AdministrationError) || error.code !== "unavailable" || from === undefined) return error;
    const horizon = (await this.#order.bounds().catch(() => undefined))?.horizon;
    return horizon && horizon.slot >= parseCursor(from).slot ? droppedHistory(horizon.at) : error;
  }

  async #placesOf(range: Pick<HistoryRange, "from" | "to">): Promise<{ from: Place; to: Place }> {
    const { decidedThrough, horizon } = await this.#order.bounds();
    const end = { slot: decidedThrough + 1, index: 0 };
    const from = parseCursor(range.from ?? cursorAfterSlot(horizon?.slot ?? 0));
    const to = range.to === undefined ? end : parseCursor(range.to);
    if (horizon && from.slot <= horizon.slot) throw droppedHistory(horizon.at);
    if (comparePlaces(from, end) > 0 || comparePlaces(to, end) > 0)
      throw new AdministrationError(
        "invalid",
        "cursor: it is beyond the end of this cluster's history. It comes from another cluster, or from before a restore.",
        "cursor",
      );
    return { from, to: comparePlaces(from, to) > 0 ? from : to };
  }

  async *#orderOf(firstSlot: Slot, lastSlot: Slot): AsyncGenerator<HistoryOrder, void> {
    for (let slot = firstSlot; slot <= lastSlot;) {
      const order = await this.#order.from(slot);
      yield order;
      slot = order.through + 1;
    }
  }

  /** Yields at least once. */
  async *#recordsBetween(from: Place, to: Place): AsyncGenerator<{ placed: PlacedRecord[]; next: Place }, void> {
    const lastSlot = to.index === 0 ? to.slot - 1 : to.slot;
    let next: Place = { slot: from.slot, index: 0 };
    for await (const { batches, through } of readAhead(this.#orderOf(from.slot, lastSlot))) {
      for (let open = batches.filter(({ slot }) => slot <= lastSlot); open.length > 0;) {
        const fetched = await this.#records.batches(pageOf(open));
        const placed: PlacedRecord[] = [];
        for (const [position, batch] of fetched.entries()) {
          const { slot, at } = open[position] as DecidedBatch;
          let index = slot === next.slot ? next.index : 0;
          for (const record of batch) {
            const each = { slot, index: index++, at, record };
            if (comparePlaces(each, from) >= 0 && comparePlaces(each, to) < 0) placed.push(each);
          }
          next = { slot, index };
        }
        open = open.slice(fetched.length);
        if (placed.length > 0) yield { placed, next: comparePlaces(next, to) < 0 ? next : to };
      }
      next = { slot: through + 1, index: 0 };
    }
    yield { placed: [], next: to };
  }

  async valuesAt(objects: readonly string[], cursor: HistoryCursor): Promise<Map<string, HistoryValue>> {
    const release = this.hold("A look-up of old values", cursor);
    try {
      const { from: place } = await this.#placesOf({ from: cursor });
      const names = [...new Set(objects)];
      const versions: (NeededVersion & { readonly slot: Slot })[] = [];
      for (let first = 0; first < names.length; first += HISTORY_ITEMS_MAX)
        versions.push(...(await this.#order.versionsAt(names.slice(first, first + HISTORY_ITEMS_MAX), place)));
      // Versions of one slot share their journal records.
      const stored = versions.filter(({ number }) => number > 0).sort((one, other) => one.slot - other.slot);
      const bytes = await this.#records.versions(stored, stored.at(-1)?.slot ?? 0);
      const values = new Map<string, HistoryValue>();
      for (const each of versions) values.set(each.object, { number: each.number, bytes: bytes.get(each) ?? null });
      await this.#addReplaced(values, new Set(names.filter((object) => !values.has(object))), cursor);
      return values;
    } catch (error) {
      throw await this.#explained(error, cursor);
    } finally {
      release();
    }
  }

  /** The caller holds the cursor. */
  async *pagesAt(prefix: string, cursor: HistoryCursor, after = ""): AsyncGenerator<ValuePage, void> {
    const { from: place } = await this.#placesOf({ from: cursor });
    const read = async (listed: ObjectListing): Promise<ValuePage> => {
      const values = await this.#records.newest(listed);
      const others = listed.names.filter((_, at) => values[at] === undefined);
      const found = others.length === 0 ? undefined : await this.valuesAt(others, cursor);
      const [erased] = others.flatMap((object) => describeErased(object, found?.get(object)?.bytes) ?? []);
      if (erased)
        throw new AdministrationError("refused", `The state of that time includes ${erased}. Start from a later time.`);
      return listed.names.map((object, at) => [object, values[at] ?? found?.get(object)?.bytes ?? null]);
    };
    const list = (last: string): Promise<Listing> => this.#order.list(prefix, last, place);
    yield* readPages({ list, read }, after);
  }

  /** For objects that changed in slots which the masters have compacted: the value that the next write replaced. */
  async #addReplaced(values: Map<string, HistoryValue>, open: Set<string>, from: HistoryCursor): Promise<void> {
    if (open.size === 0) return;
    const objects = (object: string): boolean => open.has(object);
    for await (const { changes } of this.read({ job: "A look-up of old values", from, objects, withoutReads: true })) {
      for (const { object, number, before } of changes.flatMap(({ writes }) => writes))
        if (open.delete(object)) values.set(object, { number: number - 1, bytes: before });
      if (open.size === 0) return;
    }
    throw new AdministrationError("unavailable", `The history of ${[...open][0]} cannot be read at the moment.`);
  }
}

function pageOf(batches: readonly DecidedBatch[]): DecidedBatch[] {
  const page: DecidedBatch[] = [];
  let changes = 0;
  for (const batch of batches) {
    if (page.length === HISTORY_ITEMS_MAX || changes >= PAGE_CHANGES) break;
    page.push(batch);
    changes += batch.changes ?? 1;
  }
  return page;
}

/** Asks for the next item while the caller works on this one, unless that would fill a pause. */
async function* readAhead<Item>(
  items: AsyncIterator<Item, void>,
  isPausing: () => boolean = () => false,
): AsyncGenerator<Item, void> {
  for (let item = await items.next(); !item.done;) {
    const next = isPausing() ? undefined : items.next();
    // The caller may leave before it needs the item.
    next?.catch(() => undefined);
    yield item.value;
    item = await (next ?? items.next());
  }
}
