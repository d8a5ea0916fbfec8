/**
 * A state master's Postgres queries for the state explorer: histories, heads, searches and request outcomes. Rows serve
 * as an index; versions are read from the packed slots. Every result is limited and unpacks little more than it
 * returns, because one slot of a busy cluster holds hundreds of versions.
 */
import { type MasterStore, requestPrefix, type RetentionRow, type StoredSlot } from "@redoubt/database";
import type { VersionRow } from "@redoubt/protocol";
import {
  type Decision,
  type Epoch,
  type MetadataQueryMessage,
  type RequestId,
  verifiedRequests,
  type VersionCursor,
  type VersionSearch,
  withoutSummary,
} from "@redoubt/shared";
import { requestIdsOf } from "./master-rows.ts";
import { unpackPayload } from "./reduced-slots.ts";
import type { PackedSlot } from "./slot-payload.ts";

const HISTORY_MAX = 200;
const HEADS_MAX = 500;
const VERSIONS_MAX = 500;
const EPOCHS_REMEMBERED_MAX = 2_048;
/** How many slots the first query and later ones fetch. One slot usually fills a page. */
const SLOTS_FIRST = 4;
const SLOTS_NEXT = 32;

const unpack = (slot: StoredSlot): PackedSlot => unpackPayload(slot.payload);

/** One version in an object's history or in what a search found. */
export interface VersionEntry extends VersionRow {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly slot: number;
}

/**
 * The point from which a master keeps full history. Before it, only each object's newest version is kept (ADR 0022).
 */
export interface Kept {
  readonly after: number;
  /** When the newest compacted slot was decided, in milliseconds since 1970; null if nothing is compacted. */
  readonly at: number | null;
}

export const keptBy = ({ reducedThrough, reducedAt }: RetentionRow): Kept => ({
  after: Number(reducedThrough),
  at: reducedThrough === 0n ? null : reducedAt.getTime(),
});

export interface ObjectVersions {
  readonly versions: VersionEntry[];
  /** Older versions existed, but this master no longer keeps them. */
  readonly isCut: boolean;
}

/**
 * An object's verified versions, newest first; only those before a given number and slot, if specified.
 * @param newest the slot of its head, if that is not in the database
 */
export async function objectHistory(
  store: Pick<MasterStore, "objectHistory">,
  { object, limit = HISTORY_MAX, before }: Extract<MetadataQueryMessage["about"], { kind: "object" }>,
  newest?: number,
): Promise<ObjectVersions> {
  const wanted = Math.min(limit, HISTORY_MAX);
  const entries: VersionEntry[] = [];
  const start = before?.slot ?? newest;
  let from = start === undefined ? undefined : BigInt(start);
  let isOlderNamed = before ? before.number > 1 : newest !== undefined;
  // Most slots hold one version of an object, but many of a hot one. Fetch a few slots first, then as many as there are
  // versions missing.
  for (let slots = SLOTS_FIRST; ; slots = wanted - entries.length) {
    const steps = await store.objectHistory(object, slots, from);
    for (const step of steps) {
      const place = { at: step.at.getTime(), slot: Number(step.slot) };
      const inSlot = unpack(step).rows.versions.filter(
        (version) => version.object === object && (before === undefined || version.number < before.number),
      );
      for (const version of inSlot.reverse()) if (entries.length < wanted) entries.push({ ...version, ...place });
    }
    const previous = steps.at(-1)?.previousSlot ?? undefined;
    if (entries.length >= wanted) return { versions: entries, isCut: false };
    if (steps.length > 0 && previous === undefined) return { versions: entries, isCut: false };
    // The history is truncated if the oldest row found, or the previous page, refers to an older slot.
    if (steps.length < slots) return { versions: entries, isCut: steps.length > 0 || isOlderNamed };
    from = previous;
    isOlderNamed = true;
  }
}

/** Everything decided about a request id, oldest first. */
export async function requestHistory(
  store: MasterStore,
  requestId: RequestId,
): Promise<{ slot: number; at: number; decisions: Decision[]; versions: VersionRow[] }[]> {
  const slots = await store.requestOutcome(requestPrefix(Buffer.from(requestId, "hex")));
  return slots.flatMap((step) => {
    const { decisions, rows } = unpack(step);
    const about = decisions
      .filter((decision) => requestIdsOf([decision]).has(requestId))
      .map((decision) => narrowed(decision, requestId));
    const versions = rows.versions.filter((version) => version.requestId === requestId);
    return about.length > 0 ? [{ slot: Number(step.slot), at: step.at.getTime(), decisions: about, versions }] : [];
  });
}

