/**
 * Deletes the rows from before the retention horizon (ADR 0038). A row stays while it holds an object's newest version,
 * and if it grants a lease, because another master rebuilds those tables from the rows.
 */
import { Prisma, type PrismaClient } from "../generated/master/client.ts";
import { emptyChainDigest } from "./chain-digest.ts";
import { holdsHead } from "./retention.ts";
import type { Transaction } from "./write-batch.ts";

const SWEEP_ROWS = 256;
const REQUEST_INDEX = "DecidedSlot_requestPrefixes_idx";

/** Must be durable before a row is deleted, so that no follower is served a range with holes. */
export async function recordHorizon(client: Pick<Transaction, "$executeRaw">, slot: bigint): Promise<void> {
  await client.$executeRaw`
    INSERT INTO "Retention" ("id", "reducedThrough", "reducedAt", "chainDigest", "droppedThrough")
    VALUES (1, 0, ${new Date(0)}, ${emptyChainDigest}, ${slot})
    ON CONFLICT ("id") DO UPDATE SET "droppedThrough" = greatest("Retention"."droppedThrough", EXCLUDED."droppedThrough")`;
}

/** One step of a sweep over the remaining old rows. `next` is undefined at its end. */
export async function dropSuperseded(
  client: PrismaClient,
  after: bigint,
): Promise<{ readonly removed: number; readonly next: bigint | undefined }> {
  const [done] = await client.$queryRaw<{ examined: number; removed: number; last: bigint | null }[]>`
    WITH page AS (
      SELECT "slot", "kinds", "objects" FROM "DecidedSlot"
       WHERE "slot" > ${after}::bigint
         AND "slot" <= (SELECT least("reducedThrough", "droppedThrough") FROM "Retention" WHERE "id" = 1)
       ORDER BY "slot" LIMIT ${SWEEP_ROWS}
    ), gone AS (
      DELETE FROM "DecidedSlot" WHERE "slot" IN (
        SELECT page."slot" FROM page WHERE NOT 'primary' = ANY(page."kinds")
           AND NOT ${Prisma.raw(holdsHead("page"))})
      RETURNING 1
    )
    SELECT (SELECT count(*) FROM page)::int AS examined, (SELECT count(*) FROM gone)::int AS removed,
           (SELECT max("slot") FROM page) AS last`;
  return { removed: done?.removed ?? 0, next: done?.examined === SWEEP_ROWS ? (done.last ?? undefined) : undefined };
}

/** Makes the space of deleted rows reusable now. Autovacuum would let a share of the table go dead first. */
export async function reclaimSpace(client: PrismaClient): Promise<void> {
  await client.$executeRawUnsafe(`VACUUM "DecidedSlot", "ServerBlock", "ObjectHead"`);
}

/** Vacuum never removes a key from a GIN index, so the index of request IDs would keep growing. Writes continue meanwhile. */
export async function rebuildRequestIndex(client: PrismaClient): Promise<void> {
  for (const leftover of ["ccnew", "ccold"])
    await client.$executeRawUnsafe(`DROP INDEX CONCURRENTLY IF EXISTS "${REQUEST_INDEX}_${leftover}"`);
  await client.$executeRawUnsafe(`REINDEX INDEX CONCURRENTLY "${REQUEST_INDEX}"`);
}
