/**
 * Compacts old rows of a master's database (ADR 0022). Rows of slots decided before a given time are reduced in blocks
 * of 64 slots, oldest first, so everything after `reducedThrough` is complete. The caller decides what a reduced row
 * keeps (`Reduce`); this file removes its search keys. A row that holds the newest version of an object is left until a
 * newer one is decided, and a second, slower pass finds it then.
 *
 * Transactions are short, touch only old rows and commit asynchronously: one that is lost in a crash is repeated.
 */
import { Prisma, type PrismaClient } from "../generated/master/client.ts";
import { emptyChainDigest, slotChainDigest } from "./chain-digest.ts";
import type { Reduce, Reduction, RetentionRow, StoredSlot } from "./rows.ts";
import { PLAIN_LENGTH, toStored, withPlainPayload } from "./stored-payload.ts";
import { SERVER_BLOCK_BITS, type Transaction } from "./write-batch.ts";

/** Payloads read at a time: a slot of a busy cluster may hold hundreds of versions. */
const READ_BYTES_MAX = 256 * 1024;
/** The number of unreduced old rows examined per sweep step. */
const SWEEP_ROWS = 128;

interface OldRow {
  readonly slot: bigint;
  readonly at: Date;
  readonly bytes: number;
  readonly isHead: boolean;
}
interface BlockRow extends OldRow {
  readonly executionServers: readonly string[];
}
/** Without a payload, the row is deleted. */
interface Rewritten {
  readonly slot: bigint;
  readonly payload: Uint8Array | undefined;
}

/** SQL: whether this row of DecidedSlot holds an object's newest version. A join might be planned as a scan of all heads. */
export const holdsHead = (row: string): string => `EXISTS (SELECT 1 FROM unnest(${row}."objects") named(object)
  WHERE (SELECT head."slot" FROM "ObjectHead" head WHERE head."object" = named.object) = ${row}."slot")`;

export async function readRetention(client: PrismaClient): Promise<RetentionRow> {
  const row = await client.retention.findUnique({ where: { id: 1 } });
  if (!row) return { reducedThrough: 0n, reducedAt: new Date(0), chainDigest: emptyChainDigest };
  const { reducedThrough, reducedAt, chainDigest, droppedThrough } = row;
  return { reducedThrough, reducedAt, chainDigest, ...(droppedThrough > 0n && { droppedThrough }) };
}

/**
 * Reduces the next block if all of it was decided before `before`, a time or a slot; otherwise returns undefined. The block of the
 * applied slot is skipped, so that the newest row is never reduced.
 */
export async function reduceOldestBlock(
  client: PrismaClient,
  before: Date | bigint,
  reduce: Reduce,
): Promise<Reduction | undefined> {
  const state = await readRetention(client);
  const rows = await oldestBlock(client, state.reducedThrough);
  const [first] = rows;
  if (!first || (before instanceof Date && rows.some(({ at }) => at >= before))) return undefined;
  const block = first.slot >> SERVER_BLOCK_BITS;
  const through = ((block + 1n) << SERVER_BLOCK_BITS) - 1n;
  if (typeof before === "bigint" && through >= before) return undefined;
  const applied = await client.appliedState.findUnique({ where: { id: 1 } });
  if (!applied || applied.appliedSlot <= through) return undefined;

  let { chainDigest } = state;
  const rewritten: Rewritten[] = [];
  const heads = new Set(rows.filter(({ isHead }) => isHead).map(({ slot }) => slot));
  for await (const stored of readStored(client, rows)) {
    chainDigest = slotChainDigest(chainDigest, stored);
    if (!heads.has(stored.slot)) rewritten.push({ slot: stored.slot, payload: reduce(stored) });
  }
  const newest = Math.max(state.reducedAt.getTime(), ...rows.map(({ at }) => at.getTime()));
  const next = { reducedThrough: through, reducedAt: new Date(newest), chainDigest };
  const servers = [...new Set(rows.flatMap(({ executionServers }) => executionServers))];
  await client.$transaction(async (transaction) => {
    await moveOn(transaction, state.reducedThrough, next);
    await rewrite(transaction, rewritten);
    await transaction.$executeRaw`
      DELETE FROM "ServerBlock" WHERE "server" = ANY(${servers}::text[]) AND "block" = ${block}::bigint`;
  });
  return { ...counted(rewritten), reducedThrough: through, reducedAt: next.reducedAt };
}

/** Rows of the first block that has any after this slot; payloads are left out. */
async function oldestBlock(client: PrismaClient, after: bigint): Promise<BlockRow[]> {
  const bits = Number(SERVER_BLOCK_BITS);
  return client.$queryRaw<BlockRow[]>`
    SELECT decided."slot", decided."at", ${Prisma.raw(PLAIN_LENGTH)} AS bytes, decided."executionServers",
           ${Prisma.raw(holdsHead("decided"))} AS "isHead"
      FROM "DecidedSlot" decided,
           (SELECT "slot" >> ${bits}::int AS block FROM "DecidedSlot" WHERE "slot" > ${after}::bigint
             ORDER BY "slot" LIMIT 1) oldest
     WHERE decided."slot" >= oldest.block << ${bits}::int AND decided."slot" < (oldest.block + 1) << ${bits}::int
       AND decided."slot" > ${after}::bigint
     ORDER BY decided."slot"`;
}

