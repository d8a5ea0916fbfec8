import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { takeLock } from "../adapters/supervisor/process-lock.ts";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { emptyJournal } from "./empty-journal.ts";

const SEGMENT = "0000000001.segment";
const root = useScratch();
let data: string;
let journal: string;

beforeEach(async () => {
  data = join(root.path, "data");
  journal = dataLayout(data).journal("node-1", "state-replica-1");
  mkdirSync(dirname(journal), { recursive: true });
});

function fill(folder: string): string {
  mkdirSync(folder, { recursive: true });
  for (const name of [SEGMENT, "notes.txt"]) writeFileSync(join(folder, name), "x");
  return folder;
}

const log = { warn: () => undefined, error: () => undefined };
const empty = (rebuild: string) =>
  emptyJournal({ environment: { data, node: "node-1" }, log }, "state-replica-1", rebuild);

it("empties the journal once per rebuild", async () => {
  fill(journal);
  expect([await empty("first"), readdirSync(journal)]).toEqual([true, []]);
  fill(journal);
  expect([await empty("first"), readdirSync(journal).length]).toEqual([true, 2]);
  expect([await empty("second"), readdirSync(journal)]).toEqual([true, []]);
});

it("removes only journal files behind a link to another disk", async () => {
  symlinkSync(fill(join(root.path, "disk")), journal);
  expect([await empty("first"), readdirSync(journal)]).toEqual([true, ["notes.txt"]]);
});

it("removes only the store's files behind such a link", async () => {
  symlinkSync(fill(join(root.path, "disk")), journal);
  const store = join(journal, "store");
  mkdirSync(store);
  for (const name of ["CURRENT", "000005.ldb", "000006.log", "notes.txt"]) writeFileSync(join(store, name), "x");
  expect([await empty("first"), readdirSync(store)]).toEqual([true, ["notes.txt"]]);
});

it("refuses a link to another replica's journal", async () => {
  const other = fill(dataLayout(data).journal("node-2", "state-replica-2"));
  symlinkSync(other, journal);
  expect(await empty("first")).toBe(false);
  expect(readdirSync(other)).toContain(SEGMENT);
});

it("refuses a journal that is in use, and succeeds later", async () => {
  const lock = takeLock(join(fill(journal), "writer.lock"));
  expect([await empty("first"), readdirSync(journal).includes(SEGMENT)]).toEqual([false, true]);
  if (lock.taken) lock.release();
  expect([await empty("first"), readdirSync(journal)]).toEqual([true, []]);
});