/** Caches when epochs were opened. An epoch is numbered by its opening slot, whose time never changes. */
export class OpeningTimes {
  readonly #known = new Map<Epoch, number>();

  async addTo<Entry extends { readonly epoch: Epoch }>(
    store: Pick<MasterStore, "slotsAfter"> | undefined,
    entries: readonly Entry[],
  ): Promise<(Entry & { readonly openedAt: number | null })[]> {
    for (const { epoch } of entries) {
      if (!store || epoch === 0 || this.#known.has(epoch)) continue;
      const [slot] = await store.slotsAfter(BigInt(epoch) - 1n, 1);
      if (slot?.slot === BigInt(epoch)) this.#known.set(epoch, slot.at.getTime());
    }
    for (const epoch of this.#known.keys()) if (this.#known.size > EPOCHS_REMEMBERED_MAX) this.#known.delete(epoch);
    return entries.map((entry) => ({ ...entry, openedAt: this.#known.get(entry.epoch) ?? null }));
  }
}

/** The newest version of an object, for the explorer's list. */
export interface ObjectHeadEntry {
  readonly object: string;
  readonly number: number;
  readonly epoch: number;
  readonly status: "pending" | "verified" | "invalid";
  readonly requestId: RequestId;
  /** Milliseconds since 1970; 0 when its slot is no longer kept. */
  readonly at: number;
}

/** By name. */
export async function objectHeads(
  store: MasterStore,
  { prefix, limit, after }: { readonly prefix: string; readonly limit: number; readonly after?: string },
): Promise<ObjectHeadEntry[]> {
  const heads = await store.timedHeads(prefix, Math.min(limit, HEADS_MAX), after);
  return heads.map(({ object, number, epoch, requestId, at }) => ({
    object,
    number: Number(number),
    epoch: Number(epoch),
    status: "verified",
    requestId: Buffer.from(requestId).toString("hex") as RequestId,
    at: at?.getTime() ?? 0,
  }));
}

export interface FoundVersions {
  /** `index`: how many versions follow it in its slot. */
  readonly versions: (VersionEntry & { readonly index: number })[];
  /** Where the next page begins; null at the end. */
  readonly next: VersionCursor | null;
}

/** A slot's time comes from its proposer's clock, so neighbouring slots may be out of order by this much. */
const CLOCKS_APART_MS = 60_000;

/** Keeps searches from scanning old rows that are retained only as their objects' newest versions. */
function beginOf(from: number | undefined, { at }: Kept): Date | undefined {
  const begin = Math.max(from ?? 0, at === null ? 0 : at - CLOCKS_APART_MS);
  return begin === 0 ? undefined : new Date(begin);
}

/** Versions by execution server and time, newest first; only within the retention window. */
export async function findVersions(
  store: Pick<MasterStore, "searchSlots">,
  search: VersionSearch,
  kept: Kept = { after: 0, at: null },
): Promise<FoundVersions> {
  const limit = Math.min(search.limit, VERSIONS_MAX);
  const from = beginOf(search.from, kept);
  const after = kept.after === 0 ? undefined : BigInt(kept.after);
  const to = search.to === undefined ? undefined : new Date(search.to);
  const versions: FoundVersions["versions"] = [];
  let cursor: VersionCursor | undefined = search.before;
  for (let slots = SLOTS_FIRST; ; slots = SLOTS_NEXT) {
    // Reread the cursor's slot for the versions that did not fit; no slot lies between it and the next number.
    const before = cursor && { at: new Date(cursor.at), slot: BigInt(cursor.slot) + (cursor.index > 0 ? 1n : 0n) };
    const found = await store.searchSlots({ server: search.server, from, to, before, after, limit: slots });
    for (const slot of found) {
      const place = { at: slot.at.getTime(), slot: Number(slot.slot) };
      const inSlot = unpack(slot).rows.versions.filter(
        ({ executionServer }) => search.server === undefined || executionServer === search.server,
      );
      for (let index = cursor?.slot === place.slot ? cursor.index : inSlot.length; index > 0; index--) {
        const version = inSlot[index - 1];
        if (versions.length === limit) return { versions, next: { ...place, index } };
        if (version) versions.push({ ...version, ...place, index: index - 1 });
      }
      cursor = { ...place, index: 0 };
    }
    if (found.length < slots) return { versions, next: null };
  }
}

/** A decision on a batch, as it concerns one of its requests. */
function narrowed(decision: Decision, requestId: string): Decision {
  if (decision.kind !== "verified") return decision;
  const own = verifiedRequests(decision).find(({ change }) => change.requestId === requestId);
  return withoutSummary(own ? { ...decision, change: own.change, replyDigest: own.replyDigest } : decision);
}
