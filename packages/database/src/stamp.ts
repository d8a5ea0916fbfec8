/**
 * The stamp in the manager's and the login database, which says whose database it is and how recent, and the rows of the
 * manager's that the cluster must not lose. Works on a database without tables too.
 */
import type pg from "pg";
import { connectClient, Pool } from "./connection.ts";
import { NO_TIMELINE_CODES, SERVER_TIMELINE, STAMP_TABLE, UNDEFINED_TABLE } from "./failover/primary.ts";
import { endLogins, lastAuditEntry, restoreSnapshot, snapshotSql, type TableRows } from "./failover/snapshot.ts";
import { TimedClient } from "./timed-client.ts";

const TIMEOUT_MS = 5_000;
const RECOVERY_TIMEOUT_MS = 30_000;

export interface Stamp {
  readonly cluster: string;
  /** `manager` or `auth`. */
  readonly database: string;
  /** Random. It tells a cluster from one that was restored from its backup. */
  readonly id: string;
  /** Grows with each administrative change. */
  readonly revision: number;
}

export interface DatabaseFailover {
  readonly timeline: string;
  /** The times of the first and the last recorded change that the standby lacked. */
  readonly lost: { readonly from: number; readonly to: number } | null;
  /** It was recovered from the record of the active manager's host. */
  readonly isComplete: boolean;
  /** The time of the last transaction that the standby received; null if it does not know. */
  readonly replayedUntil: number | null;
  readonly lostAuditEntries: boolean;
}

export interface ReadStamp extends Stamp {
  /** `SYSTEM:TIMELINE` of the server that answered, or `standby`. Undefined if it does not say. */
  readonly server?: string | undefined;
  /** That of the server on which it was last advanced. Undefined before the migration that adds it. */
  readonly timeline?: string | null;
  /** Those that have not been reported yet. */
  readonly failovers?: readonly DatabaseFailover[] | null;
}

/** `empty`: it has no tables. `older-schema`: it has not been migrated to have a stamp. */
export type FoundStamp = ReadStamp | "empty" | "older-schema" | "unstamped";

/**
 * What must agree with the replicas' data, who may call, and who is alerted. Older values would switch to an older application,
 * remove servers, delete history, or accept revoked keys.
 */
const ESSENTIAL_ROWS: Readonly<Record<string, string>> = {
  Degree: "true",
  Client: "true",
  ApiToken: "true",
  AlertSubscription: `"verifiedAt" IS NOT NULL`,
  ClusterSetting:
    "key IN ('applications', 'index-builds', 'repairs', 'retention', 'clients.formerKeys', 'alerts.subscribers')",
};

const READ_ESSENTIALS = Object.entries(ESSENTIAL_ROWS)
  .map(
    ([table, condition]) =>
      `'${table}', (SELECT coalesce(jsonb_agg(r ORDER BY r::text), '[]') FROM
        (SELECT to_jsonb(t) - 'lastSeenAt' - 'lastUsedAt' AS r FROM "${table}" t WHERE ${condition}) rows)`,
  )
  .join(", ");

const hasTable = (name: string): string =>
  `EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('"${name}"') AND pg_has_role(relowner, 'USAGE'))`;

export class StampStore {
  readonly #url: string;
  readonly #pool: Pool;
  #serverSql = SERVER_TIMELINE;

  constructor(url: string) {
    this.#url = url;
    this.#pool = new Pool(url, 1, TIMEOUT_MS);
  }

  async read(): Promise<FoundStamp> {
    const [tables] = await this.#rows<{ any: boolean; stamp: boolean }>(
      `SELECT ${hasTable("_prisma_migrations")} AS any, ${hasTable(STAMP_TABLE)} AS stamp`,
    );
    if (!tables?.stamp) return tables?.any ? "older-schema" : "empty";
    return (await this.#stamp()) ?? "unstamped";
  }

