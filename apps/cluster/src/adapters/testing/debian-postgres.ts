/** The PostgreSQL that Debian installs, as a test's own instance: an external database server. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { chown, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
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
  /** Starts another server from a base backup of this one: a standby that streams from it, or an independent copy. */
  copy(kind: "standby" | "independent", port?: number): Promise<DebianPostgres>;
  /** For a standby: it receives what its primary has written so far, and nothing after that. */
  disconnect(primary: DebianPostgres): Promise<void>;
  promote(): Promise<void>;
  /** As a switchover does to a primary that keeps running. Its connections stay open. */
  makeReadOnly(): Promise<void>;
  /** Can be called again. */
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
  return startServer(bin, settings, async (data, ids) => {
    const passwordFile = join(data, "..", "password");
    await writeFile(passwordFile, PASSWORD);
    const options = ["-D", data, "-U", "tester", "-A", "scram-sha-256", `--pwfile=${passwordFile}`, "-E", "UTF8", "-N"];
    await run(join(bin, "initdb"), [...options, "--locale=C"], { ...ids, cwd: "/", env: ENVIRONMENT });
    for (const [name, text] of Object.entries(files)) {
      await writeFile(join(data, name), text, { mode: 0o600 });
      if (ids.uid !== undefined && ids.gid !== undefined) await chown(join(data, name), ids.uid, ids.gid);
    }
  });
}

type Settings = Readonly<Record<string, string>>;
type UserIds = Awaited<ReturnType<typeof postgresUserIds>>;

async function untilTrue(server: Pick<DebianPostgres, "query">, condition: string): Promise<void> {
  const deadline = performance.now() + 30_000;
  while (!(await server.query(`SELECT ${condition} AS holds`))[0]?.holds) {
    if (performance.now() > deadline) throw new Error(`PostgreSQL did not reach ${condition}`);
    await pause(20);
  }
}

async function startServer(
  bin: string,
  settings: Settings,
  fill: (data: string, ids: UserIds) => Promise<void>,
  givenPort?: number,
): Promise<DebianPostgres> {
  const folder = await makeFastTestFolder();
  const ids = await postgresUserIds();
  const data = join(folder, "data");
  await mkdir(data, { mode: 0o700 });
  if (ids.uid !== undefined && ids.gid !== undefined) await chown(data, ids.uid, ids.gid);
  await fill(data, ids);
  const port = givenPort ?? (await freePort());
  const all = { port, listen_addresses: "127.0.0.1", unix_socket_directories: "", fsync: "off", ...settings };
  const server = spawn(
    join(bin, "postgres"),
    ["-D", data, ...Object.entries(all).map(([name, value]) => `--${name}=${value}`)],
    { ...ids, cwd: "/", env: ENVIRONMENT, stdio: ["ignore", "ignore", "pipe"] },
  );
  const ended = once(server, "exit");
  // Postgres reports readiness on standard error, which must be drained.
  const ready = new Promise<void>((resolve) => {
    server.stderr.on("data", (text: Buffer) => /ready to accept (read.only )?connections/.test(`${text}`) && resolve());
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
    copy(kind, copyPort) {
      const options = ["-d", url("postgres"), "-c", "fast", "-N", ...(kind === "standby" ? ["-R"] : [])];
      const backUp = async (into: string): Promise<void> =>
        void (await run(join(bin, "pg_basebackup"), ["-D", into, ...options], { ...ids, cwd: "/", env: ENVIRONMENT }));
      return startServer(bin, settings, backUp, copyPort);
    },
    async disconnect(primary) {
      const [{ position } = {}] = await primary.query("SELECT pg_current_wal_flush_lsn() AS position");
      await untilTrue({ query }, `pg_last_wal_replay_lsn() >= '${position}'`);
      await query("ALTER SYSTEM SET primary_conninfo = ''");
      await query("SELECT pg_reload_conf()");
      await untilTrue({ query }, "NOT EXISTS (SELECT FROM pg_stat_wal_receiver)");
    },
    async makeReadOnly() {
      await query("ALTER SYSTEM SET default_transaction_read_only = on");
      await query("SELECT pg_reload_conf()");
      await untilTrue({ query }, "current_setting('transaction_read_only') = 'on'");
    },
    promote: async () => void (await query("SELECT pg_promote()")),
    async stop() {
      server.kill("SIGINT");
      await ended;
      await removeTestFolder(folder);
    },
  };
}
