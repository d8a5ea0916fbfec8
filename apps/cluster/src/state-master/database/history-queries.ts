/** A master's part in reading history: the serial order of the verified batches, and which version was newest when. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { isUniqueValue, type MasterStore, type ObjectHeadRow } from "@redoubt/database";
import { absent, type StateMaster } from "@redoubt/protocol";
import {
  contentOf,
  type DecidedBatch,
  type Digest,
  HISTORY_ITEMS_MAX,
  type HistoryBounds,
  type HistoryOrder,
  type HistoryQuestion,
  LISTED_OBJECTS_MAX,
  type ObjectListing,
  type RequestId,
  type Slot,
  type SlotDecisions,
  verifiedRequests,
  type VersionsAt,
} from "@redoubt/shared";
import { unpackPayload } from "./reduced-slots.ts";
import { decisionsOf, rowsAfter } from "./row-fetcher.ts";
import type { PackedSlot } from "./slot-payload.ts";
import { type HeadSources, uniqueHeads } from "./unique-heads.ts";

export interface HistorySources extends HeadSources {
  readonly core: HeadSources["core"] & Pick<StateMaster, "decidedThrough" | "horizon" | "uncheckedC1" | "stream">;
  /** Writes the queued rows, if the database is quick enough. */
  readonly flush: () => Promise<void>;
  readonly store: MasterStore | undefined;
}

type Found = NonNullable<VersionsAt["versions"]>[number];

const boundsOf = ({ core: { decidedThrough, horizon } }: HistorySources): HistoryBounds => ({
  decidedThrough,
  horizon: horizon ? { slot: horizon.slot, at: horizon.at } : null,
});

function databaseOf({ store }: HistorySources): MasterStore {
  if (!store) throw new Error("this master's database is unavailable");
  return store;
}

export async function historyBounds(sources: HistorySources, time: number | undefined): Promise<HistoryBounds> {
  const slotAtTime = time === undefined ? undefined : await slotAt(sources, time);
  return { ...boundsOf(sources), ...(slotAtTime !== undefined && { slotAtTime }) };
}

/** A binary search, because compacted rows are in no index by time. The newest slots are only in memory. */
async function slotAt(sources: HistorySources, time: number): Promise<Slot> {
  const store = databaseOf(sources);
  const applied = Number(await store.appliedSlot());
  let [low, high] = [(sources.core.horizon?.slot ?? 0) + 1, applied + 1];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const at = await store.timeFrom(BigInt(middle));
    if (at === undefined || at.getTime() >= time) high = middle;
    else low = middle + 1;
  }
  if (low <= applied) return low;
  for (let after = low - 1; ;) {
    const { slots, through } = await slotsAfter(sources, after);
    const first = slots.find(({ at }) => at >= time);
    if (first || through <= after) return first?.slot ?? after + 1;
    after = through;
  }
}

async function slotsAfter(
  sources: HistorySources,
  after: Slot,
): Promise<{ readonly slots: readonly SlotDecisions[]; readonly through: Slot }> {
  const recent = sources.core.stream.chunk(after);
  if (recent) return recent;
  const rows = await rowsAfter(databaseOf(sources), after);
  const stored = rows && decisionsOf(rows);
  if (!stored || stored.prunedThrough > after || stored.through <= after)
    throw new Error(`this master's database lacks the slots after ${after}`);
  return stored;
}

export async function historyOrder(sources: HistorySources, after: Slot): Promise<HistoryOrder> {
  const isDropped = after < (sources.core.horizon?.slot ?? 0);
  const { slots, through } = isDropped ? { slots: [], through: after } : await slotsAfter(sources, after);
  return { ...boundsOf(sources), batches: slots.flatMap(batchesOf), through };
}

function batchesOf({ slot, at, decisions }: SlotDecisions): DecidedBatch[] {
  return decisions.flatMap((decision) => {
    if (decision.kind !== "verified" || decision.readOnly) return [];
    const { change, summary } = decision;
    return { digest: change.digest, requestId: change.requestId, slot, at, ...(summary && contentOf(summary)) };
  });
}

