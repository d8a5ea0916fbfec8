/**
 * A state master's metadata in its own Postgres (docs/internals/protocol.md §8). The master decides by Paxos from its journal;
 * decided slots are applied here in batches, so that they can be queried and compared.
 *
 * A batch is one transaction and only advances the applied slot, so repeating it after a crash changes nothing. Cost
 * does not grow with the number of versions: heads are upserted once per batch, and a slot is one row. The store does
 * not validate its input, but throws if the caller breaks an invariant (slots out of order, an object without a head).
 */
import { assert } from "@redoubt/shared";
import { Prisma, type PrismaClient } from "../generated/master/client.ts";
import { forgetStatements } from "../prisma-adapter.ts";
import { textArrayLiteral } from "./array-literal.ts";
import { type ChangedHead, type ChangedSearch, changedObjects, countObjects } from "./changed-objects.ts";
import { emptyChainDigest, slotChainDigest } from "./chain-digest.ts";
import { digestTables } from "./digest.ts";
import { firstSlotNaming, searchSlots } from "./explorer.ts";
import { headsOf, type ListedHead, listHeads, timedHeads } from "./heads.ts";
import { dropSuperseded, rebuildRequestIndex, reclaimSpace, recordHorizon } from "./horizon.ts";
import { readRetention, reduceOldestBlock, reduceSuperseded } from "./retention.ts";
import type {
  AppliedBatch,
  DecidedSlotRow,
  HistoryStep,
  MasterCounts,
  MasterDigest,
  ObjectClusterRow,
  ObjectHeadRow,
  PrimaryLeaseRow,
  Reduce,
  Reduction,
  RetentionRow,
  SlotSearch,
  StoredSlot,
  TimedHead,
} from "./rows.ts";
import { isUniqueValue } from "./rows.ts";
import { intact, PLAIN_LENGTH, withPlainPayload } from "./stored-payload.ts";
import {
  adoptRetention,
  insertDecidedSlots,
  insertServerBlocks,
  type Transaction,
  upsertClusters,
  upsertLeases,
  writeHeads,
} from "./write-batch.ts";

const UNIQUE_VIOLATION = "23505";
/** Slots and objects in one statement. */
const STATEMENT_WEIGHT = 6_000;

export class MasterStore {
  readonly #client: PrismaClient;

  constructor(client: PrismaClient) {
    this.#client = client;
  }

  /** Newest applied slot, 0 before the first. */
  async appliedSlot(): Promise<bigint> {
    const state = await this.#client.appliedState.findUnique({ where: { id: 1 } });
    return state?.appliedSlot ?? 0n;
  }

  /**
   * Applies what the batch holds beyond the applied slot; durable when it resolves.
   * @returns the applied slot afterwards
   */
  async applySlots(batch: AppliedBatch): Promise<bigint> {
    assertWellFormed(batch);
    const apply = (firstVersions: "insert" | "upsert") =>
      this.#client
        .$transaction((transaction) => applyBatch(transaction, batch, firstVersions))
        .finally(forgetStatements);
    return apply("insert").catch((error) => {
      // Only a damaged or edited database has a head before the object's first version. That must not stop all writes.
      if (String(error).includes(UNIQUE_VIOLATION)) return apply("upsert");
      throw error;
    });
  }

