import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LeaseStore, migrateDeploy, migrationsDirectory, openManagerStore } from "@redoubt/database";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { type DebianPostgres, hasDebianPostgres, startDebianPostgres } from "../../adapters/testing/debian-postgres.ts";
import { withHostParameters } from "../../database-hosts.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { databaseProblem, readDatabaseRecord, writeDatabaseRecord } from "../../runtime/identity/database-record.ts";
import { DatabaseGuard, type DatabaseKind } from "./database-guard.ts";
import { keepSharedState } from "./shared-state-copies.ts";

const LIMIT_MS = 120_000;
const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() };
let template: DebianPostgres;

function host(kind: DatabaseKind) {
  const data = mkdtempSync(join(tmpdir(), "guard-"));
  mkdirSync(dataLayout(data).secrets);
  const owner = { data, cluster: "ours", name: "manager" } as const;
  const guard = new DatabaseGuard(owner, log, kind);
  onTestFinished(async () => {
    await guard.close();
    rmSync(data, { recursive: true });
  });
  return { data, owner, guard };
}

/** A primary and its standby behind one URL, with a client that an active manager has recorded. */
async function replicated(kind: DatabaseKind) {
  const primary = await template.copy("independent");
  const standby = await primary.copy("standby");
  const url = withHostParameters(primary.url("manager").replace("@", `@127.0.0.1:${standby.port},`));
  const store = openManagerStore(url);
  onTestFinished(async () => {
    await store.close();
    await Promise.all([primary.stop(), standby.stop()]);
  });
  const active = host(kind);
  const client = { id: "shop", name: "shop", keyHash: "a", roles: [], createdBy: "ada", createdAt: new Date() };
  await store.clients.add(client);
  await active.guard.keep(url, false);
  await active.guard.record(url);
  const revoke = async (): Promise<void> => {
    await store.clients.revoke("shop", new Date());
    await active.guard.record(url);
  };
  const failOver = async (): Promise<void> => {
    await primary.stop();
    await standby.promote();
  };
  const isRevoked = async (): Promise<boolean> =>
    (await standby.query(`SELECT FROM "Client" WHERE "revokedAt" IS NOT NULL`, "manager")).length > 0;
  return {
    ...active,
    url,
    store,
    lose: () => standby.disconnect(primary),
    revoke,
    failOver,
    isRevoked,
    primary,
    standby,
  };
}

