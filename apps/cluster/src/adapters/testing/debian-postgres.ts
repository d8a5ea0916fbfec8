/** The PostgreSQL that Debian installs, as a test's own instance: an external database server. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { chown, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import pg from "pg";
import { freePort } from "../postgres/instance-probe.ts";
import { makeFastTestFolder, removeTestFolder } from "../postgres/test-folders.ts";
import { postgresUserIds } from "../postgres/unprivileged-user.ts";

const run = promisify(execFile);
const INSTALLED = "/usr/lib/postgresql";
export const PASSWORD = "a:b/c@d";
const ENVIRONMENT = { PATH: "/usr/bin:/bin", LC_ALL: "C" };

export interface DebianPostgres {
  readonly version: string;
  readonly port: number;
  /** URL of a database there, for its superuser or another user with the same password. */
  url(database: string, user?: string): string;
  /** Creates a database and returns its URL. */
  create(database: string, options?: string): Promise<string>;
  /** As the superuser. Resolves with the rows of a single statement. */
  query(text: string, database?: string): Promise<Record<string, unknown>[]>;
  stop(): Promise<void>;
}

/** The programs folder of the newest installed version; undefined if none is installed. */
function programs(): string | undefined {
  const versions = existsSync(INSTALLED) ? readdirSync(INSTALLED).sort((a, b) => Number(b) - Number(a)) : [];
  return versions
    .map((version) => join(INSTALLED, version, "bin"))
    .find((folder) => existsSync(join(folder, "initdb")));
}

export interface DebianPostgresOptions {
  readonly settings?: Readonly<Record<string, string>>;
  /** Private files in the data directory, by name, such as `pg_hba.conf` or `server.key`. */
  readonly files?: Readonly<Record<string, string>>;
}

export const hasDebianPostgres = (): boolean => programs() !== undefined;

/** Undefined when it is not installed. */
export async function startDebianPostgres({
  settings = {},
  files = {},
}: DebianPostgresOptions = {}): Promise<DebianPostgres | undefined> {
  const bin = programs();
  if (bin === undefined) return undefined;
  const folder = await makeFastTestFolder();
  const ids = await postgresUserIds();
  const [data, passwordFile] = [join(folder, "data"), join(folder, "password")];
  await mkdir(data, { mode: 0o700 });
  await writeFile(passwordFile, PASSWORD);
  if (ids.uid !== undefined && ids.gid !== undefined) await chown(data, ids.uid, ids.gid);
  const options = ["-D", data, "-U", "tester", "-A", "scram-sha-256", `--pwfile=${passwordFile}`, "-E", "UTF8", "-N"];
  await run(join(bin, "initdb"), [...options, "--locale=C"], { ...ids, cwd: "/", env: ENVIRONMENT });
  for (const [name, text] of Object.entries(files)) {
    await writeFile(join(data, name), text, { mode: 0o600 });
    if (ids.uid !== undefined && ids.gid !== undefined) await chown(join(data, name), ids.uid, ids.gid);
  }
  const port = await freePort();
  const all = { port, listen_addresses: "127.0.0.1", unix_socket_directories: "", fsync: "off", ...settings };
  const server = spawn(
    join(bin, "postgres"),
    ["-D", data, ...Object.entries(all).map(([name, value]) => `--${name}=${value}`)],
    { ...ids, cwd: "/", env: ENVIRONMENT, stdio: ["ignore", "ignore", "pipe"] },
  );
  const ended = once(server, "exit");
  // Postgres reports readiness on standard error, which must be drained.
  const ready = new Promise<void>((resolve) => {
    server.stderr.on("data", (text: Buffer) => text.includes("ready to accept connections") && resolve());
  });
  await Promise.race([ready, ended.then(() => Promise.reject(new Error("Debian's PostgreSQL did not start")))]);
  const url = (database: string, user = "tester") =>
    `postgresql://${user}:${encodeURIComponent(PASSWORD)}@127.0.0.1:${port}/${database}`;
  const query = async (text: string, database = "postgres"): Promise<Record<string, unknown>[]> => {
    const client = new pg.Client({ connectionString: url(database) });
    await client.connect();
    return (await client.query(text).finally(() => client.end())).rows;
  };
  return {
    version: (await run(join(bin, "postgres"), ["--version"])).stdout.trim(),
    port,
    url,
    query,
    async create(database, options = "") {
      await query(`CREATE DATABASE "${database}" ${options}`);
      return url(database);
    },
    async stop() {
      server.kill("SIGINT");
      await ended;
      await removeTestFolder(folder);
    },
  };
}
