import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { openJournal, readJournalDirectory } from "../adapters/journal/index.ts";
import { DiskStore } from "../adapters/store/disk-store.ts";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { waitUntil } from "../adapters/testing/wait.ts";
import { collect } from "../archive/byte-reader.ts";
import { checkCompleteness, describeGap } from "./completeness.ts";
import { HeldFiles } from "./held-files.ts";
import {
  entriesOf,
  put,
  RECORDS,
  SEGMENT_BYTES,
  writeJournal,
  writeMemory,
  writeStoredCluster,
} from "./stored-cluster.test-support.ts";

const REPLICA = "nodes/node-1/state-replica-1";
const JOURNAL = `${REPLICA}/journal`;

const scratch = useScratch();
let data: string;
const at = (name: string): string => join(data, name);

beforeEach(async () => {
  data = join(scratch.path, "data");
  await writeStoredCluster(data);
});

function check() {
  const held = new HeldFiles(data);
  held.addBundles();
  const { fatal, gaps, warnings } = checkCompleteness(held.inventory, held.files, held.unreadable);
  held.release();
  return { fatal, gaps: gaps.map(describeGap), warnings: [...held.warnings, ...warnings] };
}

async function copyOf(held: HeldFiles): Promise<string> {
  const copy = join(scratch.path, "copy");
  for (const { name, read } of held.contents(() => undefined)) {
    mkdirSync(dirname(join(copy, name)), { recursive: true });
    writeFileSync(join(copy, name), await collect(read()));
  }
  held.release();
  return copy;
}

test("a store stays as it was held while it is written to, compacted and removed", async () => {
  const open = (folder: string) =>
    DiskStore.open({
      directory: join(folder, JOURNAL, "store"),
      memory: { commitBytes: 1 << 18, bufferBytes: 1 << 18 },
    });
  const store = await open(data);
  const commit = (key: string, text: string) => {
    store.set(key, Buffer.from(text));
    return store.commit(Promise.resolve(Buffer.from(text)));
  };
  await commit("in a table", "first");
  await store.erase();
  await commit("in the log", "second");
  const held = new HeldFiles(data);
  await commit("in a table", "third");
  await store.erase();
  await store.clear();
  await store.close();
  const copy = await open(await copyOf(held));
  expect([copy.get("in a table"), copy.get("in the log"), copy.label].map(String)).toEqual([
    "first",
    "second",
    "second",
  ]);
  await copy.close();
});

test.each<[string, (file: string) => unknown]>([
  ["has a link", (file) => symlinkSync(at("ca/key.pem"), file)],
  ["has a pipe", (file) => execFileSync("mkfifo", [file])],
  ["has a folder in place of a file", (file) => mkdirSync(file)],
  [
    "is a link",
    (file) => {
      renameSync(dirname(file), at("elsewhere"));
      symlinkSync(at("elsewhere"), dirname(file));
    },
  ],
])("a store that %s is left out, and its journal is saved", async (_, plant) => {
  const before = [...(await entriesOf(data)).keys()];
  put(data, `${JOURNAL}/store/CURRENT`, "MANIFEST-000002");
  expect((await entriesOf(data)).size).toBe(before.length + 1);
  plant(at(`${JOURNAL}/store/000005.ldb`));
  expect([...(await entriesOf(data)).keys()]).toEqual(before);
});

test("a journal stays as it was held while it is appended to and compressed", async () => {
  const held = new HeldFiles(data);
  const journal = await openJournal({ directory: at(JOURNAL), segmentBytes: SEGMENT_BYTES, keepSegments: 0 });
  for (let number = 0; number < RECORDS; number++) journal.append(Buffer.alloc(56, 255), "synced");
  await waitUntil(() => !existsSync(at(`${JOURNAL}/0000000001.segment`)), "the first segment is compressed");
  await journal.close();
  const copy = await copyOf(held);
  const firstBytes = [];
  for await (const { payload } of readJournalDirectory(join(copy, JOURNAL))) firstBytes.push(payload?.[0]);
  expect(firstBytes).toEqual([...Array(RECORDS).keys()]);
  expect(check()).toEqual({ fatal: [], gaps: [], warnings: [] });
});

test.each([
  "nodes",
  "nodes/node-1",
  REPLICA,
  JOURNAL,
  `${JOURNAL}/0000000001.segment`,
  "nodes/node-1/configuration-manager-1",
  "secrets",
  "secrets/user-key",
  "ca/key.pem",
  "applications",
  "cluster.json",
])("the backup is the same when %s is moved away and linked back", async (name) => {
  const before = await entriesOf(data);
  renameSync(at(name), join(scratch.path, "moved"));
  symlinkSync(join(scratch.path, "moved"), at(name));
  expect(await entriesOf(data)).toEqual(before);
});

