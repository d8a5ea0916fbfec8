import { randomUUID } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseLoader, DatabaseMoment } from "@redoubt/database/dump";
import { migrateDeploy, migrationsDirectory } from "@redoubt/database/migrate";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { openCertificateAuthority } from "../../adapters/certificates/certificate-authority.ts";
import { type RunningPostgres, startPostgres } from "../../adapters/postgres/index.ts";
import { ownProcessIdentity } from "../../adapters/supervisor/process-identity.ts";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import { type TemporaryDirectory, temporaryDirectory } from "../../adapters/testing/temporary-directory.ts";
import * as operations from "../../archive/host-operations.ts";
import { PIECE_BYTES } from "../../runtime/calls/file-operations.ts";
import { readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { readInventory } from "../inventory.ts";
import { Revocation } from "../credentials.ts";
import { restoreBackup } from "../restore.ts";
import { RestoredDatabases } from "../restored-databases.ts";
import { SourceDatabases } from "../source-databases.ts";
import { MEMORY, put, silently, writeJournal, writeStoredCluster } from "../stored-cluster.test-support.ts";
import { takeBackup } from "../take.ts";
import { verifyBackup } from "../verify.ts";
import { startHosts } from "./hosts.test-support.ts";
import { NODE_TIMEOUTS } from "./remote-node.ts";
import { snapshotOfHosts, spansHosts } from "./snapshot-of-hosts.ts";

const SCHEMAS = { "master-1": "master", manager: "manager", auth: "auth" } as const;
const TIMEOUTS = { ...NODE_TIMEOUTS, answerMs: 2_000, pieceMs: 2_000, restMs: 0 };
/** Larger than two pieces, with characters of several bytes. */
const NOTE = "größer ".repeat(PIECE_BYTES / 3);

let shared: TemporaryDirectory;
let postgres: RunningPostgres;
const scratch = useScratch();
let hosts: Awaited<ReturnType<typeof startHosts>>;
let file: string;

const nameOf = (database: string, use: string): string => `${use}_${SCHEMAS[database as keyof typeof SCHEMAS]}`;
const urlsOf = (use: string): Record<string, string> =>
  Object.fromEntries(Object.keys(SCHEMAS).map((name) => [name, postgres.url(nameOf(name, use))]));

async function rowsOf(url: string, table: string): Promise<string[]> {
  const moment = await DatabaseMoment.open(url);
  const rows: string[] = [];
  for await (const batch of moment.rows(table)) rows.push(...batch);
  await moment.close();
  return rows;
}

async function addRow(database: keyof typeof SCHEMAS, table: string, row: string): Promise<void> {
  const url = postgres.url(nameOf(database, "source"));
  const migrations = readdirSync(migrationsDirectory(SCHEMAS[database])).filter((name) => /^\d/.test(name));
  const loader = await DatabaseLoader.open(url, migrationsDirectory(SCHEMAS[database]), migrations);
  await loader.add(table, [JSON.stringify(row)]);
  await loader.commit();
  await loader.close();
}

beforeAll(async () => {
  shared = temporaryDirectory();
  const databases = ["source", "target", "single"].flatMap((use) =>
    Object.keys(SCHEMAS).map((name) => nameOf(name, use)),
  );
  databases.push("first", "second", "third");
  postgres = await startPostgres({ dataDirectory: join(shared.path, "postgres"), port: 0, databases });
  for (const [name, schema] of Object.entries(SCHEMAS))
    await migrateDeploy(postgres.url(nameOf(name, "source")), migrationsDirectory(schema));
  await addRow("manager", "ManagerState", "(memory,1,1,sealed)");
  await addRow("master-1", "AppliedState", "(1,7,digest,2026-01-02)");
  await addRow("master-1", "PrimaryLease", `(component,"${NOTE}",1,1)`);
});
afterAll(async () => {
  await postgres.stop();
  shared.remove();
});
beforeEach(async () => {
  hosts = await startHosts(scratch.path, urlsOf("source"));
  file = join(scratch.path, "saved.backup");
});
afterEach(async () => {
  await hosts.close();
});

function backUp(allowsDegraded = false, withoutStores = false) {
  const { progress, interrupted } = silently();
  const order = { id: randomUUID(), data: hosts.data, file, keyFile: undefined, allowsDegraded, withoutStores };
  return takeBackup(order, progress, interrupted, (task) => snapshotOfHosts(task, TIMEOUTS));
}

function restore(data: string, databases: Record<string, string>) {
  const record = { id: randomUUID(), action: "backup.restore", file, isScheduled: false, isEncrypted: false } as const;
  const run = { ...record, user: "", startedAt: new Date().toISOString(), process: ownProcessIdentity() };
  return restoreBackup(run, { data, portBase: 7400, databases }, silently());
}

async function expectRefusal(text: RegExp): Promise<void> {
  await expect(backUp()).rejects.toThrow(text);
  expect(readdirSync(scratch.path).filter((name) => name.startsWith("saved"))).toEqual([]);
  await expect.poll(hosts.paused, { timeout: 5_000 }).toEqual([]);
}

test("a backup has the journals as they were while all servers stood still, and is restored onto one machine", async () => {
  const segment = "nodes/host-c/state-replica-3/journal/0000000003.segment";
  const { data } = hosts.agents["host-c"];
  const held = readFileSync(join(data, segment));
  put(data, join(segment, "../store/CURRENT"), "of the third");
  const { memoryText } = hosts.relay;
  const pausedAtEachRead: number[] = [];
  hosts.relay.memoryText = () => {
    pausedAtEachRead.push(hosts.paused().length);
    return memoryText();
  };
  hosts.agents["host-c"].intercept(operations.listJournal, async (honest) => {
    await writeJournal(join(data, segment, ".."));
    return honest();
  });
  expect(spansHosts(hosts.data)).toBe(true);
  expect((await backUp()).warnings).toEqual([]);
  expect([pausedAtEachRead[0], pausedAtEachRead.at(-1), hosts.paused()]).toEqual([0, 5, []]);
  expect(readFileSync(join(data, segment))).not.toEqual(held);

  const restored = join(scratch.path, "restored");
  await expect(restore(restored, urlsOf("source"))).rejects.toThrow("the hosts of the original cluster have this URL");
  await restore(restored, urlsOf("target"));
  const inventory = readInventory((name) => readFileSync(join(restored, name)));
  expect([inventory.hasOtherHosts, readClusterFile(restored)?.host]).toEqual([false, undefined]);
  const third = inventory.journals.find(({ server }) => server === "state-replica-3")?.folder ?? "";
  expect(readFileSync(join(restored, third, "0000000003.segment"))).toEqual(held);
  expect(readFileSync(join(restored, third, "store/CURRENT"), "utf8")).toBe("of the third");
  expect(inventory.journals.filter(({ folder }) => !existsSync(join(restored, folder)))).toEqual([]);
  const memory = JSON.parse(readFileSync(join(restored, MEMORY), "utf8"));
  expect(memory.placement[0]).toMatchObject({ server: "configuration-manager-1", node: "node-1" });
  expect([memory.joinedNodes, memory.isCopy]).toEqual([undefined, undefined]);
  expect((await openCertificateAuthority(join(restored, "ca"))).clusterName).toBe("redoubt-1");
  expect(await rowsOf(postgres.url("target_manager"), "ManagerState")).toEqual([]);
  const [row] = await rowsOf(postgres.url("target_master"), "PrimaryLease");
  expect(row?.includes(NOTE)).toBe(true);
});

test("stores can be left out", async () => {
  put(hosts.agents["host-c"].data, "nodes/host-c/state-replica-3/journal/store/CURRENT", "x");
  const savedFiles = async (withoutStores: boolean) => {
    file = join(scratch.path, `${withoutStores}.backup`);
    await backUp(false, withoutStores);
    return (await verifyBackup(file, silently())).files;
  };
  expect(await savedFiles(true)).toBe((await savedFiles(false)) - 1);
});

test("a cluster on one machine keeps its nodes and secrets, and also gets a new authority", async () => {
  const [data, restored] = [join(scratch.path, "single"), join(scratch.path, "restored")];
  await writeStoredCluster(data);
  put(data, "secrets/databases.json", JSON.stringify(urlsOf("source")));
  const { progress, interrupted } = silently();
  await takeBackup({ id: randomUUID(), data, file, keyFile: undefined, allowsDegraded: false }, progress, interrupted);
  await restore(restored, urlsOf("single"));
  const isSame = (name: string): boolean => readFileSync(join(data, name)).equals(readFileSync(join(restored, name)));
  const names = ["nodes/node-3/state-replica-3/journal/0000000003.segment", "ca/membership-key.pem"];
  expect([...names, "ca/key.pem"].map(isSame)).toEqual([true, true, false]);
  const memory = { ...JSON.parse(readFileSync(join(data, MEMORY), "utf8")), restores: [expect.any(Number)] };
  expect(JSON.parse(readFileSync(join(restored, MEMORY), "utf8"))).toEqual({
    ...memory,
    configurationVersion: readClusterFile(restored)?.configurationVersionMin,
  });
});

test("a backup is refused if the only masters' databases that answer are still being filled", async () => {
  const source = new SourceDatabases(scratch.path);
  const adding = source.add(
    [1, 2, 3].map((n) => ({ name: `master-${n}`, schema: "master", port: 0, database: "redoubt", lacksRows: n > 1 })),
    ({ name }) =>
      name === "master-1" ? Promise.reject(new Error("down")) : DatabaseMoment.open(postgres.url("source_master")),
  );
  await expect(adding).rejects.toThrow(
    /all of the history is needed: .*master-1: down; master-2 is still being filled/,
  );
  await source.close();
});

test("equal databases of masters are saved once, and restored for each", async () => {
  const targets = { "master-1": postgres.url("first"), "master-2": postgres.url("second") };
  const source = new SourceDatabases(scratch.path);
  await source.add(
    Object.keys(targets).map((name) => ({ name, schema: "master", port: 0, database: "redoubt" })),
    () => DatabaseMoment.open(postgres.url("source_master")),
  );
  const described = await source.describe();
  expect([Object.keys(described.databases), described.copies]).toEqual([["master-1"], { "master-2": "master-1" }]);
  const about = { kind: "redoubt-backup", format: 1, cluster: "", moment: "", ...described } as const;
  const restored = new RestoredDatabases(
    scratch.path,
    about,
    targets,
    new Revocation(false, undefined),
    () => undefined,
  );
  let bytes = 0;
  for await (const entry of source.contents(silently().progress)) {
    const [, name = "", table = ""] = entry.name.split("/");
    const text = "text" in entry ? entry.text : "";
    bytes += Buffer.byteLength(text);
    await restored.add(name, table, text.trimEnd().split("\n"));
  }
  await restored.finish();
  expect(described.bytes).toBe(bytes);
  const leases = await rowsOf(postgres.url("source_master"), "PrimaryLease");
  for (const url of Object.values(targets)) expect(await rowsOf(url, "PrimaryLease")).toEqual(leases);
});

test("embedded databases with the same rows are restored beside an external one, each with its own password", async () => {
  const migrations = readdirSync(migrationsDirectory("master")).filter((name) => /^\d/.test(name));
  const databases = { "master-1": { schema: "master" as const, migrations } };
  const copies = { "master-2": "master-1", "master-3": "master-1" };
  const about = { kind: "redoubt-backup", format: 1, cluster: "", moment: "", databases, copies } as const;
  const restored = new RestoredDatabases(
    scratch.path,
    about,
    { "master-1": postgres.url("third") },
    new Revocation(false, undefined),
    () => undefined,
  );
  const rows = [JSON.stringify("(component,server,1,1)")];
  await restored.add("master-1", "PrimaryLease", rows);
  await restored.finish();
  const passwords = new Set<string>();
  for (const dataDirectory of restored.folders) {
    const instance = await startPostgres({ dataDirectory, port: 0, databases: ["redoubt"] });
    expect(await rowsOf(instance.url("redoubt"), "PrimaryLease").finally(instance.stop)).toEqual(rows);
    passwords.add(new URL(instance.url("redoubt")).password);
  }
  expect([passwords.size, await rowsOf(postgres.url("third"), "PrimaryLease")]).toEqual([2, rows]);
});

describe("the snapshot is repeated", () => {
  test("after a host has paused too late", async () => {
    const rounds: number[] = [];
    hosts.agents["host-c"].intercept(operations.pauseServers, (honest, { round }) => {
      rounds.push(round);
      return round === 1 ? new Promise(() => undefined) : honest();
    });
    await backUp();
    expect(rounds.slice(0, 2)).toEqual([1, 2]);
  });

  test("and given up if a server never stays paused, unless its host may be left out", async () => {
    hosts.agents["host-c"].intercept(operations.resumeServers, (honest) => {
      process.kill(hosts.pidOf("state-replica-3"), "SIGCONT");
      return honest();
    });
    await expectRefusal(/did not stand still together in 5 attempts.*host-c: its pause ended early/s);
    expect((await backUp(true)).warnings.join()).toContain("the journal of state-replica-3 is not in the backup");
  });
});

test("a dead host is named, and is left out only on request and if a majority remains", async () => {
  hosts.agents["host-c"].isDead = true;
  await expectRefusal(/state-replica-3: host-c did not answer.*--allow-degraded/s);
  await backUp(true);
  expect((await verifyBackup(file, silently())).journals).not.toContain("state-replica-3");
  file += "2";
  hosts.agents["host-b"].isDead = true;
  await expect(backUp(true)).rejects.toThrow("only 1 of 3 state-replica journals are complete");
});

test("a host that dies during the copy leaves no file", async () => {
  const agent = hosts.agents["host-c"];
  agent.intercept(operations.readJournal, (honest, { name }) => {
    agent.isDead = name === "0000000002.segment";
    return honest();
  });
  await expectRefusal(/cannot copy 0000000002.segment of state-replica-3: host-c did not answer/);
});

test("servers resume although the manager dies while they are paused", async () => {
  hosts.agents["host-c"].intercept(operations.pauseServers, (honest) => honest().finally(hosts.stopManager));
  await expectRefusal(/the configuration manager does not answer/);
  await expectRefusal(/can be backed up only while it runs/);
});

test("the relay serves no API token", async () => {
  put(hosts.data, "secrets/admin-token", "rat_of_an_administrator");
  await expectRefusal(/403: a backup needs the administration token/);
});

describe("an agent is not believed", () => {
  const listed = (name: string, size = 1) => ({ name, size, firstRecord: null });
  const archives = (from: number, size: number) =>
    Array.from({ length: operations.FILES_PER_PAGE }, (_, at) =>
      listed(`${String(from + at).padStart(10, "0")}.archive`, size),
    );

  test.each<[string, (from: number) => ReturnType<typeof listed>[], RegExp]>([
    ["a path", () => [listed("../../../../ca/key.pem")], /expected a file of a journal/],
    ["files without end", (from) => archives(from, 1), /limit of 100000 files/],
    ["too many bytes", (from) => (from === 0 ? archives(0, 2 ** 32) : []), /bytes for one node/],
    ["a huge open segment", () => [listed("0000000001.segment", 2 ** 30)], /exceeds the limit/],
    ["a wrong size", () => [listed("0000000001.segment", 5)], /does not have the size that was listed/],
  ])("that lists %s", async (_what, list, text) => {
    hosts.agents["host-c"].intercept(operations.listJournal, (_honest, { from }) => list(from));
    await expectRefusal(text);
  });

  test.each<[string, Buffer, RegExp]>([
    ["rows without end", Buffer.alloc(PIECE_BYTES, '"(1)"\n'), /node-1: .* more rows than were counted/],
    ["too few rows", Buffer.alloc(0), /node-1: .* fewer rows than were counted/],
    ["a row that is not text", Buffer.from('"a","b"\n'), /node-1: .* a malformed row/],
  ])("that sends %s", async (_what, piece, text) => {
    hosts.agents["node-1"].intercept(operations.readRows, (honest, { table }) =>
      table === "PrimaryLease" ? piece : honest(),
    );
    await expectRefusal(text);
  });

  test("that names a table with a path", async () => {
    hosts.agents["node-1"].intercept(operations.describeDatabase, () => ({
      migrations: [],
      tables: [{ name: "../manager/Client", rows: 1, bytes: 1 }],
    }));
    await expectRefusal(/expected the name of a table/);
  });
});
