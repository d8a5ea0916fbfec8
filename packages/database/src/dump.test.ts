import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { DatabaseLoader, DatabaseMoment, inOrder } from "./dump.ts";
import { MigrationError, migrationsDirectory } from "./migrate.ts";
import { query, usePostgres } from "./testing/postgres.test-support.ts";

const postgres = usePostgres();

const ODD = `a"b\\c,(d)\n\t'é{}`;

test("restores a database exactly as it was at the snapshot", async () => {
  const source = await postgres.database("manager");
  const insert = `INSERT INTO "ClusterSetting" (key, value, "updatedBy", "updatedAt") VALUES ($1, $2, $3, $4)`;
  const columns = await query<{ name: string }>(
    source,
    `SELECT column_name AS name FROM information_schema.columns WHERE table_name = 'ClusterSetting' ORDER BY 1`,
  );
  expect(columns.map(({ name }) => name)).toEqual(["key", "updatedAt", "updatedBy", "value"]);
  await query(source, insert, [ODD, "null", "", "2026-01-02T03:04:05.678Z"]);
  await query(source, insert, ["list", JSON.stringify([1.1, ODD]), ODD, "2026-01-02T03:04:05.678Z"]);
  await query(
    source,
    `INSERT INTO "Client" (id, name, "keyHash", roles, "createdBy", "createdAt") VALUES ('1', 'one', 'h', $1, 'x', now())`,
    [[ODD, "", "NULL"]],
  );
  const moment = await DatabaseMoment.open(source);
  await query(source, `DELETE FROM "ClusterSetting" WHERE key = 'list'`);
  await moment.hold();
  await query(source, insert, ["later", "1", "", "2026-01-02T03:04:05.678Z"]);

  const copy = await postgres.emptyDatabase();
  const loader = await DatabaseLoader.open(copy, migrationsDirectory("manager"), await moment.migrations());
  const tables = await moment.tables();
  for (const table of tables) for await (const rows of moment.rows(table)) await loader.add(table, rows);
  await loader.commit();
  await Promise.all([loader.close(), moment.close()]);

  expect(tables.indexOf("AlertSubscription")).toBeLessThan(tables.indexOf("AlertDelivery"));
  const settings = `SELECT key, value::text, "updatedBy", "updatedAt" FROM "ClusterSetting" ORDER BY key`;
  expect(await query(copy, settings)).toEqual([
    { key: ODD, value: "null", updatedBy: "", updatedAt: new Date("2026-01-02T03:04:05.678Z") },
  ]);
  expect(await query(copy, `SELECT roles FROM "Client"`)).toEqual([{ roles: [ODD, "", "NULL"] }]);
});

test.each(["master", "manager"] as const)(
  "deferred indexes of the %s schema come back as they were",
  async (schema) => {
    const [source, copy] = [await postgres.database(schema), await postgres.emptyDatabase()];
    const moment = await DatabaseMoment.open(source);
    const loader = await DatabaseLoader.open(copy, migrationsDirectory(schema), await moment.migrations());
    await loader.deferIndexes();
    await loader.commit();
    await Promise.all([loader.close(), moment.close()]);
    const definitions = `SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' UNION ALL
    SELECT conname || pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 'public'::regnamespace ORDER BY 1`;
    expect(await query(copy, definitions)).toEqual(await query(source, definitions));
  },
);

test("migrations of a newer version are refused by name, before anything is made", async () => {
  const url = await postgres.emptyDatabase();
  const opening = DatabaseLoader.open(url, migrationsDirectory("auth"), ["29990101000000_later"]);
  await expect(opening).rejects.toThrow(
    new MigrationError("migration 29990101000000_later is unknown to this version"),
  );
  expect(await query(url, "SELECT relname FROM pg_class WHERE relname = '_prisma_migrations'")).toEqual([]);
});

test("referenced tables come first, and cycles are refused", () => {
  const [a, b] = [
    { name: "a", parents: ["b"] },
    { name: "b", parents: [] },
  ];
  expect(inOrder([a, b])).toEqual(["b", "a"]);
  expect(() => inOrder([a, { ...b, parents: ["a"] }])).toThrow("in a circle");
});

test("a second snapshot replaces the first", async () => {
  const source = await postgres.database("manager");
  const moment = await DatabaseMoment.open(source);
  await moment.hold();
  await query(
    source,
    `INSERT INTO "ClusterSetting" (key, value, "updatedBy", "updatedAt") VALUES ('a', '1', '', now())`,
  );
  expect(await moment.count("ClusterSetting")).toBe(0);
  await moment.hold();
  expect(await moment.count("ClusterSetting")).toBe(1);
  await moment.close();
});

test.for(["hold", "count", "rows", "close"] as const)("a server that hangs does not block %s", async (step) => {
  const target = new URL(await postgres.database("auth"));
  const sockets: Socket[] = [];
  const proxy = createServer({ allowHalfOpen: true }, (near) => {
    const far = connect(Number(target.port), target.hostname);
    sockets.push(near, far);
    near
      .on("error", () => undefined)
      .pipe(far)
      .on("error", () => undefined)
      .pipe(near);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    proxy.close();
  });
  const url = new URL(target);
  url.port = String((proxy.address() as AddressInfo).port);
  const timeouts = { beginMs: 10_000, batchMs: 10_000, tableMs: 10_000 };
  const moment = await DatabaseMoment.open(url.href, timeouts);
  Object.assign(timeouts, { beginMs: 50, batchMs: 50, tableMs: 50 });
  for (const socket of sockets) socket.unpipe();
  const steps = { hold: () => moment.hold(), count: () => moment.count("any"), rows: () => moment.rows("any").next() };
  if (step !== "close") await expect(steps[step]()).rejects.toThrow("it did not respond within 0.05 s");
  await expect(moment.close()).resolves.toBeUndefined();
});
