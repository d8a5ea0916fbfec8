/** An external server whose defaults all differ from the bundled one's, reached directly and through PgBouncer. */
import { type ManagerStore, migrateDeploy, migrationsDirectory, openManagerStore } from "@redoubt/database";
import { listenForLogIns } from "@redoubt/database/auth";
import { DatabaseLoader, DatabaseMoment } from "@redoubt/database/dump";
import { examineDatabase, repairAuditTimes } from "@redoubt/database/examine";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { type DebianPgBouncer, hasPgBouncer, startPgBouncer } from "../../adapters/testing/debian-pgbouncer.ts";
import { type DebianPostgres, PASSWORD, startDebianPostgres } from "../../adapters/testing/debian-postgres.ts";

const SLOW_START_MS = 120_000;
const MISSING = "Debian's PostgreSQL or PgBouncer is not installed (apt install postgresql pgbouncer)";
/** Owns a schema of its name, but not the database. */
const USER = "Redoubt-Ops";
const MIGRATIONS = migrationsDirectory("manager");
const WINTER = new Date("2026-01-02T03:04:05.678Z");
const SUMMER = new Date("2026-07-13T23:04:05.678Z");
const SETTINGS = {
  timezone: "America/New_York",
  datestyle: "SQL, DMY",
  intervalstyle: "sql_standard",
  bytea_output: "escape",
  standard_conforming_strings: "off",
  default_transaction_isolation: "repeatable read",
};

let postgres: DebianPostgres | undefined;
let pooler: DebianPgBouncer | undefined;
let databases = 0;

beforeAll(async () => {
  postgres = await startDebianPostgres({ settings: SETTINGS });
  await postgres?.query(`CREATE ROLE "${USER}" LOGIN PASSWORD '${PASSWORD}'`);
  if (postgres && hasPgBouncer()) pooler = await startPgBouncer(postgres, [USER]);
}, SLOW_START_MS);

afterAll(async () => {
  await pooler?.stop();
  await postgres?.stop();
}, SLOW_START_MS);

async function newDatabase(server: DebianPostgres): Promise<string> {
  const name = `test_${++databases}`;
  await server.create(name);
  await server.query(`CREATE SCHEMA AUTHORIZATION "${USER}"`, name);
  return name;
}

async function migrated(url: string): Promise<ManagerStore> {
  await migrateDeploy(url, MIGRATIONS);
  const store = openManagerStore(url);
  onTestFinished(() => store.close());
  return store;
}

const append = (store: ManagerStore, at: Date) =>
  store.audit.append({ at, actor: "a\\b", role: "", via: "", action: "a.b", subject: "", reason: null, detail: "{}" });

describe.each(["directly", "through PgBouncer"])("%s", (way) => {
  const entrance = () => (way === "directly" ? postgres : pooler);

  test("times are stored and read exactly, in the user's own schema", async ({ skip }) => {
    if (!postgres || !entrance()) return skip(MISSING);
    const name = await newDatabase(postgres);
    const url = entrance()?.url(name, USER) ?? "";
    expect(await examineDatabase(url)).toEqual({ content: "new" });
    const store = await migrated(url);
    await Promise.all([WINTER, SUMMER, WINTER, SUMMER].map((at) => append(store, at)));

    const epochs = `SELECT DISTINCT (extract(epoch FROM at) * 1000)::float8 AS ms FROM "${USER}"."AuditEntry" ORDER BY 1`;
    expect(await postgres.query(epochs, name)).toEqual([{ ms: WINTER.getTime() }, { ms: SUMMER.getTime() }]);
    expect(await store.audit.verify()).toMatchObject({ intact: true, entries: 4 });
    expect(await examineDatabase(url)).toEqual({ content: "ours" });
    return undefined;
  });

  test("concurrent migrations, a dump and a restore leave no lock or setting behind", async ({ skip }) => {
    if (!postgres || !entrance()) return skip(MISSING);
    const names = [await newDatabase(postgres), await newDatabase(postgres)];
    const [source = "", copy = ""] = names.map((name) => entrance()?.url(name, USER));
    const applied = (await Promise.all([1, 2, 3].map(() => migrateDeploy(source, MIGRATIONS)))).flat();
    await append(await migrated(source), SUMMER);

    const moment = await DatabaseMoment.open(source);
    expect(await moment.migrations()).toEqual(applied.sort());
    const loader = await DatabaseLoader.open(copy, MIGRATIONS, applied);
    for (const table of await moment.tables())
      for await (const rows of moment.rows(table)) await loader.add(table, rows);
    await loader.commit();
    await Promise.all([loader.close(), moment.close()]);
    expect(await (await migrated(copy)).audit.verify()).toMatchObject({ intact: true, entries: 1 });

    expect(await postgres.query("SELECT objid FROM pg_locks WHERE locktype = 'advisory'")).toEqual([]);
    const next = new pg.Client({ connectionString: copy });
    await next.connect();
    onTestFinished(() => next.end());
    const settings = "SELECT current_setting('lock_timeout') AS lock, current_setting('bytea_output') AS bytes";
    for (let session = 0; session < 5; session++)
      expect((await next.query(settings)).rows).toEqual([{ lock: "0", bytes: "escape" }]);

    await DatabaseLoader.empty(copy);
    expect(await examineDatabase(copy)).toEqual({ content: "new" });
    return undefined;
  });
});

