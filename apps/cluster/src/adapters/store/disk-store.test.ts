import { hash, randomBytes } from "node:crypto";
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { StoreDamagedError } from "@redoubt/protocol";
import { ClassicLevel } from "classic-level";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type TemporaryDirectory, temporaryDirectory } from "../testing/temporary-directory.ts";
import { DiskStore } from "./disk-store.ts";
import { checkTables } from "./table-check.ts";

let folder: TemporaryDirectory;
let directory: string;
let store: DiskStore;

const open = async () => {
  store = await DiskStore.open({ directory, memory: { commitBytes: 2 ** 20, bufferBytes: 2 ** 20 } });
};
const reopen = () => store.close().then(open);
const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString();
const commit = (label: string) => store.commit(Promise.resolve(Buffer.from(label)));
const filesOf = (pattern: RegExp) =>
  readdirSync(directory).flatMap((name) => (pattern.test(name) ? [join(directory, name)] : []));
const KEYS = Array.from({ length: 400 }, (_, index) => `order/${index}`);
const rowOf = (key: string, round: unknown) => hash("sha256", `${key} ${round}`, "base64");

async function writeRound(round: number): Promise<void> {
  for (const key of KEYS) store.set(key, Buffer.from(rowOf(key, round)));
  await commit(String(round));
}

beforeEach(async () => {
  folder = temporaryDirectory();
  directory = join(folder.path, "store");
  await open();
});
afterEach(async () => {
  await store.close();
  folder.remove();
});

test("a commit saves the rows as they were when it began, while reads see the newest", async () => {
  expect(store.get("a")).toBeUndefined();
  store.set("a", Buffer.from("1"));
  store.set("b", { length: 1, encode: () => Buffer.from("2") });
  const committed = commit("first");
  store.delete("b");
  expect(["a", "b"].map((key) => text(store.get(key)))).toEqual(["1", undefined]);
  await committed;
  expect(["a", "b"].map((key) => text(store.get(key)))).toEqual(["1", undefined]);
  await reopen();
  expect([store.label, store.get("a"), store.get("b")].map(text)).toEqual(["first", "1", "2"]);
  await store.commit();
  expect(store.label).toBeUndefined();
});

test("keys of any length and script are found", async () => {
  const keys = Array.from({ length: 300 }, (_, index) => `${"k".repeat(1 + (index % 3))}${"語".repeat(index)}`);
  for (const key of keys) store.set(key, Buffer.from(key));
  await commit("");
  await reopen();
  expect(keys.map((key) => text(store.get(key)))).toEqual(keys);
});

test("a scan sees one commit, and a sweep deletes only what is obsolete", async () => {
  await writeRound(1);
  const scan = store.scan("order/");
  await writeRound(2);
  const seen: unknown[] = [];
  for await (const page of scan) seen.push(...page.map(([key, row]) => [key, text(row)]));
  expect(seen).toEqual(KEYS.toSorted().map((key) => [key, rowOf(key, 1)]));
  for await (const _ of store.sweep("", (key) => key !== "order/7"));
  await reopen();
  expect(KEYS.filter((key) => store.get(key))).toEqual(["order/7"]);
  expect(text(store.label)).toBe("2");
});

test.each([false, true])("erasure removes overwritten rows from every file (restarted: %s)", async (isRestarted) => {
  const found = (round: number) => {
    const bytes = Buffer.concat(filesOf(/./).map((path) => readFileSync(path)));
    return KEYS.filter((key) => bytes.includes(rowOf(key, round).slice(4, 24))).length;
  };
  await writeRound(1);
  if (isRestarted) await reopen();
  await writeRound(2);
  expect(found(1)).toBeGreaterThan(300);
  await store.erase();
  expect(found(1)).toBe(0);
  expect(found(2)).toBeGreaterThan(300);
});

test.each(["rorder/7", "corder/7"])("the loss of %s is found by a read and by a sweep", async (lost) => {
  const sweep = async () => {
    for await (const _ of store.sweep(""));
  };
  for (const use of [async () => store.get("order/7"), sweep]) {
    await writeRound(1);
    await store.close();
    const level = new ClassicLevel(directory);
    await level.del(lost);
    await level.close();
    await open();
    await expect(use()).rejects.toThrow(StoreDamagedError);
    expect(existsSync(directory)).toBe(false);
    await reopen();
  }
});

test("a store whose log has lost a write in the middle starts empty", async () => {
  for (const round of [1, 2, 3, 4, 5]) await writeRound(round);
  await store.close();
  const [log = ""] = filesOf(/\.log$/);
  flip(log, 0.5);
  await open();
  expect([store.label, store.get("order/1")]).toEqual([undefined, undefined]);
});

function flip(path: string, share: number): void {
  const bytes = readFileSync(path);
  const bit = Math.floor(share * bytes.length * 8);
  bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7));
  writeFileSync(path, bytes);
}

