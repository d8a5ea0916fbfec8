import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { isTransient, migrateDeploy, migrationsDirectory, openMasterStore, probePrimary } from "@redoubt/database";
import { createAuthClient, listenForLogIns } from "@redoubt/database/auth";
import { StampStore } from "@redoubt/database/examine";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { hasPgBouncer, startPgBouncer } from "../testing/debian-pgbouncer.ts";
import { type DebianPostgres, hasDebianPostgres, startDebianPostgres } from "../testing/debian-postgres.ts";

const LIMIT_MS = 120_000;
let template: DebianPostgres;

function stoppedAfterwards<Server extends { stop(): Promise<void> }>(server: Server): Server {
  onTestFinished(() => server.stop());
  return server;
}

async function pair() {
  const primary = stoppedAfterwards(await template.copy("independent"));
  return { primary, standby: stoppedAfterwards(await primary.copy("standby")) };
}

const urlOf = (database: string, ...ports: (number | string)[]): string =>
  `${template.url(database)}?host=${ports.map(() => "127.0.0.1")}&port=${ports}`;

/** Returns a function that writes the next slot, as a master does, and resolves with its number. */
function masterAt(url: string): () => Promise<bigint> {
  const { store, close } = openMasterStore(url);
  onTestFinished(close);
  return async () => {
    const afterSlot = await store.appliedSlot();
    return store.applySlots({ afterSlot, throughSlot: afterSlot + 1n, slots: [], heads: [], clusters: [], leases: [] });
  };
}

describe("a connection to a former primary is dropped", { timeout: LIMIT_MS }, () => {
  beforeEach(({ skip }) => skip(!hasDebianPostgres(), "needs Debian's package postgresql"));
  beforeAll(async () => {
    if (!hasDebianPostgres()) return;
    template = (await startDebianPostgres()) as DebianPostgres;
    for (const name of ["master", "auth"] as const)
      await migrateDeploy(await template.create(name), migrationsDirectory(name));
  }, LIMIT_MS);
  afterAll(() => template?.stop());

  test("if that was made read-only: for writes, reads and notifications, with one address or several", async () => {
    const { primary, standby } = await pair();
    let target = primary.port;
    const address = createServer((socket) => pipeline(socket, connect(target, "127.0.0.1"), socket, () => undefined));
    await once(address.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void address.close());
    const writeToAddress = masterAt(urlOf("master", (address.address() as AddressInfo).port));
    const write = masterAt(urlOf("master", primary.port, standby.port));
    const logins = createAuthClient(urlOf("auth", primary.port, standby.port));
    onTestFinished(() => logins.$disconnect());
    const listener = { onEvent: vi.fn(), onEnd: vi.fn() };
    await listenForLogIns(urlOf("auth", primary.port, standby.port), listener);
    await logins.verification.create({ data: { id: "link", identifier: "a", value: "b", expiresAt: new Date() } });
    expect([await write(), await writeToAddress()]).toEqual([1n, 2n]);
    await standby.disconnect(primary);

    await primary.makeReadOnly();
    expect(await write().catch(isTransient)).toBe(true);
    await expect(probePrimary(urlOf("master", target), { timeoutMs: LIMIT_MS })).rejects.toThrow("it is read-only");
    await standby.promote();
    target = standby.port;
    await standby.query("DELETE FROM verification", "auth");
    expect([await write(), await writeToAddress(), await logins.verification.count()]).toEqual([3n, 4n, 0]);
    await vi.waitFor(() => expect(listener.onEnd).toHaveBeenCalled(), 20_000);
  });

  test("if that returns as a standby behind a pooler, which keeps its clients", async ({ skip }) => {
    skip(!hasPgBouncer(), "needs Debian's package pgbouncer");
    const { primary, standby } = await pair();
    const poolers = await Promise.all([primary, standby].map((server) => startPgBouncer(server, ["tester"])));
    const ports = poolers.map((pooler) => new URL(stoppedAfterwards(pooler).url("master", "tester")).port);
    const write = masterAt(urlOf("master", ...ports));
    expect(await write()).toBe(1n);
    await standby.disconnect(primary);
    await primary.stop();
    await standby.promote();
    stoppedAfterwards(await standby.copy("standby", primary.port));
    expect(await write()).toBe(2n);
  });

  test("if that still accepts writes, once the process has reached its successor", async () => {
    const { primary, standby } = await pair();
    const write = masterAt(urlOf("master", primary.port, standby.port));
    await standby.disconnect(primary);
    expect([await write(), await write()]).toEqual([1n, 2n]);
    await standby.promote();
    await probePrimary(urlOf("master", standby.port, primary.port), { timeoutMs: LIMIT_MS });
    expect(await write()).toBe(1n);
  });

  test("if that has a stamp, however long its successor has been gone, until an operator accepts it", async () => {
    const { primary, standby } = await pair();
    const stampAt = async ({ port }: DebianPostgres, revision: number): Promise<void> => {
      // Another name for the host, because another process does this.
      const store = new StampStore(`${template.url("auth")}?host=localhost&port=${port}`);
      await store.replace({ cluster: "one", database: "auth", id: "a", revision }).finally(() => store.close());
    };
    const url = urlOf("auth", standby.port, primary.port);
    const logins = createAuthClient(url);
    onTestFinished(() => logins.$disconnect());
    await standby.disconnect(primary);
    await stampAt(primary, 1);
    await standby.promote();
    await stampAt(standby, 2);
    expect(await logins.session.count()).toBe(0);
    await standby.stop();

    const now = performance.now.bind(performance);
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 3_600_000);
    onTestFinished(() => clock.mockRestore());
    await expect(probePrimary(url, { timeoutMs: LIMIT_MS })).rejects.toThrow("it is a former primary");
    await expect(logins.session.count()).rejects.toThrow();
    await stampAt(primary, 3);
    expect(await logins.session.count()).toBe(0);
  });
});
