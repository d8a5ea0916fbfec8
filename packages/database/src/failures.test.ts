import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import { isTransient } from "./failures.ts";
import { PrismaClient } from "./generated/manager/client.ts";
import { type ManagerStore, openManagerStore } from "./manager/store.ts";
import { migrateDeploy, migrationsDirectory } from "./migrate.ts";
import { poolAdapter } from "./prisma-adapter.ts";
import { query, usePostgres } from "./testing/postgres.test-support.ts";
import { startTimeoutMs } from "./testing/test-postgres.ts";

const postgres = usePostgres();
let url: string;
let store: ManagerStore;

beforeAll(async () => {
  url = await postgres.database("manager");
  store = openManagerStore(url);
}, startTimeoutMs);

afterAll(() => store.close(), startTimeoutMs);

async function failureOf(work: Promise<unknown>): Promise<unknown> {
  return work.then(
    () => undefined,
    (error: unknown) => error,
  );
}

/** As when Postgres is killed: every other connection is cut, in the middle of whatever it does. */
async function cutConnections(): Promise<void> {
  await query(
    url,
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND datname = current_database()",
  );
}

test("lost connections are replaced, and losing idle ones does not crash the process", async () => {
  await store.settings.set("before", 1, "local", new Date());
  await cutConnections();
  const outcome = await failureOf(store.settings.get("before"));
  if (outcome !== undefined) expect(isTransient(outcome)).toBe(true);
  await expect.poll(() => store.settings.get("before").catch(() => undefined), { timeout: 10_000 }).toBe(1);
});

test("a transaction that loses its connection fails with a transient error", async () => {
  const appends = Array.from({ length: 20 }, (_, index) =>
    failureOf(
      store.audit.append({
        at: new Date(),
        actor: "ada",
        role: "admin",
        via: "local",
        action: "test.append",
        subject: String(index),
        reason: null,
        detail: "{}",
      }),
    ),
  );
  await cutConnections();
  const failures = (await Promise.all(appends)).filter((failure) => failure !== undefined);
  for (const failure of failures) expect([failure, isTransient(failure)]).toEqual([failure, true]);
  const { intact, entries } = await store.audit.verify();
  expect(intact).toBe(true);
  // A failed write may still have taken effect; an acknowledged one must have.
  expect(entries).toBeGreaterThanOrEqual(20 - failures.length);
});

test("an unreachable database is a transient failure", async () => {
  const nowhere = openManagerStore("postgresql://redoubt@127.0.0.1:9/nothing");
  expect(isTransient(await failureOf(nowhere.settings.get("x")))).toBe(true);
  expect(
    isTransient(await failureOf(migrateDeploy("postgresql://redoubt@127.0.0.1:9/x", migrationsDirectory("auth")))),
  ).toBe(true);
  await nowhere.close();
});

test("a store whose first connection failed connects once the database accepts it", async () => {
  const late = await postgres.database("manager");
  const administrator = new pg.Client({ connectionString: url });
  await administrator.connect();
  const allow = (isAllowed: boolean) =>
    administrator.query(`ALTER DATABASE ${new URL(late).pathname.slice(1)} ALLOW_CONNECTIONS ${isAllowed}`);
  await allow(false);
  const waiting = openManagerStore(late);
  await expect(waiting.settings.get("x")).rejects.toThrow("not currently accepting connections");
  await allow(true);
  await waiting.settings.set("x", 1, "local", new Date());
  expect(await waiting.settings.get("x")).toBe(1);
  await Promise.all([waiting.close(), administrator.end()]);
});

test("a pool timeout and a database out of connections are transient failures", async () => {
  const client = new PrismaClient({ adapter: poolAdapter(url, 1, { timeoutMs: 2_000 }) });
  const outcome = await client.$transaction(async (holder) => {
    await holder.$queryRaw`SELECT 1`;
    return failureOf(client.clusterSetting.findMany());
  });
  expect([outcome, isTransient(outcome)]).toEqual([expect.any(Error), true]);
  await client.$disconnect();
});

test.each([
  ...[
    "ENETUNREACH",
    "EHOSTUNREACH",
    "EAI_AGAIN",
    "ENOTFOUND",
    "ECONNABORTED",
    "EMFILE",
    "P2037",
    "57P03",
    "25006",
    "55P03",
  ],
])("%s is transient", (code) => {
  expect(isTransient(Object.assign(new Error("x"), { code }))).toBe(true);
  expect(isTransient(new AggregateError([Object.assign(new Error("x"), { code })]))).toBe(true);
});

test.each(["Connection terminated due to connection timeout", "timeout expired", "Query read timeout"])(
  "what pg says without a code may pass: %s",
  (message) => expect(isTransient(new Error(message))).toBe(true),
);

test("a programming error is not transient", async () => {
  const empty = openManagerStore(await postgres.emptyDatabase());
  expect(isTransient(await failureOf(empty.settings.get("x")))).toBe(false);
  expect(isTransient(new Error("invariant broken"))).toBe(false);
  expect(isTransient(undefined)).toBe(false);
  await empty.close();
});