export async function versionsAt(
  sources: HistorySources,
  { objects, listing, slot, index }: Extract<HistoryQuestion, { kind: "versionsAt" }>,
): Promise<VersionsAt> {
  const store = databaseOf(sources);
  const applied = Number(await store.appliedSlot());
  const unwritten = sources.core.stream.chunk(applied);
  // Slots without decisions leave no row, so the database may never reach them.
  const completeThrough = unwritten ? (unwritten.slots[0]?.slot ?? unwritten.through + 1) - 1 : applied;
  const isBehind = Math.min(completeThrough, sources.core.decidedThrough) < (index === 0 ? slot - 1 : slot);
  if (isBehind) return { ...boundsOf(sources), versions: null };
  if (listing) return { ...boundsOf(sources), versions: [], listing: await listObjects(sources, listing, slot) };
  const names = objects.slice(0, HISTORY_ITEMS_MAX);
  const heads = new Map((await store.headsOf(names)).map((head) => [head.object, head]));
  const unique = new Map(names.filter(isUniqueValue).map((object) => [object, sources.core.objectHead(object)]));
  // The walk to an older version begins at the row of the newest.
  const newest = Math.max(0, ...[...unique.values()].map((head) => head?.slot ?? 0));
  if (newest > applied) await sources.flush();
  if (newest > applied && newest > (await store.appliedSlot())) return { ...boundsOf(sources), versions: null };
  const versions: Found[] = [];
  const changed = new Map<bigint, string[]>();
  for (const object of names) {
    const head = heads.get(object) ?? unique.get(object);
    if (!head) versions.push({ ...absent(object), slot: 0 });
    else if (head.slot >= slot) {
      const first = await store.firstSlotNaming(object, BigInt(slot), BigInt(head.slot));
      changed.set(first, [...(changed.get(first) ?? []), object]);
    } else if ("requestId" in head) versions.push(await newestVersion(sources, head));
    else versions.push({ object, number: head.number, epoch: head.epoch, c1: head.c1, slot: head.slot });
  }
  const older: Found[] = [];
  for (const [first, named] of changed) {
    const [row] = await store.slotsAfter(first - 1n, 1);
    if (row?.slot !== first) continue;
    older.push(...versionsBefore(unpackPayload(row.payload), Number(first), Number(first) === slot ? index : 0, named));
  }
  const isCompacted = (await store.retention()).reducedThrough >= slot;
  return { ...boundsOf(sources), versions: isCompacted ? versions : [...versions, ...older] };
}

async function listObjects(
  sources: HistorySources,
  { prefix, after }: { readonly prefix: string; readonly after: string },
  slot: Slot,
): Promise<ObjectListing> {
  if (isUniqueValue(prefix)) {
    const heads = await uniqueHeads(sources, { prefix, after, limit: LISTED_OBJECTS_MAX });
    return {
      names: heads.map(({ object }) => object),
      checksums: heads.map((each) => (each.slot < slot ? each.c1 : null)),
    };
  }
  const heads = await databaseOf(sources).listHeads(prefix, LISTED_OBJECTS_MAX, after);
  const checksums: (Digest | null)[] = [];
  for (const [object, number, writtenIn] of heads) {
    checksums.push((writtenIn < slot && sources.core.uncheckedC1(object, number)) || null);
    // Each look-up may read the disk, and Paxos must not wait for all of them.
    if (checksums.length % HISTORY_ITEMS_MAX === 0) await nextTurn();
  }
  return { names: heads.map(([object]) => object), checksums };
}

/** The core has a head's C1 at hand unless the object has just changed again. Otherwise the head's whole slot is read. */
async function newestVersion(sources: HistorySources, head: ObjectHeadRow): Promise<Found> {
  const { object } = head;
  const place = { number: Number(head.number), epoch: Number(head.epoch), slot: Number(head.slot) };
  const writer = Buffer.from(head.requestId).toString("hex") as RequestId;
  const known = sources.core.objectHead(object);
  if (known?.number === place.number) return { object, c1: known.c1, writer, ...place };
  const [row] = await databaseOf(sources).slotsAfter(head.slot - 1n, 1);
  const versions = row?.slot === head.slot ? unpackPayload(row.payload).rows.versions : [];
  const stored = versions.findLast((version) => version.object === object);
  // The row may have been superseded and reduced since the head was read. The next attempt finds the newer head.
  if (!stored) throw new Error(`this master's database lacks the versions of slot ${head.slot}`);
  return { object, c1: stored.c1, writer, ...place };
}

/** The versions of objects that the slot wrote, as they were before its change with this index. */
function versionsBefore({ decisions, rows }: PackedSlot, slot: Slot, index: number, objects: string[]): Found[] {
  const requests = decisions.flatMap((each) =>
    each.kind === "verified" && !each.readOnly ? verifiedRequests(each) : [],
  );
  const earlier = new Set(requests.slice(0, index).map(({ change }) => change.requestId));
  return objects.flatMap((object) => {
    const written = rows.versions.filter((version) => version.object === object);
    const last = written.findLast(({ requestId }) => earlier.has(requestId));
    const version = last ?? written[0];
    if (!version) return [];
    const { number, epoch, c1 } = last ?? version.parent;
    return { object, number, epoch, c1, slot, writer: version.requestId };
  });
}