test.each([
  ["deleted", 1, (path: string) => rmSync(path)],
  ["truncated", 4, (path: string, share: number) => truncateSync(path, Math.floor(share * statSync(path).size))],
] as const)(
  "with any one file %s, the rows are those of one commit, or the damage is found",
  async (_, tries, harm) => {
    for (const round of [1, 2, 3]) await reopen().then(() => writeRound(round));
    await store.close();
    const original = join(folder.path, "original");
    cpSync(directory, original, { recursive: true });
    const labels = new Set<string | undefined>();
    for (const path of filesOf(/./)) {
      for (let attempt = 0; attempt < tries; attempt++) {
        rmSync(directory, { recursive: true, force: true });
        cpSync(original, directory, { recursive: true });
        harm(path, attempt / tries);
        await open();
        const label = text(store.label);
        labels.add(label);
        expect(KEYS.map((key) => text(store.get(key)))).toEqual(KEYS.map((key) => label && rowOf(key, label)));
        await store.close();
      }
    }
    expect([...labels]).toEqual(expect.arrayContaining([undefined, "2", "3"]));
  },
);

test("on a full disk reads stay right, and a restart finds a whole commit", async ({ skip }) => {
  skip(!existsSync("/dev/full"), "this system has no /dev/full");
  const links = Array.from({ length: 20 }, (_, number) => join(directory, `${String(number).padStart(6, "0")}.ldb`));
  for (const link of links) symlinkSync("/dev/full", link);
  let round = 0;
  const fill = async () => {
    while (round < 100) await writeRound(++round);
  };
  await expect(fill()).rejects.toThrow("No space left");
  expect(store.isWritable).toBe(false);
  expect(KEYS.map((key) => text(store.get(key)))).toEqual(KEYS.map((key) => rowOf(key, round)));
  for (const link of links) rmSync(link, { force: true });
  await reopen();
  expect(text(store.label)).toBe(String(round - 1));
  expect(KEYS.map((key) => text(store.get(key)))).toEqual(KEYS.map((key) => rowOf(key, round - 1)));
});

test("a flipped bit in the filter or index of a table is found before any row is read", async () => {
  await writeRound(1);
  await reopen();
  await store.close();
  await checkTables(directory);
  const [table = ""] = filesOf(/\.ldb$/);
  const { size } = statSync(table);
  for (let fromEnd = 49; fromEnd < 800; fromEnd += 3) {
    flip(table, 1 - (fromEnd - 0.5) / size);
    await expect(checkTables(directory)).rejects.toThrow(StoreDamagedError);
    flip(table, 1 - (fromEnd - 0.5) / size);
  }
  flip(table, 1 - 600 / size);
  await open();
  expect(store.label).toBeUndefined();
});

test("a scan that outlasts its iterators returns each row once", async () => {
  const keys = KEYS.slice(0, 70).sort();
  for (const key of keys) store.set(key, Buffer.alloc(300_000));
  await commit("large");
  const scanned: string[][] = [];
  for await (const page of store.scan("order/")) scanned.push(page.map(([key]) => key));
  expect(scanned).toEqual(keys.map((key) => [key]));
});

test("an empty row is read back however its buffer was made, also with the checksum that 0.3.0 may have stored", async () => {
  const empty = [randomBytes(200).subarray(0, 0), Buffer.alloc(0), new Uint8Array(new ArrayBuffer(0))];
  for (const [at, row] of empty.entries()) store.set(`empty-${at}`, row);
  await commit("empty");
  await store.close();
  const level = new ClassicLevel(directory);
  const [checksum] = (await level.iterator().all()).filter(([key, value]) => key.endsWith("empty-0") && value !== "");
  await level.put(checksum?.[0] ?? "", "0");
  await level.close();
  await open();
  expect(empty.map((_, at) => store.get(`empty-${at}`)?.length)).toEqual([0, 0, 0]);
});

test("a view has the rows of its moment in the engine's order, committed or not, and delays an erasure", async () => {
  const names = ["a", "b", "c", "d", "\uffee", "😀", "😁"];
  const set = (value: string, ...keys: string[]) => keys.map((key) => store.set(`o${key}`, Buffer.from(value)));
  set("written", "b", "c", "d", "\uffee", "😁");
  store.set("p", Buffer.from("another table"));
  await commit("first");
  set("being written", "c", "d");
  const committing = commit("second");
  set("in memory", "a", "d", "😀");
  store.delete("ob");
  const view = store.view("o");
  set("later", ...names);
  await Promise.all([committing, commit("third")]);
  const order: string[] = [];
  const erasing = store.erase().then(() => order.push("erased"));
  const rows = [];
  for await (const page of view.pages()) rows.push(...page.map(([key, row]) => `${key.slice(1)} ${text(row)}`));
  expect(rows).toEqual([
    "a in memory",
    "c being written",
    "d in memory",
    "\uffee written",
    "😀 in memory",
    "😁 written",
  ]);
  await commit("fourth");
  order.push("closed");
  await Promise.all([view.close(), erasing]);
  expect(order).toEqual(["closed", "erased"]);
});

test("keys are listed in order, whether or not they are committed", async () => {
  const put = (...keys: string[]) => {
    for (const key of keys) store.set(key, Buffer.from(key));
  };
  put("a/1", "b/2", "b/5", "c/1");
  await commit("first");
  put("b/4", "b/7");
  const committing = commit("second");
  put("b/1", "b/3", "b/8", "c/0");
  const listed: string[] = [];
  for (let page = ["b/"]; page.length > 0; listed.push(...page))
    page = await store.keysAfter("b/", page.at(-1) ?? "", 2);
  await committing;
  expect(listed).toEqual(["b/1", "b/2", "b/3", "b/4", "b/5", "b/7", "b/8"]);
});