  /** False if the server is a standby or has been promoted, and for a database without a stamp. One query. */
  async isOnStampedTimeline(): Promise<boolean> {
    const stamp = await this.#stamp().catch((error: { code?: string }) => {
      if (error.code !== UNDEFINED_TABLE) throw error;
    });
    return stamp !== undefined && (stamp.server === undefined || stamp.server === stamp.timeline);
  }

  /** Does nothing if the database has a stamp. */
  async create(stamp: Stamp): Promise<void> {
    await this.#insert(stamp, "DO NOTHING");
  }

  async replace(stamp: Stamp): Promise<void> {
    const columns = "cluster = $1, database = $2, id = $3, revision = $4, timeline = NULL, failovers = NULL";
    await this.#insert(stamp, `("row") DO UPDATE SET ${columns}`);
  }

  /** False if the database no longer has this stamp, or is on another server. */
  async advance({ id, revision, server, timeline }: ReadStamp, next: number): Promise<boolean> {
    const update = `UPDATE "${STAMP_TABLE}" SET revision = $4 ${timeline === undefined ? "" : ", timeline = $3"}
      WHERE ${this.#isSame} AND revision = $2 RETURNING 1`;
    return (await this.#rows(update, [id, revision, server, next])).length > 0;
  }

  /**
   * What a host records: the manager's essential rows, and on request the snapshot for a failover. Undefined if the database no
   * longer has this stamp or a later one, or is on another server.
   */
  async rows(
    { id, revision, server, database }: ReadStamp,
    hasSnapshot: boolean,
  ): Promise<{ essentials: TableRows | undefined; snapshot: TableRows | undefined } | undefined> {
    const [row] = await this.#rows<Record<"essentials" | "snapshot", TableRows | null>>(
      `SELECT ${database === "manager" ? `jsonb_build_object(${READ_ESSENTIALS})` : "NULL"} AS essentials,
         ${hasSnapshot ? snapshotSql(database) : "NULL"} AS snapshot
       FROM "${STAMP_TABLE}" WHERE ${this.#isSame} AND revision >= $2`,
      [id, revision, server],
    );
    return row && { essentials: row.essentials ?? undefined, snapshot: row.snapshot ?? undefined };
  }

  /**
   * Makes a promoted standby current, in one transaction. Undefined if another host has been first.
   * @param snapshot undefined if the standby lacks nothing
   */
  async recover(
    { id, revision, server, database }: ReadStamp,
    next: number,
    failover: Pick<DatabaseFailover, "timeline" | "lost" | "isComplete">,
    snapshot: TableRows | undefined,
  ): Promise<{ lastAuditEntry: number | undefined } | undefined> {
    const work = async (client: pg.Client) => {
      await client.query("BEGIN ISOLATION LEVEL READ COMMITTED");
      const { rows } = await client.query<{ replayedUntil: number | null }>(
        `UPDATE "${STAMP_TABLE}" SET revision = $4, timeline = $3 WHERE ${this.#isSame} AND revision = $2
         RETURNING round(extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000)::float8 AS "replayedUntil"`,
        [id, revision, server, next],
      );
      if (rows.length === 0) return undefined;
      if (snapshot !== undefined) await restoreSnapshot(client, database, snapshot);
      if (database === "auth") await endLogins(client);
      const last = database === "manager" ? await lastAuditEntry(client) : undefined;
      const lostAuditEntries = Number(snapshot?.AuditEntry?.at(-1)?.sequence ?? 0) > (last ?? 0);
      await client.query(`UPDATE "${STAMP_TABLE}" SET failovers = coalesce(failovers, '[]') || $1::jsonb`, [
        JSON.stringify([{ ...failover, ...rows[0], lostAuditEntries }]),
      ]);
      await client.query("COMMIT");
      return { lastAuditEntry: last };
    };
    const client = new TimedClient(await connectClient(this.#url));
    return client.within(RECOVERY_TIMEOUT_MS, work).finally(() => client.close());
  }

  /** Does nothing if there has been another since. */
  async forgetFailovers(reported: readonly DatabaseFailover[]): Promise<void> {
    await this.#rows(`UPDATE "${STAMP_TABLE}" SET failovers = NULL WHERE failovers = $1`, [JSON.stringify(reported)]);
  }

  /** Brings an older or empty manager's database up to date, as far as possible. It can be repeated after an interruption. */
  async catchUp(essentials: TableRows): Promise<void> {
    for (const [table, condition] of Object.entries(ESSENTIAL_ROWS)) {
      const rows = essentials[table];
      if (rows === undefined) continue;
      await this.#rows(`DELETE FROM "${table}" WHERE ${condition}`);
      await this.#rows(
        `INSERT INTO "${table}" SELECT * FROM jsonb_populate_recordset(NULL::"${table}", $1) ON CONFLICT DO NOTHING`,
        [JSON.stringify(rows)],
      );
    }
    await this.#rows(`UPDATE "DegreePlan" SET state = 'stopped', "finishedAt" = now() WHERE state = 'running'`);
    await this.#rows(`DELETE FROM "ManagerState"`);
  }

  /** A console creates its tables in an empty login database, which puts no data there. */
  async holdsData(): Promise<boolean> {
    const tables = await this.#rows<{ name: string }>(
      `SELECT format('%I', tablename) AS name FROM pg_tables
       WHERE schemaname = current_schema() AND tablename NOT IN ('_prisma_migrations', 'rateLimit', 'logInEvent', 'jwks')`,
    );
    for (const { name } of tables) if ((await this.#rows(`SELECT 1 FROM ${name} LIMIT 1`)).length > 0) return true;
    return false;
  }

  close(): Promise<void> {
    return this.#pool.end();
  }

  /** The stamp and the server's timeline come from one statement, because a failover may lie between two. */
  async #stamp(): Promise<ReadStamp | undefined> {
    const serverSql = this.#serverSql;
    try {
      const [row] = await this.#rows<{ stamp: ReadStamp; server: string | null }>(
        `SELECT to_jsonb(s) - 'row' AS stamp, ${serverSql} AS server FROM "${STAMP_TABLE}" s`,
      );
      return row && { ...row.stamp, server: row.server ?? undefined };
    } catch (error) {
      if (serverSql !== SERVER_TIMELINE || !NO_TIMELINE_CODES.includes((error as pg.DatabaseError).code ?? ""))
        throw error;
      this.#serverSql = "NULL::text";
      return this.#stamp();
    }
  }

  /** The condition that the stamp has the ID $1, and is on the server $3. */
  get #isSame(): string {
    return `id = $1 AND ${this.#serverSql} IS NOT DISTINCT FROM $3::text`;
  }

  #insert({ cluster, database, id, revision }: Stamp, onConflict: string): Promise<unknown> {
    return this.#rows(
      `INSERT INTO "${STAMP_TABLE}" (cluster, database, id, revision) VALUES ($1, $2, $3, $4) ON CONFLICT ${onConflict}`,
      [cluster, database, id, revision],
    );
  }

  async #rows<Row extends pg.QueryResultRow>(text: string, values: unknown[] = []): Promise<Row[]> {
    const query = { text, values, query_timeout: TIMEOUT_MS };
    return (await this.#pool.query<Row>(query)).rows;
  }
}