test("behind PgBouncer, log-in events are polled for and no session is left listening", async ({ skip }) => {
  if (!postgres || !pooler) return skip(MISSING);
  const url = pooler.url(await newDatabase(postgres), USER);
  const listener = { onEvent: vi.fn(), onEnd: vi.fn() };
  onTestFinished(await listenForLogIns(url, listener));
  await expect.poll(() => listener.onEvent.mock.calls.length, { timeout: 10_000 }).toBeGreaterThan(0);
  expect(await postgres.query("SELECT pid FROM pg_stat_activity WHERE query LIKE 'LISTEN%'")).toEqual([]);
  return undefined;
});

test("a schema that is created later does not hide the tables", async ({ skip }) => {
  if (!postgres) return skip(MISSING);
  const url = await postgres.create("later");
  await append(await migrated(url), WINTER);
  await postgres.query("CREATE SCHEMA tester", "later");
  expect(await migrateDeploy(url, MIGRATIONS)).toEqual([]);
  expect(await (await migrated(url)).audit.count()).toBe(1);
  return undefined;
});

test("a dump outlasts the role's timeouts, and a read-only database is refused", async ({ skip }) => {
  if (!postgres) return skip(MISSING);
  const server = postgres;
  const url = await server.create("strict");
  await migrateDeploy(url, MIGRATIONS);
  await server.query("ALTER DATABASE strict SET idle_in_transaction_session_timeout = 200");
  const moment = await DatabaseMoment.open(url);
  onTestFinished(() => moment.close());
  const idle = "SELECT 1 FROM pg_stat_activity WHERE datname = 'strict' AND now() - state_change > interval '400 ms'";
  await expect.poll(() => server.query(idle), { timeout: 10_000 }).toHaveLength(1);
  expect(await moment.tables()).toContain("AuditEntry");

  await server.query("ALTER DATABASE strict RESET ALL; ALTER DATABASE strict SET default_transaction_read_only = on");
  expect((await examineDatabase(url)).fault).toContain("read-only");
  return undefined;
});

test("audit entries that an earlier release stored shifted are corrected, and forged times are not", async ({
  skip,
}) => {
  if (!postgres) return skip(MISSING);
  const url = await postgres.create("shifted");
  const store = await migrated(url);
  for (const at of [WINTER, SUMMER, WINTER]) await append(store, at);
  const shift = `UPDATE "AuditEntry" SET at = (at AT TIME ZONE 'UTC') AT TIME ZONE 'America/New_York' WHERE sequence < 3`;
  await postgres.query(shift, "shifted");
  expect(await store.audit.verify()).toMatchObject({ intact: false });
  expect(await repairAuditTimes(url)).toBe(2);
  expect(await store.audit.verify()).toMatchObject({ intact: true });

  await postgres.query(`UPDATE "AuditEntry" SET at = at + interval '1 hour' WHERE sequence = 3`, "shifted");
  expect(await repairAuditTimes(url)).toBe(0);
  expect(await store.audit.verify()).toMatchObject({ firstBad: 3n });
  return undefined;
});
