/**
 * Reads all rows of a database from one snapshot, and loads them into a new database.
 *
 * Rows are in PostgreSQL's own text format, so every type is restored exactly, across major versions and without pg_dump.
 * Tables are ordered so that no row references a later one.
 */
import { connectClient } from "./connection.ts";
import { migrateDeploy } from "./migrate.ts";
import { longTransaction } from "./session.ts";
import { TimedClient } from "./timed-client.ts";

const ROWS_AT_ONCE = { first: 16, max: 500 };
const BATCH_CHARACTERS = 1024 * 1024;
const SAMPLE_ROWS = 200;
/** An index build gets one more millisecond for each so many characters that were loaded. */
const INDEXED_PER_MS = 1_000;
const MIGRATIONS_TABLE = "_prisma_migrations";
const OWN_TABLES = "SELECT tablename AS name FROM pg_tables WHERE schemaname = current_schema()";
/** Fixes the text format of values, in addition to the settings of every connection. */
const FORMAT = `SET LOCAL IntervalStyle = 'postgres'; SET LOCAL bytea_output = 'hex'; SET LOCAL extra_float_digits = 1; SET LOCAL array_nulls = on`;

export interface DumpTimeouts {
  /** For beginning the transaction. */
  readonly beginMs: number;
  /** For each batch of rows, and each query of the catalogue. */
  readonly batchMs: number;
  /** For a statement that reads a whole table. */
  readonly tableMs: number;
}

const TIMEOUTS: DumpTimeouts = { beginMs: 10_000, batchMs: 60_000, tableMs: 600_000 };