  /**
   * The slots that name the object, newest first; continue with the last `previousSlot` as `fromSlot`. Stops early,
   * with a `previousSlot`, if that slot has been reduced.
   */
  async objectHistory(object: string, limit: number, fromSlot?: bigint): Promise<HistoryStep[]> {
    const steps = await this.#client.$queryRaw<(StoredSlot & { previousSlot: bigint })[]>`
      WITH RECURSIVE walk AS (
        SELECT decided.*, decided."previousSlots"[array_position(decided."objects", ${object})] AS "previousSlot", 1 AS step
          FROM "DecidedSlot" decided
         WHERE decided."slot" = coalesce(${fromSlot ?? null}::bigint, (SELECT "slot" FROM "ObjectHead" WHERE "object" = ${object}))
           AND ${object} = ANY(decided."objects")
        UNION ALL
        SELECT decided.*, decided."previousSlots"[array_position(decided."objects", ${object})], walk.step + 1
          FROM walk JOIN "DecidedSlot" decided ON decided."slot" = walk."previousSlot"
         WHERE walk.step < ${limit} AND ${object} = ANY(decided."objects")
      )
      SELECT "slot", "at", "kinds", "payload", "previousSlot" FROM walk ORDER BY step`;
    return steps.map((step) => ({
      ...withPlainPayload(step),
      previousSlot: step.previousSlot === 0n ? null : step.previousSlot,
    }));
  }

  /** Slots with a request id of this prefix, oldest first; the caller compares the full ids (`requestPrefix`). */
  async requestOutcome(prefix: bigint): Promise<StoredSlot[]> {
    const rows = await this.#client.$queryRaw<StoredSlot[]>`
      SELECT "slot", "at", "kinds", "payload" FROM "DecidedSlot"
       WHERE "requestPrefixes" @> ARRAY[${prefix}]::bigint[] ORDER BY "slot"`;
    return rows.map(withPlainPayload);
  }

  /** Slots after `slot` in order, for a reader that follows the stream of decisions, or copies them as stored. */
  async slotsAfter(slot: bigint, limit: number, form: "plain" | "stored" = "plain"): Promise<StoredSlot[]> {
    // Bytes would travel as hexadecimal text, and Prisma would convert them twice more.
    const rows = await this.#client.$queryRaw<(Omit<StoredSlot, "payload"> & { payload: string })[]>`
      SELECT "slot", "at", "kinds", encode("payload", 'base64') AS "payload"
        FROM (SELECT * FROM "DecidedSlot" WHERE "slot" > ${slot}::bigint ORDER BY "slot" LIMIT ${limit}) page ORDER BY "slot"`;
    const read = form === "plain" ? withPlainPayload : intact;
    return rows.map((row) => read({ ...row, payload: Buffer.from(row.payload, "base64") }));
  }

  /** The sizes of what {@link slotsAfter} would give, without reading it. Ends with the one that exceeds `bytesMax` in sum. */
  async payloadBytesAfter(slot: bigint, limit: number, bytesMax = Number.MAX_SAFE_INTEGER): Promise<number[]> {
    const rows = await this.#client.$queryRaw<{ bytes: number }[]>`
      WITH RECURSIVE walk AS (
        SELECT ${slot}::bigint AS "slot", 0 AS bytes, 0::bigint AS total, 0 AS step
        UNION ALL
        SELECT later."slot", later.bytes, walk.total + later.bytes, walk.step + 1
          FROM walk, LATERAL (SELECT "slot", ${Prisma.raw(PLAIN_LENGTH)} AS bytes FROM "DecidedSlot"
                               WHERE "slot" > walk."slot" ORDER BY "slot" LIMIT 1) later
         WHERE walk.step < ${limit}::int AND walk.total <= ${BigInt(bytesMax)}::bigint
      )
      SELECT bytes FROM walk WHERE step > 0 ORDER BY step`;
    return rows.map(({ bytes }) => bytes);
  }

  async headsOf(objects: readonly string[]): Promise<ObjectHeadRow[]> {
    return headsOf(this.#client, objects);
  }

  /** The first slot from `from` on that names the object. `newest` is the slot of its head, and not before `from`. */
  async firstSlotNaming(object: string, from: bigint, newest: bigint): Promise<bigint> {
    return firstSlotNaming(this.#client, object, from, newest);
  }

  /** When the first slot from this one on was decided; undefined if there is none. */
  async timeFrom(slot: bigint): Promise<Date | undefined> {
    const where = { slot: { gte: slot } };
    return (await this.#client.decidedSlot.findFirst({ where, orderBy: { slot: "asc" }, select: { at: true } }))?.at;
  }

  /** Heads of objects whose name starts with `prefix`, by name, after `afterObject`. */
  async listHeads(prefix: string, limit: number, afterObject: string): Promise<ListedHead[]> {
    return listHeads(this.#client, prefix, limit, afterObject);
  }

  /** The same, with their requests and times. */
  async timedHeads(prefix: string, limit: number, afterObject = ""): Promise<TimedHead[]> {
    return timedHeads(this.#client, prefix, limit, afterObject);
  }

  /**
   * The marker is read first, so the list covers the slot that wrote its version. It is empty while that is too old.
   * @param scan searches the heads, if they are not in this database
   */
  async changedObjects(search: ChangedSearch, marker: string, wanted: number, scan?: () => Promise<ChangedHead[]>) {
    const head = await this.#client.objectHead.findUnique({ where: { object: marker }, select: { number: true } });
    const slot = await this.appliedSlot();
    const markerVersion = Number(head?.number ?? 0);
    const heads = markerVersion < wanted ? [] : await changedObjects(this.#client, search, slot, scan);
    const [objects, slots] = [heads.map(({ object }) => object), heads.map((each) => Number(each.slot))];
    return { markerVersion, slot: Number(slot), objects, slots };
  }

  async countObjects(prefix: string): Promise<number> {
    return countObjects(this.#client, prefix);
  }

  /** Slots that changed objects, by time and execution server, newest first. */
  async searchSlots(search: SlotSearch): Promise<StoredSlot[]> {
    return (await searchSlots(this.#client, search)).map(withPlainPayload);
  }

  /** Every object cluster that has ever had an epoch. */
  async clusters(): Promise<ObjectClusterRow[]> {
    return this.#client.objectCluster.findMany({ orderBy: { cluster: "asc" } });
  }

  async leases(): Promise<PrimaryLeaseRow[]> {
    return this.#client.primaryLease.findMany({ orderBy: { component: "asc" } });
  }

  async counts(): Promise<MasterCounts> {
    const [appliedSlot, decidedSlots, objects, objectClusters, primaryLeases] = await Promise.all([
      this.appliedSlot(),
      this.#client.decidedSlot.count(),
      this.#client.objectHead.count(),
      this.#client.objectCluster.count(),
      this.#client.primaryLease.count(),
    ]);
    return { appliedSlot, decidedSlots, objects, objectClusters, primaryLeases };
  }

  /** Reads every row from one snapshot. */
  async digest(from?: bigint): Promise<MasterDigest> {
    return digestTables(this.#client, from);
  }

  // ---- retention (ADR 0022) ----

  /** The point after which nothing has been reduced. */
  async retention(): Promise<RetentionRow> {
    return readRetention(this.#client);
  }

  /** When the newest slot was decided; undefined in an empty database. */
  async newestTime(): Promise<Date | undefined> {
    const newest = await this.#client.decidedSlot.findFirst({ orderBy: { slot: "desc" }, select: { at: true } });
    return newest?.at;
  }

  /** Reduces the next block of 64 slots; undefined when not all of it was decided before `before`. */
  async reduceOldest(before: Date | bigint, reduce: Reduce): Promise<Reduction | undefined> {
    return reduceOldestBlock(this.#client, before, reduce);
  }

  /** One step of the sweep over old rows that are still unreduced. */
  async reduceSuperseded(reduce: Reduce): ReturnType<typeof reduceSuperseded> {
    return reduceSuperseded(this.#client, reduce);
  }

  // ---- the retention horizon (ADR 0038) ----

  async recordHorizon(slot: bigint): Promise<void> {
    return recordHorizon(this.#client, slot);
  }

  async dropSuperseded(after: bigint): ReturnType<typeof dropSuperseded> {
    return dropSuperseded(this.#client, after);
  }

  /** The newest horizon for which the deletion has finished. */
  async prunedThrough(): Promise<bigint> {
    return (await this.#client.retention.findUnique({ where: { id: 1 } }))?.prunedThrough ?? 0n;
  }

  async recordPruned(prunedThrough: bigint): Promise<void> {
    await this.#client.retention.updateMany({
      where: { droppedThrough: { gte: prunedThrough } },
      data: { prunedThrough },
    });
  }

  async reclaimSpace(): Promise<void> {
    return reclaimSpace(this.#client);
  }

  async rebuildRequestIndex(): Promise<void> {
    return rebuildRequestIndex(this.#client);
  }
}

async function applyBatch(
  transaction: Transaction,
  batch: AppliedBatch,
  firstVersions: "insert" | "upsert",
): Promise<bigint> {
  const states = await transaction.$queryRaw<ChainState[]>`
    SELECT state."appliedSlot", state."chainDigest", own."reducedThrough", own."chainDigest" AS "reducedDigest"
      FROM "AppliedState" state LEFT JOIN "Retention" own ON own."id" = 1 WHERE state."id" = 1 FOR UPDATE OF state`;
  const applied = states[0]?.appliedSlot ?? 0n;
  if (batch.afterSlot !== undefined && batch.afterSlot !== applied) {
    throw new Error(`the database is at slot ${applied}, expected ${batch.afterSlot}`);
  }
  if (batch.throughSlot <= applied) return applied;

  const isNew = ({ slot }: { readonly slot: bigint }) => slot > applied;
  const slots = batch.slots.filter(isNew);
  const chainDigest = await extendChain(transaction, states[0], batch.base, slots);
  const dropped = batch.base?.droppedThrough ?? 0n;
  if (dropped > applied) await recordHorizon(transaction, dropped);
  const previous = await previousSlots(transaction, slots);
  for (const [from, to] of rangesOf(slots, ({ objects }) => 1 + objects.length))
    await insertDecidedSlots(transaction, slots.slice(from, to), previous.slice(from, to));
  await insertServerBlocks(transaction, slots);
  const created = batch.heads.filter((head) => isNew(head) && head.number === 1n);
  const changed = batch.heads.filter((head) => isNew(head) && head.number !== 1n);
  for (const [from, to] of rangesOf(created)) await writeHeads(transaction, created.slice(from, to), firstVersions);
  for (const [from, to] of rangesOf(changed)) await writeHeads(transaction, changed.slice(from, to), "upsert");
  await upsertClusters(transaction, batch.clusters.filter(isNew));
  await upsertLeases(transaction, batch.leases.filter(isNew));
  await transaction.$executeRaw`
    INSERT INTO "AppliedState" ("id", "appliedSlot", "chainDigest", "updatedAt")
    VALUES (1, ${batch.throughSlot}, ${chainDigest}, now())
    ON CONFLICT ("id") DO UPDATE SET "appliedSlot" = EXCLUDED."appliedSlot", "chainDigest" = EXCLUDED."chainDigest",
      "updatedAt" = EXCLUDED."updatedAt"`;
  return batch.throughSlot;
}

/** Splits a large batch into statements, because building one blocks this process. */
function* rangesOf<Row>(rows: readonly Row[], weightOf: (row: Row) => number = () => 1): Generator<[number, number]> {
  let [from, weight] = [0, 0];
  for (const [index, row] of rows.entries()) {
    weight += weightOf(row);
    if (weight < STATEMENT_WEIGHT && index < rows.length - 1) continue;
    yield [from, index + 1];
    [from, weight] = [index + 1, 0];
  }
}

interface ChainState {
  readonly appliedSlot: bigint;
  readonly chainDigest: Uint8Array;
  /** Null while everything is kept. */
  readonly reducedThrough: bigint | null;
  readonly reducedDigest: Uint8Array | null;
}

/**
 * The chain digest after these slots. Reduced slots cannot extend the chain, so their digest is taken from the source
 * database and stored here, because other sources may retain more or less.
 */
async function extendChain(
  transaction: Transaction,
  state: ChainState | undefined,
  offered: RetentionRow | undefined,
  slots: readonly DecidedSlotRow[],
): Promise<Uint8Array> {
  const applied = state?.appliedSlot ?? 0n;
  const own = { through: state?.reducedThrough ?? 0n, digest: state?.reducedDigest ?? emptyChainDigest };
  const isAdopted = offered !== undefined && offered.reducedThrough > applied && offered.reducedThrough > own.through;
  const base = isAdopted ? { through: offered.reducedThrough, digest: offered.chainDigest } : own;
  if (isAdopted) await adoptRetention(transaction, offered);
  const before = applied >= base.through ? (state?.chainDigest ?? emptyChainDigest) : base.digest;
  return slots.filter(({ slot }) => slot > base.through).reduce(slotChainDigest, before);
}

/** For each slot, the slot before it that names the same object (0: none), in the order of its objects. */
async function previousSlots(
  transaction: Transaction,
  slots: readonly DecidedSlotRow[],
): Promise<(readonly bigint[])[]> {
  const unknown = slots.filter((slot) => slot.previousSlots === undefined);
  const objects = [...new Set(unknown.flatMap((slot) => slot.objects))];
  if (objects.length === 0) return slots.map((slot) => slot.previousSlots ?? []);
  const heads = await transaction.$queryRaw<{ object: string; slot: bigint }[]>`
    SELECT "object", "slot" FROM "ObjectHead" WHERE "object" = ANY(${textArrayLiteral(objects)}::text[])`;
  const newest = new Map(heads.map(({ object, slot }) => [object, slot]));
  return slots.map(({ slot, objects, previousSlots: known }) =>
    objects.map((object, index) => {
      const previous = known?.[index] ?? newest.get(object) ?? 0n;
      newest.set(object, slot);
      return previous;
    }),
  );
}

function assertWellFormed({ throughSlot, slots, heads }: AppliedBatch): void {
  const headSlots = new Map(heads.map(({ object, slot }) => [object, slot]));
  assert(headSlots.size === heads.length, "a batch holds one head per object");
  let previous = 0n;
  for (const { slot, objects, previousSlots } of slots) {
    assert((previousSlots ?? objects).length === objects.length, `slot ${slot} has as many previous slots as objects`);
    assert(slot > previous, `slots of a batch ascend: ${slot} follows ${previous}`);
    previous = slot;
    const headless = objects.find((object) => (headSlots.get(object) ?? 0n) < slot && !isUniqueValue(object));
    assert(headless === undefined, `slot ${slot} names ${headless}, which has no head that new`);
  }
  assert(previous <= throughSlot, `slot ${previous} lies beyond the batch, which ends at ${throughSlot}`);
}
