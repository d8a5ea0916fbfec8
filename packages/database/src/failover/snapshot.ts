/**
 * The rows that a manager's host keeps of an external database, and how they are put back into a standby that was promoted
 * without them (ADR 0054).
 */
import pg from "pg";

/** Rows by table. */
export type TableRows = Readonly<Record<string, readonly Record<string, unknown>[]>>;

interface Table {
  readonly name: string;
  readonly key: string;
  readonly where?: string;
  /** Only the newest rows in this column's order are kept, so a row that is not among them is not deleted. */
  readonly newestBy?: string;
  /** Columns that change without anybody's decision, or hold another service's secrets. They have defaults. */
  readonly omitted?: readonly string[];
}

const NEWEST_MAX = 100;
const PASSWORD_LINK = "id LIKE '%/by/%'";
/** It is also read before the migration that adds the column. */
const NOT_REMOVED = "to_jsonb(t)->>'removedAt' IS NULL";
/** Positions in the feed and in the regulator's events belong to the rows that the database has. */
const CURSORS = "'regulator.facts', 'alerts.through', 'approvals.notices'";

/** A table comes after those that it refers to. */
const TABLES: Readonly<Record<string, readonly Table[]>> = {
  manager: [
    { name: "Degree", key: "component" },
    { name: "DegreePlan", key: "id", newestBy: "startedAt" },
    { name: "Client", key: "id", omitted: ["lastSeenAt"] },
    { name: "ApiToken", key: "name", omitted: ["lastUsedAt"] },
    { name: "AlertSubscription", key: "id", where: NOT_REMOVED, omitted: ["flaggedAt", "flaggedBecause", "removedAt"] },
    { name: "ScreeningRule", key: "id", omitted: ["hits", "errors", "counted", "lastHitAt"] },
    { name: "ScreeningRuleChange", key: "id", newestBy: "at" },
    { name: "ClusterSetting", key: "key", where: `key NOT LIKE 'document:%' AND key NOT IN (${CURSORS})` },
    { name: "AuditEntry", key: "sequence", newestBy: "sequence" },
    { name: "AuditResult", key: "sequence", newestBy: "sequence" },
  ],
  auth: [
    { name: "user", key: "id" },
    { name: "account", key: "id", omitted: ["accessToken", "refreshToken", "idToken"] },
    { name: "twoFactor", key: "id", omitted: ["failedVerificationCount", "lockedUntil"] },
    { name: "passkey", key: "id" },
    { name: "jwks", key: "id" },
    { name: "verification", key: "id", where: PASSWORD_LINK },
  ],
};

const jsonOf = ({ omitted = [] }: Table): string => ["to_jsonb(t)", ...omitted.map(pg.escapeLiteral)].join(" - ");

/** An SQL expression whose value is the snapshot. */
export function snapshotSql(database: string): string {
  const tables = (TABLES[database] ?? []).map((table) => {
    const { name, key, where = "true", newestBy } = table;
    const newest = newestBy ? `AND "${newestBy}" IS NOT NULL ORDER BY "${newestBy}" DESC LIMIT ${NEWEST_MAX}` : "";
    return `'${name}', (SELECT coalesce(jsonb_agg(r ORDER BY k), '[]') FROM
      (SELECT ${jsonOf(table)} AS r, t."${key}" AS k FROM "${name}" t WHERE ${where} ${newest}) rows)`;
  });
  return `jsonb_build_object(${tables.join(", ")})`;
}

/** Rows that are already right are left alone, and keep their counters. */
export async function restoreSnapshot(client: pg.ClientBase, database: string, snapshot: TableRows): Promise<void> {
  const canExtendAudit = database === "manager" && (await extendsAuditLog(client, snapshot));
  for (const table of TABLES[database] ?? []) {
    const rows = snapshot[table.name];
    if (rows !== undefined && (canExtendAudit || !table.name.startsWith("Audit"))) await restore(client, table, rows);
  }
  // Any of them may have been withdrawn or answered.
  if (database === "manager")
    await client.query(
      `UPDATE "QuarantinedRequest" SET state = 'new', "releaseRequestedBy" = NULL WHERE state = 'waiting-second'`,
    );
}

/** Users end sessions without the manager, so no host knows which are still valid. */
export async function endLogins(client: pg.ClientBase): Promise<void> {
  await client.query(`DELETE FROM session; DELETE FROM verification WHERE NOT ${PASSWORD_LINK}`);
}

export async function lastAuditEntry(client: pg.ClientBase): Promise<number> {
  const { rows } = await client.query<{ last: string | null }>(`SELECT max(sequence) AS last FROM "AuditEntry"`);
  return Number(rows[0]?.last ?? 0);
}

/** The hash chain allows no hole. */
const extendsAuditLog = async (client: pg.ClientBase, { AuditEntry: entries }: TableRows): Promise<boolean> =>
  Number(entries?.[0]?.sequence ?? 0) <= (await lastAuditEntry(client)) + 1;

async function restore(client: pg.ClientBase, table: Table, rows: TableRows[string]): Promise<void> {
  const { name, key, where = "true", newestBy } = table;
  const values = [JSON.stringify(rows)];
  const recorded = `jsonb_populate_recordset(NULL::"${name}", $1)`;
  const isCovered = newestBy ? `t."${key}" IN (SELECT r."${key}" FROM ${recorded} r)` : where;
  await client.query(
    `DELETE FROM "${name}" t WHERE ${isCovered} AND ${jsonOf(table)} NOT IN (SELECT jsonb_array_elements($1))`,
    values,
  );
  const columns = Object.keys(rows[0] ?? {}).map(pg.escapeIdentifier);
  if (columns.length === 0) return;
  // A setting's value can be the JSON null, which would become an SQL NULL.
  const sources = columns.map((column) =>
    name === "ClusterSetting" && column === '"value"' ? "coalesce(value, 'null')" : column,
  );
  await client.query(
    `INSERT INTO "${name}" (${columns.join()}) SELECT ${sources.join()} FROM ${recorded} ON CONFLICT DO NOTHING`,
    values,
  );
}