/** @returns the connection, and the statements that began its transaction */
async function connectInTransaction(url: string, mode: string, timeouts = TIMEOUTS): Promise<[TimedClient, string]> {
  const client = new TimedClient(await connectClient(url));
  try {
    const begin = `${await client.within(timeouts.beginMs, (raw) => longTransaction(raw, mode))}; ${FORMAT}`;
    await client.query(timeouts.beginMs, begin);
    return [client, begin];
  } catch (error) {
    await client.close();
    throw error;
  }
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/** Reads a database from the snapshot taken by {@link hold}, regardless of duration and concurrent writes. */
export class DatabaseMoment {
  readonly #client: TimedClient;
  readonly #begin: string;
  readonly #timeouts: DumpTimeouts;
  #isHeld = false;

  private constructor([client, begin]: [TimedClient, string], timeouts: DumpTimeouts) {
    this.#client = client;
    this.#begin = begin;
    this.#timeouts = timeouts;
  }

  /** Connects without taking the snapshot. Rejects when the database is unreachable. */
  static async open(url: string, timeouts = TIMEOUTS): Promise<DatabaseMoment> {
    return new DatabaseMoment(await connectInTransaction(url, "REPEATABLE READ READ ONLY", timeouts), timeouts);
  }

  /** Takes the snapshot, in about a millisecond. It replaces an earlier one. */
  async hold(): Promise<void> {
    const restart = this.#isHeld ? `ROLLBACK; ${this.#begin}; ` : "";
    this.#isHeld = true;
    await this.#client.query(this.#timeouts.beginMs, `${restart}SELECT 1 FROM pg_class LIMIT 1`);
  }

  /** The names of the applied migrations, in order. */
  async migrations(): Promise<string[]> {
    const rows = await this.#client.query<{ name: string }>(
      this.#timeouts.batchMs,
      `SELECT migration_name AS name FROM ${MIGRATIONS_TABLE} WHERE rolled_back_at IS NULL ORDER BY migration_name`,
    );
    return rows.map(({ name }) => name);
  }

  /** Referenced tables come first. */
  async tables(): Promise<string[]> {
    const rows = await this.#client.query<{ name: string; parents: string[] }>(
      this.#timeouts.batchMs,
      `SELECT c.relname AS name, array(
         SELECT p.relname::text FROM pg_constraint k JOIN pg_class p ON p.oid = k.confrelid
         WHERE k.conrelid = c.oid AND k.contype = 'f' AND p.oid <> c.oid) AS parents
       FROM pg_class c
       WHERE c.relnamespace = quote_ident(current_schema())::regnamespace AND c.relkind = 'r' AND c.relname <> $1 ORDER BY 1`,
      [MIGRATIONS_TABLE],
    );
    return inOrder(rows);
  }

  async count(table: string): Promise<number> {
    const rows = await this.#client.query<{ count: string }>(
      this.#timeouts.tableMs,
      `SELECT count(*) FROM ${quoted(table)}`,
    );
    return Number(rows[0]?.count);
  }

  /** About how much {@link rows} yields, from a sample. */
  async estimateBytes(table: string, count: number): Promise<number> {
    if (count === 0) return 0;
    const [sample] = await this.#client.query<{ mean: string | null }>(
      this.#timeouts.tableMs,
      `SELECT avg(octet_length(to_json(t::text)::text) + 1) AS mean FROM ${quoted(table)} t TABLESAMPLE BERNOULLI ($1)`,
      [Math.min(100, (100 * SAMPLE_ROWS) / count)],
    );
    return Math.round(count * Number(sample?.mean ?? 0));
  }

  /** Each row as a JSON string; batches of a few hundred, or fewer if they are large. */
  async *rows(table: string): AsyncGenerator<string[], void> {
    const name = quoted(table);
    const { batchMs } = this.#timeouts;
    await this.#client.query(
      batchMs,
      `DECLARE rows NO SCROLL CURSOR FOR SELECT to_json(t::text)::text AS row FROM ${name} t`,
    );
    // A table that was created after the snapshot would appear empty. The cursor's lock prevents that from here on.
    const known = await this.#client.query(batchMs, "SELECT 1 FROM pg_class WHERE oid = $1::regclass", [name]);
    if (known.length === 0) throw new Error(`a migration replaced the table ${table} during the backup; try again`);
    const fetch = (count: number) => this.#client.query<{ row: string }>(batchMs, `FETCH ${count} FROM rows`);
    for (let next = fetch(ROWS_AT_ONCE.first); ;) {
      const rows = await next;
      if (rows.length === 0) break;
      const mean = rows.reduce((sum, { row }) => sum + row.length, 0) / rows.length;
      // The server prepares the next batch while the caller handles this one.
      next = fetch(Math.min(ROWS_AT_ONCE.max, Math.ceil(BATCH_CHARACTERS / mean)));
      next.catch(() => undefined);
      yield rows.map(({ row }) => row);
    }
    await this.#client.query(batchMs, "CLOSE rows");
  }

  async close(): Promise<void> {
    await this.#client.close();
  }
}

/** @throws Error when table references form a cycle */
export function inOrder(tables: readonly { readonly name: string; readonly parents: readonly string[] }[]): string[] {
  const placed = new Set<string>();
  while (placed.size < tables.length) {
    const next = tables.filter(({ name, parents }) => !placed.has(name) && parents.every((each) => placed.has(each)));
    if (next.length === 0) throw new Error("the tables of this database refer to each other in a circle");
    for (const { name } of next) placed.add(name);
  }
  return [...placed];
}

/** Loads a database with the rows that {@link DatabaseMoment} read from another. */
export class DatabaseLoader {
  readonly #client: TimedClient;
  readonly #deferred: string[] = [];
  #characters = 0;

  private constructor([client]: [TimedClient, string]) {
    this.#client = client;
  }

  /**
   * Makes the tables as they were in the database that was read; its owner migrates them further when it starts.
   * @throws MigrationError when this version does not know one of the migrations
   */
  static async open(url: string, directory: string, migrations: readonly string[]): Promise<DatabaseLoader> {
    await migrateDeploy(url, directory, migrations);
    return new DatabaseLoader(await connectInTransaction(url, "READ COMMITTED"));
  }

