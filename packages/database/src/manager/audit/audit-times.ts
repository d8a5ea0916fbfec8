/**
 * Earlier releases stored times shifted by the offset of an external server's time zone, and shifted them back when reading.
 * Read correctly, such an audit entry no longer matches its hash. The hash also proves which time is the true one.
 */
import { connectClient } from "../../connection.ts";
import { type AuditRow, auditHash, isEqual } from "./audit-chain.ts";

const pageSize = 1_000;

/**
 * Restores the times of the entries that are shifted in exactly this way. Any other change is left for `verify` to report.
 * @returns how many entries were corrected
 */
export async function repairAuditTimes(url: string): Promise<number> {
  const zone = await serverTimeZone(url);
  if (/^(Etc\/)?(UTC|GMT)$/.test(zone)) return 0;
  const client = await connectClient(url);
  try {
    const table = await client.query(`SELECT 1 WHERE to_regclass('"AuditEntry"') IS NOT NULL`);
    if (table.rows.length === 0) return 0;
    let repaired = 0;
    for (let after: bigint | undefined = 0n; after !== undefined;) {
      const { rows }: { rows: (AuditRow & { unshifted: Date })[] } = await client.query(
        `SELECT *, ("at" AT TIME ZONE $1) AT TIME ZONE 'UTC' AS unshifted
           FROM "AuditEntry" WHERE "sequence" > $2 ORDER BY "sequence" LIMIT ${pageSize}`,
        [zone, String(after)],
      );
      const shifted = rows.filter(
        (row) => !isEqual(row.hash, auditHash(row)) && isEqual(row.hash, auditHash({ ...row, at: row.unshifted })),
      );
      await client.query(
        `UPDATE "AuditEntry" SET "at" = fixed.at FROM unnest($1::bigint[], $2::timestamptz[]) AS fixed(number, at)
          WHERE "sequence" = fixed.number`,
        [shifted.map(({ sequence }) => String(sequence)), shifted.map(({ unshifted }) => unshifted.toISOString())],
      );
      repaired += shifted.length;
      after = rows[pageSize - 1]?.sequence;
    }
    return repaired;
  } finally {
    await client.end().catch(() => undefined);
  }
}

async function serverTimeZone(url: string): Promise<string> {
  const client = await connectClient(url, { keepsServerSettings: true });
  try {
    const { rows } = await client.query<{ zone: string }>("SELECT current_setting('TimeZone') AS zone");
    return rows[0]?.zone ?? "UTC";
  } finally {
    await client.end().catch(() => undefined);
  }
}
