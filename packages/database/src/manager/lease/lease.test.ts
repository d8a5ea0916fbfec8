import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { connectClient } from "../../connection.ts";
import { usePostgres } from "../../testing/postgres.test-support.ts";
import { startTimeoutMs } from "../../testing/test-postgres.ts";
import { fencedUrl, type LeaseClaim, LeaseStore } from "./lease.ts";
import { openManagerStore } from "../store.ts";

const HOUR_MS = 3_600_000;
const WRITES_AFTER_TAKEOVER = `SELECT FROM "ManagerWrite" w JOIN "ManagerLease" l ON l.epoch > w.epoch AND l."acquiredAt" <= w.at`;

const postgres = usePostgres();
let url: string;
let leases: LeaseStore;
beforeAll(async () => {
  url = await postgres.database("manager");
  leases = new LeaseStore(url);
  await Promise.all([leases.install(), leases.install()]);
}, startTimeoutMs);
afterAll(() => leases.close());

const claim = (server: string, changes: Partial<LeaseClaim> = {}) =>
  leases.claim({ server, node: "it's a node", lastsMs: HOUR_MS, reachesMajority: true, delayMs: HOUR_MS, ...changes });

async function acquire(server: string): Promise<number> {
  const result = await claim(server);
  if (!result.isGranted) throw new Error(`${result.holder} holds the lease`);
  onTestFinished(() => leases.release(result.epoch));
  return result.epoch;
}

async function connect(to: string) {
  const client = await connectClient(to);
  onTestFinished(() => client.end());
  return client;
}

test("of simultaneous claims one is granted, and the others learn its holder", async () => {
  const results = await Promise.all(["a", "b", "c"].map((server) => claim(server)));
  const [epoch = 0, ...others] = results.flatMap((result) => (result.isGranted ? result.epoch : []));
  expect(others).toEqual([]);
  expect(await claim("d")).toEqual({ isGranted: false, holder: "abc"[results.findIndex((each) => each.isGranted)] });
  expect((await leases.renew(epoch, HOUR_MS))?.backupReadyAgoMs).toBeLessThan(60_000);
  await leases.release(epoch);
  expect(await leases.renew(epoch, HOUR_MS)).toBeUndefined();
  expect(await claim("cut off", { reachesMajority: false })).toEqual({ isGranted: false, holder: undefined });
  expect(await acquire("d")).toBeGreaterThan(epoch);
});

test("a renewal that takes five seconds still counts", async () => {
  const epoch = await acquire("a");
  const blocker = await connect(url);
  await blocker.query(`BEGIN; SELECT FROM "ManagerLease" FOR UPDATE`);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const renewal = leases.renew(epoch, HOUR_MS);
  while ((await blocker.query("SELECT FROM pg_locks WHERE NOT granted")).rowCount === 0);
  vi.advanceTimersByTime(5_000);
  vi.useRealTimers();
  await blocker.query("COMMIT");
  expect(await renewal).toBeDefined();
});

test("no manager of an earlier protocol revision gets the lease", async () => {
  await leases.release(await acquire("a"));
  const client = await connect(url);
  await expect(client.query("SELECT redoubt_acquire_lease('b', 'node', '1 h', '0 s', 4)")).rejects.toThrow(
    "upgrade this host",
  );
  const withoutRevision = `INSERT INTO "ManagerLease" (epoch, server, node, "acquiredAt", "expiresAt")
    VALUES (1, 'b', 'node', now(), now())`;
  await expect(client.query(withoutRevision)).rejects.toThrow("protocolRevision");
});

test("a manager's writes to any table are refused once its lease is over", async () => {
  const epoch = await acquire("a");
  const store = openManagerStore(fencedUrl(url, epoch));
  onTestFinished(() => store.close());
  await store.settings.set("key", 1, "a", new Date());
  await leases.release(epoch);
  await expect(store.settings.set("key", 2, "a", new Date())).rejects.toThrow(/lease \d+ is over/);
  await acquire("b");
  const former = await connect(fencedUrl(url, epoch));
  const { rows } = await former.query(`SELECT tablename AS name FROM pg_tables WHERE schemaname = 'public'`);
  const unfenced: string[] = [];
  for (const { name } of rows)
    await former.query(`DELETE FROM "${name}" WHERE false`).then(
      () => unfenced.push(name),
      () => undefined,
    );
  expect(unfenced.sort()).toEqual(["ManagerLease", "ManagerWrite", "_prisma_migrations"]);
  expect(await store.settings.get("key")).toBe(1);
  expect((await former.query(`SELECT FROM "ManagerWrite" WHERE epoch = $1`, [epoch])).rowCount).toBe(1);
  expect((await former.query(WRITES_AFTER_TAKEOVER)).rowCount).toBe(0);
});

test("a transaction that a cut-off manager left open delays no renewal or takeover, and never commits", async () => {
  const epoch = await acquire("a");
  const former = await connect(fencedUrl(url, epoch));
  await former.query(`BEGIN; INSERT INTO "ManagerState" VALUES ('left open', 1, 1, '')`);
  expect(await leases.renew(epoch, HOUR_MS)).toBeDefined();
  await leases.release(epoch);
  await acquire("b");
  await expect(former.query("COMMIT")).rejects.toThrow();
  expect(await leases.read("left open")).toBeUndefined();
});

test("a late save does not overwrite a newer one", async () => {
  const epoch = await acquire("a");
  const fenced = new LeaseStore(fencedUrl(url, epoch));
  onTestFinished(() => fenced.close());
  await fenced.save("memory", epoch, 2, Buffer.from("new"));
  await fenced.save("memory", epoch, 1, Buffer.from("old"));
  await leases.prune();
  const row = await leases.read("memory");
  expect(row?.content.toString()).toBe("new");
  expect(await leases.read("memory", row?.stamp)).toBeUndefined();
});
