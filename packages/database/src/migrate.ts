/**
 * Brings a database to the state of its schema's migrations: what `prisma migrate deploy` does, without Prisma's engine
 * in the running cluster. Table, checksums and advisory lock are Prisma's own, so `prisma migrate status` agrees.
 *
 * Unlike Prisma's command each migration and its row are one transaction: a process killed in the middle leaves nothing
 * behind and simply migrates at its next start. So a migration may not hold statements that refuse a transaction
 * (`CREATE INDEX CONCURRENTLY`). It only ever goes forward; it does not roll back and does not compare the tables.
 */
import { createHash, randomUUID } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type pg from "pg";
import { connectClient } from "./connection.ts";
import { longTransaction } from "./session.ts";

/** The three schemas under `prisma/`. */
export type SchemaName = "master" | "manager" | "auth";

/** The lock that Prisma itself takes while it migrates. */
const prismaAdvisoryLock = 72_707_369;
const lockTimeoutMs = 60_000;
const lockNotAvailable = "55P03";
/** Prisma begins a first migration with this. It needs a privilege on the database that the owner of a schema may lack. */
const createPublicSchema = 'CREATE SCHEMA IF NOT EXISTS "public";';

const createMigrationsTable = `
  CREATE TABLE IF NOT EXISTS _prisma_migrations (
    id VARCHAR(36) PRIMARY KEY NOT NULL,
    checksum VARCHAR(64) NOT NULL,
    finished_at TIMESTAMPTZ,
    migration_name VARCHAR(255) NOT NULL,
    logs TEXT,
    rolled_back_at TIMESTAMPTZ,
    started_at TIMESTAMPTZ NOT NULL DEFAULT now(),
    applied_steps_count INTEGER NOT NULL DEFAULT 0
  )`;

/** A migration that cannot be applied. Restarting does not help until the database is repaired. */
export class MigrationError extends Error {
  override readonly name = "MigrationError";
}

/** Folder that holds the migrations of one schema. The same from `src/` and from `dist/`. */
export function migrationsDirectory(schema: SchemaName): string {
  return fileURLToPath(new URL(`../../../prisma/${schema}/migrations`, import.meta.url));
}

/**
 * Applies every migration of `directory` that the database has not seen, in the order of their names.
 *
 * Safe to call from several processes at once, and again and again.
 * @param only apply these, and no later ones
 * @returns names of the migrations applied now
 * @throws MigrationError if one failed earlier, was edited after it was applied, is unknown, or fails now
 */
export async function migrateDeploy(url: string, directory: string, only?: readonly string[]): Promise<string[]> {
  const migrations = await readMigrations(directory);
  const unknown = only?.find((name) => !migrations.some((migration) => migration.name === name));
  if (unknown !== undefined) throw new MigrationError(`migration ${unknown} is unknown to this version`);
  const wanted = migrations.filter(({ name }) => only?.includes(name) ?? true);
  const client = await connectClient(url);
  try {
    const begin = await longTransaction(client, "READ COMMITTED");
    const applied: string[] = [];
    for (;;) {
      await client.query(begin);
      // Most starts find nothing to do, and need no lock for that.
      let next = await firstPending(client, wanted);
      if (next !== undefined) {
        await lock(client);
        next = await firstPending(client, wanted);
      }
      if (next === undefined) {
        await client.query("COMMIT");
        return applied;
      }
      await apply(client, next);
      applied.push(next.name);
    }
  } catch (error) {
    await client.query("ROLLBACK").catch(() => undefined); // report the first error
    throw error;
  } finally {
    await client.end().catch(() => undefined);
  }
}

/** Held until the transaction ends: behind a pooler, a session's lock would outlive this client. */
async function lock(client: pg.Client): Promise<void> {
  await client.query(`SET LOCAL lock_timeout = ${lockTimeoutMs}`);
  await client.query("SELECT pg_advisory_xact_lock($1)", [prismaAdvisoryLock]).catch((cause) => {
    if (cause.code !== lockNotAvailable) throw cause;
    const remedy =
      "If nothing else is migrating, an earlier release left it on a pooled connection: restart the pooler";
    throw new Error(`another session holds the migration lock (advisory lock ${prismaAdvisoryLock}). ${remedy}`, {
      cause,
    });
  });
}

interface Migration {
  readonly name: string;
  readonly sql: string;
  readonly checksum: string;
}

async function readMigrations(directory: string): Promise<Migration[]> {
  const entries = await readdir(directory, { withFileTypes: true });
  const names = entries.filter((entry) => entry.isDirectory()).map((entry) => entry.name);
  return Promise.all(
    names.sort().map(async (name) => {
      const sql = await readFile(join(directory, name, "migration.sql"), "utf8");
      return { name, sql, checksum: createHash("sha256").update(sql).digest("hex") };
    }),
  );
}

async function firstPending(client: pg.Client, migrations: readonly Migration[]): Promise<Migration | undefined> {
  const known = await appliedChecksums(client);
  const edited = migrations.find(({ name, checksum }) => (known.get(name) ?? checksum) !== checksum);
  if (edited !== undefined) throw new MigrationError(`migration ${edited.name} was edited after it was applied`);
  return migrations.find(({ name }) => !known.has(name));
}

async function appliedChecksums(client: pg.Client): Promise<Map<string, string>> {
  const table = await client.query(
    "SELECT 1 FROM pg_tables WHERE schemaname = current_schema() AND tablename = '_prisma_migrations'",
  );
  if (table.rows.length === 0) return new Map();
  const { rows } = await client.query<{ migration_name: string; checksum: string; finished_at: Date | null }>(
    "SELECT migration_name, checksum, finished_at FROM _prisma_migrations WHERE rolled_back_at IS NULL",
  );
  const unfinished = rows.find((row) => row.finished_at === null);
  if (unfinished !== undefined) {
    throw new MigrationError(`migration ${unfinished.migration_name} failed earlier and must be resolved (P3009)`);
  }
  return new Map(rows.map((row) => [row.migration_name, row.checksum]));
}

/** Commits the open transaction. */
async function apply(client: pg.Client, { name, sql, checksum }: Migration): Promise<void> {
  try {
    await client.query(createMigrationsTable);
    await client.query(sql.replace(createPublicSchema, ""));
    await client.query(
      `INSERT INTO _prisma_migrations (id, checksum, migration_name, finished_at, applied_steps_count)
       VALUES ($1, $2, $3, now(), 1)`,
      [randomUUID(), checksum, name],
    );
    await client.query("COMMIT");
  } catch (error) {
    throw new MigrationError(`migration ${name} failed: ${error instanceof Error ? error.message : String(error)}`, {
      cause: error,
    });
  }
}