test("spare servers, half-removed stores, drafts, server certificates and the URLs of external databases are left out", async () => {
  const before = await entriesOf(data);
  await writeJournal(at("nodes/node-2/state-replica-4/journal"));
  for (const name of [
    "secrets/smtp.json.tmp",
    "secrets/databases.json",
    `${REPLICA}/tls/private-key.pem`,
    `${JOURNAL}/store/000005.ldb`,
    "backups.json",
  ])
    put(data, name, "x");
  expect(await entriesOf(data)).toEqual(before);
});

test("a foreign file among the secrets, and a copy of the backup's key, are left out with a warning", () => {
  put(data, "secrets/.user-key.swp", "x");
  put(data, "secrets/copy", "the secret of the backup\n");
  const held = new HeldFiles(data);
  held.omitCopiesOf(Buffer.from("the secret of the backup"));
  expect([...held.files.keys()].filter((name) => /copy|swp/.test(name))).toEqual([]);
  expect(held.warnings).toEqual([expect.stringContaining(".user-key.swp"), expect.stringContaining("secrets/copy")]);
  held.release();
});

function replaceWithLink(name: string, target: string): void {
  rmSync(at(name), { recursive: true });
  symlinkSync(target, at(name));
}

test.each<[string, () => unknown, string]>([
  [
    "a dangling link",
    () => replaceWithLink(REPLICA, "/no/such/disk"),
    `${REPLICA} is a broken symbolic link (to /no/such/disk)`,
  ],
  ["a link loop", () => replaceWithLink(JOURNAL, "journal"), `${JOURNAL} is a broken symbolic link (to journal)`],
  ["an unmounted disk", () => rmSync(at(JOURNAL), { recursive: true }), `${JOURNAL}: it does not exist`],
  [
    "a pipe among the segments",
    () => execFileSync("mkfifo", [at(`${JOURNAL}/0000000004.segment`)]),
    "0000000004.segment is not a regular file",
  ],
  ["no first segment", () => rmSync(at(`${JOURNAL}/0000000001.segment`)), "0000000001.segment is missing"],
  ["no middle segment", () => rmSync(at(`${JOURNAL}/0000000002.segment`)), "0000000002.segment is missing"],
  ["no last segment", () => rmSync(at(`${JOURNAL}/0000000003.segment`)), "has 84 records, but the server reported 100"],
  ["a short segment", () => truncateSync(at(`${JOURNAL}/0000000002.segment`), 999), "0000000002.segment is truncated"],
])("%s is a gap in one replica that the others can fill", (_name, damage, problem) => {
  damage();
  expect(check()).toEqual({ fatal: [], gaps: [expect.stringContaining(problem)], warnings: [] });
});

test.each([
  [10, [expect.stringContaining("0000000001.segment is missing")]],
  [50, []],
])("a master's checkpoint at record %i excuses only the segments that it covers", (through, gaps) => {
  const journal = "nodes/node-1/state-master-1/journal";
  put(data, `${journal}/${String(through).padStart(16, "0")}.checkpoint`, "checkpoint");
  rmSync(at(`${journal}/0000000001.segment`));
  expect(check().gaps).toEqual(gaps);
});

test("a replica that is being rebuilt does not count towards the majority", () => {
  writeMemory(data, { "state-replica-2": "lost" });
  expect(check()).toMatchObject({ fatal: [], warnings: [expect.stringContaining("state-replica-2")] });
  rmSync(at(JOURNAL), { recursive: true });
  expect(check().fatal).toEqual([expect.stringContaining("only 1 of 3 state-replica journals")]);
});

test("a replica that is being added needs no journal yet", () => {
  writeMemory(data, { "state-replica-1": "changing" });
  rmSync(at(JOURNAL), { recursive: true });
  expect(check()).toEqual({ fatal: [], gaps: [], warnings: [] });
});

test.each([
  ["nodes/node-2/traffic-regulator-1", "primary traffic regulator"],
  ["nodes/node-1/state-master-1", "only 0 of 1 state-master journals"],
  ["secrets/user-key", "secrets/user-key is missing"],
  ["ca", "ca/key.pem is missing"],
])("without %s no backup is possible", (name, problem) => {
  rmSync(at(name), { recursive: true });
  expect(check().fatal[0]).toContain(problem);
});

test.each(["secrets", "secrets/user-key", "applications", "nodes"])("a dangling link at %s is named", (name) => {
  replaceWithLink(name, "/no/such/disk");
  expect(check).toThrow(`${at(name)} is a broken symbolic link`);
});

test("an empty key, and an empty compressed segment without its original, count as missing", () => {
  put(data, `${JOURNAL}/0000000001.archive`, "");
  expect(check()).toEqual({ fatal: [], gaps: [], warnings: [] });
  rmSync(at(`${JOURNAL}/0000000001.segment`));
  truncateSync(at("ca/key.pem"));
  expect(check()).toMatchObject({
    fatal: ["ca/key.pem is empty"],
    gaps: [expect.stringContaining("0000000001.archive is empty")],
  });
});
