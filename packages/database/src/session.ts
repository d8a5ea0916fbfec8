/** What differs between servers and roles: the schema of the tables, the timeouts, and whether a pooler is in between. */
import pg from "pg";

type Queryable = Pick<pg.Pool, "query">;

/**
 * The schema that holds this user's tables already, else the first one on the search path: the user's own if it has one,
 * usually `public`. A schema that is created later therefore does not hide the tables.
 * @throws Error when no schema on the search path exists
 */
export async function schemaOf(client: Queryable): Promise<string> {
  const { rows } = await client.query<{ name: string | null }>(
    `SELECT coalesce(
       (SELECT n.nspname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
         WHERE c.oid = to_regclass('_prisma_migrations') AND pg_has_role(c.relowner, 'USAGE')),
       current_schema())::text AS name`,
  );
  const name = rows[0]?.name;
  if (!name) throw new Error("this user has no usable schema on its search_path: create one that it owns");
  return name;
}

/**
 * Prepares statements that begin a migration, a dump or a restore: in the schema of the tables, and without the server's time
 * limits. The settings end with the transaction, and the statements take no snapshot.
 */
export async function longTransaction(client: Queryable, mode: string): Promise<string> {
  const schema = await schemaOf(client);
  // Not every version has all of them.
  const { rows } = await client.query<{ name: string }>("SELECT name FROM pg_settings WHERE name = ANY($1)", [
    ["statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout", "transaction_timeout"],
  ]);
  return [
    `BEGIN ISOLATION LEVEL ${mode}`,
    `SET LOCAL search_path = ${pg.escapeIdentifier(schema)}`,
    ...rows.map(({ name }) => `SET LOCAL ${name} = 0`),
  ].join("; ");
}

/** A pooler answers the startup message itself, with a process id that is not the backend's. */
export async function isPooled(client: pg.Client): Promise<boolean> {
  const { rows } = await client.query<{ pid: number }>("SELECT pg_backend_pid() AS pid");
  return rows[0]?.pid !== (client as pg.Client & { processID?: number }).processID;
}
