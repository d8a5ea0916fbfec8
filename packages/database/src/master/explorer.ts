/**
 * The state explorer's queries on a master's database. Each must answer within 50 ms among 10 million versions
 * (docs/internals/protocol.md section 11), so the rows it reads depend on its limit and not on the amount stored. Objects are found by
 * primary key, times by an index over the slots that changed objects, and an execution server by the blocks of 64 slots
 * in which it has versions. Payloads are opaque here; the caller decodes them and selects the versions.
 */
import { Prisma, type PrismaClient } from "../generated/master/client.ts";
import type { SlotSearch, StoredSlot } from "./rows.ts";
import { SERVER_BLOCK_BITS } from "./write-batch.ts";

/** Slot times come from the proposer's clock, so neighbouring slots may be out of time order by this much. */
const CLOCKS_APART = Prisma.sql`interval '60 seconds'`;

export async function searchSlots(client: PrismaClient, search: SlotSearch): Promise<StoredSlot[]> {
  return search.server === undefined ? searchByTime(client, search) : searchByServer(client, search, search.server);
}

async function searchByTime(
  client: PrismaClient,
  { from, to, before, after, limit }: SlotSearch,
): Promise<StoredSlot[]> {
  const bounds = [Prisma.sql`cardinality("objects") > 0`, ...timeBounds(from, to)];
  if (after !== undefined) bounds.push(Prisma.sql`"slot" > ${after}::bigint`);
  if (before) bounds.push(Prisma.sql`("at", "slot") < (${before.at}::timestamptz, ${before.slot}::bigint)`);
  return client.$queryRaw<StoredSlot[]>`
    SELECT "slot", "at", "kinds", "payload" FROM "DecidedSlot"
     WHERE ${Prisma.join(bounds, " AND ")} ORDER BY "at" DESC, "slot" DESC LIMIT ${limit}`;
}

/**
 * Returns a server's slots in slot order, not time order. The time range is first converted to slot bounds, to avoid
 * scanning back to an old time; then blocks are read newest first up to the limit.
 */
async function searchByServer(
  client: PrismaClient,
  { from, to, before, after, limit }: SlotSearch,
  server: string,
): Promise<StoredSlot[]> {
  const block = Prisma.sql`blocks."block" << ${Number(SERVER_BLOCK_BITS)}::int`;
  const beyond = Prisma.sql`(blocks."block" + 1) << ${Number(SERVER_BLOCK_BITS)}::int`;
  const blocks = [Prisma.sql`"server" = ${server}`];
  const slots = [
    Prisma.sql`decided."slot" >= ${block}`,
    Prisma.sql`decided."slot" < ${beyond}`,
    Prisma.sql`decided."executionServers" @> ARRAY[${server}]::text[]`,
    ...timeBounds(from, to),
  ];
  const newest = await boundarySlot(client, to, "newest");
  const oldest = await boundarySlot(client, from, "oldest");
  if (newest === null || oldest === null) return [];
  if (newest !== undefined) blocks.push(Prisma.sql`"block" <= ${newest >> SERVER_BLOCK_BITS}::bigint`);
  if (oldest !== undefined) blocks.push(Prisma.sql`"block" >= ${oldest >> SERVER_BLOCK_BITS}::bigint`);
  if (after !== undefined) slots.push(Prisma.sql`decided."slot" > ${after}::bigint`);
  if (before) {
    blocks.push(Prisma.sql`"block" <= ${before.slot >> SERVER_BLOCK_BITS}::bigint`);
    slots.push(Prisma.sql`decided."slot" < ${before.slot}::bigint`);
  }
  return client.$queryRaw<StoredSlot[]>`
    SELECT found."slot", found."at", found."kinds", found."payload"
      FROM (SELECT "block" FROM "ServerBlock" WHERE ${Prisma.join(blocks, " AND ")}
             ORDER BY "block" DESC) blocks
     CROSS JOIN LATERAL (SELECT * FROM "DecidedSlot" decided WHERE ${Prisma.join(slots, " AND ")}
                          ORDER BY decided."slot" DESC) found
     ORDER BY blocks."block" DESC, found."slot" DESC LIMIT ${limit}`;
}

function timeBounds(from: Date | undefined, to: Date | undefined): Prisma.Sql[] {
  return [
    ...(from ? [Prisma.sql`"at" >= ${from}::timestamptz`] : []),
    ...(to ? [Prisma.sql`"at" <= ${to}::timestamptz`] : []),
  ];
}

/** The slot at a time, allowing for clock skew. Undefined: no bound was requested; null: no slot is on that side. */
async function boundarySlot(
  client: PrismaClient,
  time: Date | undefined,
  side: "newest" | "oldest",
): Promise<bigint | null | undefined> {
  if (!time) return undefined;
  const [found] =
    side === "newest"
      ? await client.$queryRaw<{ slot: bigint }[]>`
          SELECT "slot" FROM "DecidedSlot" WHERE cardinality("objects") > 0 AND "at" <= ${time}::timestamptz + ${CLOCKS_APART}
           ORDER BY "at" DESC, "slot" DESC LIMIT 1`
      : await client.$queryRaw<{ slot: bigint }[]>`
          SELECT "slot" FROM "DecidedSlot" WHERE cardinality("objects") > 0 AND "at" >= ${time}::timestamptz - ${CLOCKS_APART}
           ORDER BY "at", "slot" LIMIT 1`;
  return found?.slot ?? null;
}

/** Steps back through an object's slots. An object that changed more often is found sooner by a scan forwards. */
const WALK_STEPS_MAX = 256;

export async function firstSlotNaming(
  client: PrismaClient,
  object: string,
  from: bigint,
  newest: bigint,
): Promise<bigint> {
  const [walked = { slot: newest, step: 0 }] = await client.$queryRaw<{ slot: bigint; step: number }[]>`
    WITH RECURSIVE walk AS (
      SELECT ${newest}::bigint AS "slot", 0 AS step
      UNION ALL
      SELECT decided."previousSlots"[array_position(decided."objects", ${object})], walk.step + 1
        FROM walk JOIN "DecidedSlot" decided ON decided."slot" = walk."slot"
       WHERE walk."slot" > ${from}::bigint AND walk.step < ${WALK_STEPS_MAX}::int
    )
    SELECT "slot", step FROM walk WHERE "slot" >= ${from}::bigint ORDER BY "slot" LIMIT 1`;
  if (walked.step < WALK_STEPS_MAX) return walked.slot;
  const [scanned = walked] = await client.$queryRaw<{ slot: bigint }[]>`
    SELECT "slot" FROM "DecidedSlot"
     WHERE "slot" >= ${from}::bigint AND "slot" <= ${walked.slot}::bigint AND ${object} = ANY("objects")
     ORDER BY "slot" LIMIT 1`;
  return scanned.slot;
}
