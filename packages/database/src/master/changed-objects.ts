/** Lists the objects of a type for an index build: all of them, or those that changed after a slot. */
import type { PrismaClient } from "../generated/master/client.ts";
import { readRetention } from "./retention.ts";

/** Up to this many slots are read instead of all heads of the type, so the last passes of a build cost only what changed. */
const RECENT_SLOTS_MAX = 5_000n;

export interface ChangedSearch {
  readonly prefix: string;
  readonly since: bigint;
  readonly after: string;
  readonly limit: number;
}

export interface ChangedHead {
  readonly object: string;
  readonly slot: bigint;
}

export const prefixPattern = (prefix: string): string => `${prefix.replace(/[\\%_]/g, "\\$&")}%`;

/** By name. It covers at least the slots up to `appliedSlot`. */
export async function changedObjects(
  client: PrismaClient,
  { prefix, since, after, limit }: ChangedSearch,
  appliedSlot: bigint,
  scan?: () => Promise<ChangedHead[]>,
): Promise<ChangedHead[]> {
  const pattern = prefixPattern(prefix);
  if (since > 0n && appliedSlot - since <= RECENT_SLOTS_MAX) {
    const rows = await client.$queryRaw<ChangedHead[]>`
      SELECT "object", max("slot") AS "slot" FROM "DecidedSlot", unnest("objects") "object"
       WHERE "slot" > ${since}::bigint AND "object" LIKE ${pattern} AND "object" > ${after}
       GROUP BY "object" ORDER BY "object" LIMIT ${limit}`;
    // Rows that were reduced or dropped no longer name their objects.
    const { reducedThrough, droppedThrough = 0n } = await readRetention(client);
    if (since >= reducedThrough && since >= droppedThrough) return rows;
  }
  if (scan) return scan();
  return client.$queryRaw<ChangedHead[]>`
    SELECT "object", "slot" FROM "ObjectHead"
     WHERE "object" LIKE ${pattern} AND "object" > ${after} AND "slot" > ${since}::bigint
     ORDER BY "object" LIMIT ${limit}`;
}

export async function countObjects(client: PrismaClient, prefix: string): Promise<number> {
  const [row] = await client.$queryRaw<{ count: bigint }[]>`
    SELECT count(*) FROM "ObjectHead" WHERE "object" LIKE ${prefixPattern(prefix)}`;
  return Number(row?.count ?? 0);
}