/** Reads the full rows, in the order given. */
async function* readStored(client: PrismaClient, rows: readonly OldRow[]): AsyncGenerator<StoredSlot> {
  for (let index = 0; index < rows.length;) {
    const slots: bigint[] = [];
    for (let bytes = 0; index < rows.length; index++) {
      const row = rows[index] as OldRow;
      bytes += row.bytes;
      if (slots.length > 0 && bytes > READ_BYTES_MAX) break;
      slots.push(row.slot);
    }
    const stored = await client.$queryRaw<StoredSlot[]>`
      SELECT "slot", "at", "kinds", "payload" FROM "DecidedSlot" WHERE "slot" = ANY(${slots}::bigint[]) ORDER BY "slot"`;
    yield* stored.map(withPlainPayload);
  }
}

/** Fails if the retention row has changed meanwhile: the database was swapped, or a second process is running. */
async function moveOn(transaction: Transaction, from: bigint, to: RetentionRow): Promise<void> {
  await transaction.$executeRaw`SET LOCAL synchronous_commit TO OFF`;
  const moved = await transaction.$executeRaw`
    INSERT INTO "Retention" ("id", "reducedThrough", "reducedAt", "chainDigest")
    VALUES (1, ${to.reducedThrough}, ${to.reducedAt}, ${to.chainDigest})
    ON CONFLICT ("id") DO UPDATE SET "reducedThrough" = EXCLUDED."reducedThrough", "reducedAt" = EXCLUDED."reducedAt",
      "chainDigest" = EXCLUDED."chainDigest" WHERE "Retention"."reducedThrough" = ${from}::bigint`;
  if (moved !== 1) throw new Error(`rows were reduced from slot ${from} on by another process`);
}

async function rewrite(transaction: Transaction, rows: readonly Rewritten[]): Promise<void> {
  const gone = rows.filter(({ payload }) => payload === undefined).map(({ slot }) => slot);
  const kept = rows.filter((row): row is Pick<StoredSlot, "slot" | "payload"> => row.payload !== undefined);
  if (gone.length > 0) await transaction.$executeRaw`DELETE FROM "DecidedSlot" WHERE "slot" = ANY(${gone}::bigint[])`;
  if (kept.length === 0) return;
  await transaction.$executeRaw`
    UPDATE "DecidedSlot" SET "payload" = reduced.payload, "requestPrefixes" = '{}', "executionServers" = '{}',
           "objects" = '{}', "previousSlots" = '{}'
      FROM unnest(${kept.map(({ slot }) => slot)}::bigint[], ${kept.map(({ payload }) => toStored(payload))}::bytea[])
           AS reduced(slot, payload)
     WHERE "DecidedSlot"."slot" = reduced.slot`;
}

function counted(rows: readonly Rewritten[]): { readonly reduced: number; readonly removed: number } {
  const removed = rows.filter(({ payload }) => payload === undefined).length;
  return { reduced: rows.length - removed, removed };
}

/**
 * One step of the sweep over unreduced old rows: reduces those that no longer hold a newest version. It continues
 * from the position that the database records, and starts over after a step that returned `isMore: false`.
 */
export async function reduceSuperseded(
  client: PrismaClient,
  reduce: Reduce,
): Promise<{ readonly reduced: number; readonly removed: number; readonly isMore: boolean }> {
  const state = await client.retention.findUnique({ where: { id: 1 } });
  if (!state) return { reduced: 0, removed: 0, isMore: false };
  const { reducedThrough, reducedAt } = state;
  const after = { at: state.sweptAt ?? new Date(0), slot: state.sweptSlot ?? 0n };
  const rows = await client.$queryRaw<OldRow[]>`
    SELECT page."slot", page."at", page.bytes,
           ${Prisma.raw(holdsHead("page"))} AS "isHead"
      FROM (SELECT "slot", "at", "objects", ${Prisma.raw(PLAIN_LENGTH)} AS bytes FROM "DecidedSlot"
             WHERE cardinality("objects") > 0 AND "at" <= ${reducedAt}::timestamptz
               AND ("at", "slot") > (${after.at}::timestamptz, ${after.slot}::bigint)
             ORDER BY "at", "slot" LIMIT ${SWEEP_ROWS}) page
     ORDER BY page."at", page."slot"`;
  const superseded = rows.filter(({ slot, isHead }) => slot <= reducedThrough && !isHead);
  const rewritten: Rewritten[] = [];
  for await (const stored of readStored(client, superseded))
    rewritten.push({ slot: stored.slot, payload: reduce(stored) });
  const last = rows[SWEEP_ROWS - 1];
  if (rewritten.length > 0 || last || state.sweptSlot !== null)
    await client.$transaction(async (transaction) => {
      await transaction.$executeRaw`SET LOCAL synchronous_commit TO OFF`;
      await rewrite(transaction, rewritten);
      await transaction.retention.updateMany({ data: { sweptAt: last?.at ?? null, sweptSlot: last?.slot ?? null } });
    });
  return { ...counted(rewritten), isMore: last !== undefined };
}
