import { closeSync, openSync, readdirSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useJournalFolder } from "../testing/journal-folder.test-support.ts";
import { waitUntil } from "../testing/wait.ts";
import { type Journal, type JournalOptions, locateRecord, realDisk, StretchReader } from "./index.ts";
import { RECORD_HEADER_BYTES } from "./segments/segment-format.ts";

const COUNT = 60;
const folder = useJournalFolder(8_192);
const payload = (number: number): Buffer => Buffer.alloc(200, `<${number}>`);
const LARGER = Buffer.alloc(3_000, "larger");

/** Records 0 to 32 fill the first segment. */
async function filled(options: Partial<JournalOptions> = {}): Promise<Journal> {
  const journal = await folder.open(options);
  for (let number = 0; number < COUNT; number++) journal.append(payload(number));
  await journal.closeBefore(COUNT);
  return journal;
}

const readAll = (journal: Journal): Promise<(string | undefined)[]> =>
  Promise.all(Array.from({ length: COUNT }, (_, number) => journal.read(number).then(String, () => undefined)));

const expected = (changes: Readonly<Record<number, Buffer | undefined>>): (string | undefined)[] =>
  Array.from({ length: COUNT }, (_, number) => (number in changes ? changes[number] : payload(number))?.toString());

async function damage(number: number, distance = RECORD_HEADER_BYTES): Promise<void> {
  const { path = "", offset = 0 } = (await locateRecord(folder.directory, number)) ?? {};
  const descriptor = openSync(path, "r+");
  writeSync(descriptor, Buffer.alloc(RECORD_HEADER_BYTES, 0xff), 0, RECORD_HEADER_BYTES, offset + distance);
  closeSync(descriptor);
}

test.each([
  ["a segment", {}],
  ["a compressed segment", { keepSegments: 0 }],
])(
  "replaced records of %s keep their numbers and chain values, also for a reader that began before",
  async (_, options) => {
    const journal = await filled(options);
    await waitUntil(() => !("keepSegments" in options) || journal.statistics.archivedSegments === 2, "compression");
    await readAll(journal);
    const reader = new StretchReader(realDisk, journal.extent);
    const chain = await journal.chainAt(6);
    const changes = { 0: Buffer.from("short"), 5: LARGER, 32: LARGER };
    await journal.rewrite(new Map(Object.entries(changes).map(([number, bytes]) => [Number(number), bytes])));
    await journal.rewrite(new Map([[6, LARGER]]));
    const all = expected({ ...changes, 6: LARGER });
    expect(await readAll(journal)).toEqual(all);
    expect((await reader.read(0)).payloads.map(String)).toEqual(all.slice(0, 33));
    journal.append(payload(COUNT));
    await journal.close();
    const reopened = await folder.open();
    expect([await readAll(reopened), await reopened.chainAt(6), reopened.records]).toEqual([all, chain, COUNT + 1]);
    for (const name of readdirSync(folder.directory))
      expect(readFileSync(join(folder.directory, name)).includes("<5>")).toBe(false);
  },
);

test("a record that has lost its header can be replaced, and another stays corrupt and repairable", async () => {
  const journal = await filled();
  await damage(20);
  await damage(3, 0);
  await journal.rewrite(new Map([[3, LARGER]]));
  expect(await readAll(journal)).toEqual(expected({ 3: LARGER, 20: undefined }));
  expect(await journal.repair(20, payload(20))).toBe(true);
  const { payloads } = await new StretchReader(realDisk, journal.extent).read(0);
  expect(payloads.map(String)).toEqual(expected({ 3: LARGER }).slice(0, 33));
});

test("a failure before the new file takes its place leaves the old one", async () => {
  let isFull = false;
  const rename: typeof realDisk.rename = (...paths) =>
    isFull ? Promise.reject(new Error("full")) : realDisk.rename(...paths);
  const journal = await filled({ disk: { ...realDisk, rename } });
  isFull = true;
  await expect(journal.rewrite(new Map([[1, LARGER]]))).rejects.toThrow("full");
  expect(await readAll(journal)).toEqual(expected({}));
  expect(readdirSync(folder.directory).filter((name) => name.endsWith(".draft"))).toEqual([]);
});

test("the open segment is never rewritten, and an empty one is not closed again", async () => {
  const journal = await filled();
  const { segmentNumber } = journal.statistics;
  await journal.closeBefore(COUNT);
  expect(journal.statistics.segmentNumber).toBe(segmentNumber);
  await journal.close();
  const reopened = await folder.open();
  const number = reopened.append(payload(COUNT));
  await expect(reopened.rewrite(new Map([[number, LARGER]]))).rejects.toThrow("closed segment");
});