  /** Drops all tables of a database that was empty before the load. */
  static async empty(url: string): Promise<void> {
    const [client] = await connectInTransaction(url, "READ COMMITTED");
    try {
      const rows = await client.query<{ name: string }>(TIMEOUTS.batchMs, OWN_TABLES);
      if (rows.length > 0)
        await client.query(TIMEOUTS.tableMs, `DROP TABLE ${rows.map(({ name }) => quoted(name)).join(", ")} CASCADE`);
      await client.query(TIMEOUTS.batchMs, "COMMIT");
    } finally {
      await client.close();
    }
  }

  /**
   * Drops the indexes until the commit. Sorting a table once is much faster than inserting random keys into an index that
   * exceeds the cache. Those that a foreign key needs stay.
   */
  async deferIndexes(): Promise<void> {
    const indexes = await this.#client.query<{ remove: string; build: string }>(
      TIMEOUTS.batchMs,
      `SELECT CASE WHEN k.oid IS NULL THEN format('DROP INDEX %s', i.indexrelid::regclass)
                ELSE format('ALTER TABLE %I DROP CONSTRAINT %I', c.relname, k.conname) END AS remove,
              CASE WHEN k.oid IS NULL THEN pg_get_indexdef(i.indexrelid)
                ELSE format('ALTER TABLE %I ADD CONSTRAINT %I %s', c.relname, k.conname, pg_get_constraintdef(k.oid)) END AS build
       FROM pg_index i JOIN pg_class c ON c.oid = i.indrelid JOIN pg_class own ON own.oid = i.indexrelid
         LEFT JOIN pg_constraint k ON k.conindid = i.indexrelid
       WHERE c.relnamespace = quote_ident(current_schema())::regnamespace AND c.relkind = 'r' AND c.relname <> $1
         AND pg_has_role(c.relowner, 'USAGE') AND (k.oid IS NULL OR own.reloptions IS NULL)
         AND NOT EXISTS (SELECT FROM pg_constraint f WHERE f.conindid = i.indexrelid AND f.contype = 'f')`,
      [MIGRATIONS_TABLE],
    );
    for (const { remove, build } of indexes) {
      await this.#client.query(TIMEOUTS.batchMs, remove);
      this.#deferred.push(build);
    }
    await this.#client.query(TIMEOUTS.batchMs, "SET LOCAL maintenance_work_mem = '64MB'");
  }

  /** For a new database. With `wal_level = minimal`, a table that its transaction has truncated bypasses the write-ahead log. */
  async truncate(): Promise<void> {
    const tables = await this.#client.query<{ name: string }>(TIMEOUTS.batchMs, OWN_TABLES);
    const names = tables.flatMap(({ name }) => (name === MIGRATIONS_TABLE ? [] : quoted(name)));
    await this.#client.query(TIMEOUTS.batchMs, `TRUNCATE ${names.join(", ")}`);
  }

  /** @param rows JSON strings, as they were read */
  async add(table: string, rows: readonly string[]): Promise<void> {
    const name = quoted(table);
    const list = `[${rows.join(",")}]`;
    this.#characters += list.length;
    // OFFSET 0: each row is read once, not once for every column.
    await this.#client.query(
      TIMEOUTS.tableMs,
      `INSERT INTO ${name} SELECT (row).* FROM
         (SELECT line::${name} AS row FROM json_array_elements_text($1::json) line OFFSET 0) read`,
      [list],
    );
  }

  /** Commits all rows atomically. */
  async commit(): Promise<void> {
    const buildMs = TIMEOUTS.tableMs + Math.round(this.#characters / INDEXED_PER_MS);
    for (const build of this.#deferred) await this.#client.query(buildMs, build);
    const rows = await this.#client.query<{ name: string }>(TIMEOUTS.batchMs, OWN_TABLES);
    for (const { name } of rows) await this.#client.query(TIMEOUTS.tableMs, `ANALYZE ${quoted(name)}`);
    await this.#client.query(TIMEOUTS.tableMs, "COMMIT");
  }

  async close(): Promise<void> {
    await this.#client.close();
  }
}
