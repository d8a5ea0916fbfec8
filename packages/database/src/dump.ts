/**
 * Reads all rows of a database from one snapshot, and loads them into a new database.
 *
 * Rows are in PostgreSQL's own text format, so every type is restored exactly, across major versions and without pg_dump.
 * Tables are ordered so that no row references a later one.
 */
import type pg from "pg";
import { connectClient } from "./connection.ts";
import { migrateDeploy } from "./migrate.ts";
import { longTransaction } from "./session.ts";

const ROWS_AT_ONCE = 200;
const MIGRATIONS_TABLE = "_prisma_migrations";
const OWN_TABLES = "SELECT tablename AS name FROM pg_tables WHERE schemaname = current_schema()";
/** Fixes the text format of values, in addition to the settings of every connection. */
const FORMAT = `SET LOCAL IntervalStyle = 'postgres'; SET LOCAL bytea_output = 'hex'; SET LOCAL extra_float_digits = 1; SET LOCAL array_nulls = on`;

async function connectInTransaction(url: string, mode: string): Promise<pg.Client> {
  const client = await connectClient(url);
  try {
    await client.query(`${await longTransaction(client, mode)}; ${FORMAT}`);
    return client;
  } catch (error) {
    await client.end().catch(() => undefined);
    throw error;
  }
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/** Reads a database from the snapshot taken by {@link hold}, regardless of duration and concurrent writes. */
export class DatabaseMoment {
  readonly #client: pg.Client;

  private constructor(client: pg.Client) {
    this.#client = client;
  }

  /** Connects without taking the snapshot. Rejects when the database is unreachable. */
  static async open(url: string): Promise<DatabaseMoment> {
    return new DatabaseMoment(await connectInTransaction(url, "REPEATABLE READ READ ONLY"));
  }

  /** Takes the snapshot, in about a millisecond. */
  async hold(): Promise<void> {
    await this.#client.query("SELECT 1 FROM pg_class LIMIT 1");
  }

  /** The names of the applied migrations, in order. */
  async migrations(): Promise<string[]> {
    const { rows } = await this.#client.query<{ name: string }>(
      `SELECT migration_name AS name FROM ${MIGRATIONS_TABLE} WHERE rolled_back_at IS NULL ORDER BY migration_name`,
    );
    return rows.map(({ name }) => name);
  }

  /** Referenced tables come first. */
  async tables(): Promise<string[]> {
    const { rows } = await this.#client.query<{ name: string; parents: string[] }>(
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
    const { rows } = await this.#client.query<{ count: string }>(`SELECT count(*) FROM ${quoted(table)}`);
    return Number(rows[0]?.count);
  }

  /** Each row as a JSON string; batches of a few hundred. */
  async *rows(table: string): AsyncGenerator<string[], void> {
    const name = quoted(table);
    await this.#client.query(`DECLARE rows NO SCROLL CURSOR FOR SELECT to_json(t::text)::text AS row FROM ${name} t`);
    for (;;) {
      const { rows } = await this.#client.query<{ row: string }>(`FETCH ${ROWS_AT_ONCE} FROM rows`);
      if (rows.length === 0) break;
      yield rows.map(({ row }) => row);
    }
    await this.#client.query("CLOSE rows");
  }

  async close(): Promise<void> {
    await this.#client.end().catch(() => undefined);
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
  readonly #client: pg.Client;

  private constructor(client: pg.Client) {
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
    const client = await connectInTransaction(url, "READ COMMITTED");
    try {
      const { rows } = await client.query<{ name: string }>(OWN_TABLES);
      if (rows.length > 0) await client.query(`DROP TABLE ${rows.map(({ name }) => quoted(name)).join(", ")} CASCADE`);
      await client.query("COMMIT");
    } finally {
      await client.end().catch(() => undefined);
    }
  }

  /** @param rows JSON strings, as they were read */
  async add(table: string, rows: readonly string[]): Promise<void> {
    const name = quoted(table);
    // OFFSET 0: each row is read once, not once for every column.
    await this.#client.query(
      `INSERT INTO ${name} SELECT (row).* FROM
         (SELECT line::${name} AS row FROM json_array_elements_text($1::json) line OFFSET 0) read`,
      [`[${rows.join(",")}]`],
    );
  }

  /** Commits all rows atomically. */
  async commit(): Promise<void> {
    const { rows } = await this.#client.query<{ name: string }>(OWN_TABLES);
    for (const { name } of rows) await this.#client.query(`ANALYZE ${quoted(name)}`);
    await this.#client.query("COMMIT");
  }

  async close(): Promise<void> {
    await this.#client.end().catch(() => undefined);
  }
}
