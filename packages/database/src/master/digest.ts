/**
 * Digest over a master's tables, to compare masters (`redoubt state master compare`).
 *
 * Each row is rendered as text that is independent of server settings and hashed with SHA-256, and a table's hashes are
 * summed (four lanes of 64 bits). A sum needs neither sorting nor memory and is independent of row order, which varies
 * with collation. It detects accidental differences, but not an attacker with write access who constructs rows with
 * equal sums: masters are trusted not to lie (docs/internals/protocol.md §1).
 */
import { createHash } from "node:crypto";
import { Prisma, type PrismaClient } from "../generated/master/client.ts";
import { holdsHead } from "./retention.ts";
import type { MasterDigest } from "./rows.ts";
import { PLAIN_DIGEST } from "./stored-payload.ts";
import { SERVER_BLOCK_BITS } from "./write-batch.ts";

const digestTimeoutMs = 600_000;

/**
 * Table → its columns as text, excluding the master's own clock (`updatedAt`) and its compaction progress
 * (`Retention`). Masters compact at different times, so only rows that both retain can be compared (`keptRows`).
 */
const tables = {
  AppliedState: `"appliedSlot", encode("chainDigest", 'hex')`,
  DecidedSlot: `"slot", (extract(epoch FROM "at") * 1000)::bigint, "kinds", encode(${PLAIN_DIGEST}, 'hex'), "requestPrefixes",
    "executionServers", "objects", "previousSlots"`,
  ObjectHead: `"object", "number", "epoch", encode("requestId", 'hex'), "slot"`,
  ObjectCluster: `"cluster", "epoch", "settledEpoch", "holder", "members", encode("chainHead", 'hex'), "slot"`,
  ServerBlock: `"server", "block"`,
  PrimaryLease: `"component", "server", "epoch", "slot"`,
} as const;

interface TableSum {
  readonly rows: bigint;
  readonly sums: string;
}

/** The rows that are intact on every master that has reduced nothing after this slot. */
function keptRows(comparedAfter: bigint): Readonly<Partial<Record<string, string>>> {
  if (comparedAfter === 0n) return {};
  return {
    DecidedSlot: `"slot" > ${comparedAfter} OR ${holdsHead('"DecidedSlot"')}`,
    ServerBlock: `"block" > ${comparedAfter >> SERVER_BLOCK_BITS}`,
  };
}

/** @param from compares from no earlier than this slot on, because another master keeps no more */
export async function digestTables(client: PrismaClient, from = 0n): Promise<MasterDigest> {
  return client.$transaction(
    async (transaction) => {
      const state = await transaction.appliedState.findUnique({ where: { id: 1 } });
      const reducedThrough = (await transaction.retention.findUnique({ where: { id: 1 } }))?.reducedThrough ?? 0n;
      const comparedAfter = reducedThrough > from ? reducedThrough : from;
      const kept = keptRows(comparedAfter);
      const digests: Record<string, string> = {};
      const rows: Record<string, number> = {};
      for (const [table, columns] of Object.entries(tables)) {
        const [found] = await transaction.$queryRaw<TableSum[]>(tableSum(table, columns, kept[table] ?? "true"));
        const { rows: count, sums } = found ?? { rows: 0n, sums: "" };
        digests[table] = sha256(`${table} ${count} ${sums}`);
        rows[table] = Number(count);
      }
      return {
        appliedSlot: state?.appliedSlot ?? 0n,
        comparedAfter,
        digest: sha256(Object.values(digests).join(" ")),
        tables: digests,
        rows,
      };
    },
    { isolationLevel: Prisma.TransactionIsolationLevel.RepeatableRead, timeout: digestTimeoutMs },
  );
}

function tableSum(table: string, columns: string, condition: string): Prisma.Sql {
  const lanes = [1, 9, 17, 25].map(
    (from) => `coalesce(sum(('x' || encode(substring(hash FROM ${from} FOR 8), 'hex'))::bit(64)::bigint), 0)`,
  );
  // OFFSET 0: each row is hashed once, not once for every lane.
  return Prisma.raw(`
    SELECT count(*) AS rows, concat_ws(' ', ${lanes.join(", ")}) AS sums
      FROM (SELECT sha256(convert_to(ROW(${columns})::text, 'UTF8')) AS hash FROM "${table}" WHERE ${condition} OFFSET 0) hashed`);
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
