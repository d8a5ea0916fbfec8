/** Checks that an external database is usable, before anything relies on it. */
import { unescape as decode } from "node:querystring";
import type pg from "pg";
import { connectClient } from "./connection.ts";
import { locationOf } from "./hosts.ts";
import { schemaOf } from "./session.ts";
import { parametersOf, TlsSettingError } from "./tls.ts";

export { type CredentialKind, revokeCredentials } from "./credentials.ts";
export { isLaterTimeline, STAMP_TABLE, STANDBY } from "./failover/primary.ts";
export { locationOf } from "./hosts.ts";
export { repairAuditTimes } from "./manager/audit/audit-times.ts";
export * from "./stamp.ts";
export { ignoredParameters } from "./tls.ts";

/** The manager's queries use `date_bin`. */
const OLDEST_VERSION = 14;

export interface ExaminedDatabase {
  /** Why it is not usable, without the password; undefined when it is. */
  readonly fault?: string;
  /** `new`: no tables; `ours`: tables of a cluster; `foreign`: other tables. */
  readonly content?: "new" | "ours" | "foreign";
}

/** Server, database and user of a URL: never the password. */
export function placeOf(url: string): string {
  const user = parametersOf(url).get("user") || decode(new URL(url).username);
  return `${locationOf(url)}${user && ` as ${user}`}`;
}

export async function examineDatabase(url: string): Promise<ExaminedDatabase> {
  let client: pg.Client;
  try {
    client = await connectClient(url);
  } catch (error) {
    return { fault: connectionFault(error as Error & { code?: string }) };
  }
  try {
    const schema = await schemaOf(client);
    const fault = await serverFault(client, schema);
    if (fault !== undefined) return { fault };
    const content = await contentOf(client, schema);
    const named = new URL(url).searchParams.get("schema") ?? schema;
    if (content === "new" && named !== schema)
      return { fault: `the URL's schema parameter is not supported: use ALTER ROLE … SET search_path = ${named}` };
    return { content };
  } catch (error) {
    return { fault: (error as Error).message };
  } finally {
    await client.end().catch(() => undefined);
  }
}

async function serverFault(client: pg.Client, schema: string): Promise<string | undefined> {
  // In a transaction block, which a pooler in statement mode refuses.
  await client.query("BEGIN");
  const { rows } = await client.query<Record<string, string>>(
    `SELECT current_setting('server_version_num') AS version, current_setting('server_encoding') AS encoding,
       current_setting('TimeZone') AS zone, current_setting('DateStyle') AS dates,
       current_setting('transaction_read_only') AS "readOnly", has_schema_privilege($1, 'CREATE')::text AS "mayCreate"`,
    [schema],
  );
  await client.query("COMMIT");
  const { version, encoding, zone, dates, readOnly, mayCreate } = rows[0] ?? {};
  const major = Math.floor(Number(version) / 10_000);
  if (major < OLDEST_VERSION) return `PostgreSQL ${OLDEST_VERSION} or later is required, but the server runs ${major}`;
  if (encoding !== "UTF8") return `the encoding must be UTF8, not ${encoding}`;
  if (readOnly === "on") return "it is read-only (a standby, or default_transaction_read_only is on)";
  if (mayCreate !== "true")
    return `this user cannot create tables in the schema ${schema}: make it the owner of the database or of a schema with its name`;
  if (!/^(Etc\/)?(UTC|GMT)$/.test(zone ?? "") || !dates?.startsWith("ISO"))
    return `a pooler or proxy drops the session's TimeZone or DateStyle (${zone}; ${dates}): set them to UTC and ISO with ALTER ROLE`;
  return undefined;
}

async function contentOf(client: pg.Client, schema: string): Promise<"new" | "ours" | "foreign"> {
  const { rows } = await client.query<{ name: string }>(
    "SELECT tablename AS name FROM pg_tables WHERE schemaname = $1",
    [schema],
  );
  if (rows.length === 0) return "new";
  return rows.some(({ name }) => name === "_prisma_migrations") ? "ours" : "foreign";
}

const FAULTS: Readonly<Record<string, string>> = {
  "28P01": "the password is wrong",
  "3D000": "there is no database of that name: create it first",
  ECONNREFUSED: "the connection was refused",
  ENOTFOUND: "the host name does not resolve",
};

function connectionFault(error: Error & { code?: string; errors?: readonly Error[] }): string {
  if (error instanceof TlsSettingError) return error.message;
  const code = error.code ?? (error.errors?.[0] as NodeJS.ErrnoException | undefined)?.code ?? "";
  if (/CERT|SIGNATURE/.test(code))
    return `the server's certificate was not accepted (${error.message}): check sslmode and sslrootcert`;
  return FAULTS[code] ?? `cannot connect: ${error.message || code}`;
}