describe("a promoted standby", { timeout: LIMIT_MS }, () => {
  beforeEach(({ skip }) => skip(!hasDebianPostgres(), "needs Debian's package postgresql"));
  beforeAll(async () => {
    if (!hasDebianPostgres()) return;
    template = (await startDebianPostgres()) as DebianPostgres;
    await migrateDeploy(await template.create("manager"), migrationsDirectory("manager"));
  }, LIMIT_MS);
  afterAll(() => template?.stop());

  test("gets the recorded changes, is reported once, and is no source for a backup before that", async () => {
    const { owner, guard, url, store, lose, revoke, failOver, isRevoked } = await replicated("external");
    await store.settings.set("screening.allowed", ["10.0.0.1"], "ada", new Date());
    await store.settings.set("regulator.facts", 1, "manager", new Date());
    await guard.record(url);
    await lose();
    await store.settings.set("screening.allowed", [], "ada", new Date());
    await store.settings.set("console.address", null, "ada", new Date());
    await store.settings.set("regulator.facts", 2, "manager", new Date());
    await revoke();
    await failOver();
    expect(await isRevoked()).toBe(false);
    expect(await databaseProblem(owner, url)).toContain("older copy");
    expect(await databaseProblem(owner, url, true)).toBeUndefined();

    await guard.verify(url);
    expect(await isRevoked()).toBe(true);
    const settings = Object.fromEntries((await store.settings.all()).map(({ key, value }) => [key, value]));
    expect(settings).toEqual({ "screening.allowed": [], "console.address": null, "regulator.facts": 1 });
    const failovers = await guard.keep(url, false);
    expect(failovers).toMatchObject([{ lost: { from: expect.any(Number) }, isComplete: true }]);
    await guard.forgetFailovers(url, failovers);
    expect(await guard.keep(url, false)).toEqual([]);
  });

  test("keeps a revocation that was confirmed while the former primary ran on, read-only", async () => {
    const { guard, url, store, lose, revoke, isRevoked, primary, standby } = await replicated("external");
    await lose();
    await store.settings.set("screening.allowed", [], "ada", new Date());
    await guard.record(url);
    await primary.makeReadOnly();
    await standby.promote();
    await expect(revoke()).rejects.toThrow("no manager has recovered it yet");
    await guard.verify(url);
    await revoke();
    await guard.keep(url, true);
    expect([await isRevoked(), guard.hasFailedOver]).toEqual([true, true]);
  });

  test("that lacks an unrecorded change does not let it be confirmed", async () => {
    const { guard, url, store, lose, failOver, isRevoked } = await replicated("external");
    await lose();
    await store.clients.revoke("shop", new Date());
    await failOver();
    await expect(guard.record(url)).rejects.toThrow("may lack the last change");
    expect(await isRevoked()).toBe(false);
  });

  test("that lacks nothing keeps what no host has recorded yet", async () => {
    const { guard, url, store, lose, failOver, isRevoked } = await replicated("external");
    await store.clients.revoke("shop", new Date());
    await lose();
    await failOver();
    expect(await guard.keep(url, false)).toMatchObject([{ lost: null }]);
    expect(await isRevoked()).toBe(true);
  });

  test("with a long gap is refused and left as it is", async () => {
    const { data, guard, url, lose, revoke, failOver, isRevoked } = await replicated("external");
    await lose();
    await revoke();
    await failOver();
    const { primary, ...record } = readDatabaseRecord(data, "manager") ?? {};
    writeDatabaseRecord(data, "manager", {
      ...record,
      primary: primary && { ...primary, seenAt: Date.now() + 301_000 },
    });
    await expect(guard.admit(url)).rejects.toThrow("it is an older copy");
    expect(await isRevoked()).toBe(false);
  });

  test("waits for the active manager's host, and gets the newest shared state of any host", async () => {
    const { data, guard, url, lose, revoke, failOver, isRevoked } = await replicated("shared");
    const other = host("shared");
    const lease = new LeaseStore(url);
    onTestFinished(() => lease.close());
    await lease.save("memory", 7, 1, Buffer.from("first"));
    await other.guard.admit(url);
    await lose();
    await revoke();
    keepSharedState(data, "memory", { stamp: "7.2", content: Buffer.from("second") });
    keepSharedState(other.data, "memory", { stamp: "7.10", content: Buffer.from("tenth") });
    await failOver();
    await expect(other.guard.admit(url)).rejects.toThrow("waits for the record");
    expect(other.guard.refusal).toBeUndefined();
    await guard.admit(url);
    await other.guard.admit(url);
    expect(await isRevoked()).toBe(true);
    expect(String((await lease.read("memory"))?.content)).toBe("tenth");
  });

  test("is recovered by another host if that one is gone, which sets an audit head aside that is ahead", async () => {
    const { url, lose, revoke, failOver, isRevoked } = await replicated("shared");
    const { data, guard } = host("shared");
    await lose();
    await revoke();
    await guard.admit(url);
    writeFileSync(dataLayout(data).auditHead, JSON.stringify({ entry: 3 }));
    await failOver();
    await expect(guard.admit(url)).rejects.toThrow("waits for the record");
    const now = performance.now.bind(performance);
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 20_000);
    await guard.admit(url).finally(() => clock.mockRestore());
    expect(await isRevoked()).toBe(true);
    expect(await guard.keep(url, false)).toMatchObject([{ isComplete: false }]);
    expect(() => readFileSync(dataLayout(data).auditHead)).toThrow("ENOENT");
  });

  test("is not used before its promotion, whether the URL names one server or several", async () => {
    const { guard, url, standby, failOver } = await replicated("external");
    const attributes = `${standby.url("manager")}?target_session_attrs=primary`;
    await expect(guard.verify(attributes)).rejects.toThrow("it is read-only");
    const nowhere = url.replace(/port=[^&]*/, `port=${standby.port}%2C${standby.port}`);
    await expect(guard.verify(nowhere)).rejects.toThrow("no database server accepts writes");
    await vi.waitFor(() => expect(guard.verify(standby.url("manager"))).rejects.toThrow("it is a standby"), 10_000);
    await failOver();
    await guard.verify(attributes);
  });
});
