import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { useJournalFolder } from "../../testing/journal-folder.test-support.ts";
import { waitUntil } from "../../testing/wait.ts";
import { archiveFileName } from "../archive-format.ts";
import { type Journal, type JournalOptions, locateRecord, openJournal, realDisk, StretchReader } from "../index.ts";
import { segmentFileName } from "./segment-format.ts";

const folder = useJournalFolder();
const COUNT = 300;
const payload = (index: number): Buffer => Buffer.alloc(60 + (index % 200), `record ${index} `);

async function filled(options: Partial<JournalOptions> = {}): Promise<Journal> {
  const { directory } = folder;
  const journal = folder.opened(await openJournal({ directory, segmentBytes: 16_384, ...options }));
  for (let index = 0; index < COUNT - 1; index++) journal.append(payload(index));
  await new Promise((resolve) => journal.append(payload(COUNT - 1), "synced", resolve));
  return journal;
}

/** Numbers of the records that are damaged; the others must be right. */
async function readAll(journal: Journal): Promise<{ readonly stretches: number; readonly damaged: readonly number[] }> {
  const reader = new StretchReader(realDisk, structuredClone(journal.extent));
  const damaged: number[] = [];
  let [next, stretches] = [0, 0];
  while (next < COUNT) {
    const stretch = await reader.read(next);
    expect(stretch.first).toBe(next);
    for (const [index, bytes] of stretch.payloads.entries()) {
      if (bytes === undefined) damaged.push(next + index);
      else expect(bytes.equals(payload(next + index))).toBe(true);
    }
    next = stretch.next;
    stretches++;
  }
  expect(next).toBe(COUNT);
  return { stretches, damaged };
}

async function flip(number: number): Promise<void> {
  const place = await locateRecord(folder.directory, number);
  if (!place) throw new Error(`record ${number} is not there`);
  const bytes = readFileSync(place.path);
  const at = place.offset + place.bytes - 1;
  writeFileSync(place.path, bytes.fill((bytes[at] as number) ^ 0xff, at, at + 1));
}

describe("a journal read in ranges, concurrently with its writer", () => {
  it("gives every record once, a segment at a time", async () => {
    expect(await readAll(await filled())).toEqual({ stretches: 4, damaged: [] });
  });

  it("reports corrupt records, including the last one, which no later record confirms", async () => {
    const journal = await filled();
    for (const number of [5, 100, 101, COUNT - 1]) await flip(number);
    expect((await readAll(journal)).damaged).toEqual([5, 100, 101, COUNT - 1]);
  });

  it("reads segments that were compressed after the reader got its extent", async () => {
    const plain = await filled();
    const { extent } = plain;
    await plain.close();
    const { directory } = folder;
    folder.opened(await openJournal({ directory, segmentBytes: 16_384, keepSegments: 0 }));
    await waitUntil(() => readable(archiveFileName(3)) && !readable(segmentFileName(1)), "the archive");
    const stretch = await new StretchReader(realDisk, extent).read(0);
    expect(stretch.payloads.every((bytes, index) => bytes?.equals(payload(index)))).toBe(true);
  });

  it("reports all records of a missing segment as corrupt", async () => {
    const journal = await filled();
    const second = journal.extent.segments[1]?.header.firstRecord ?? 0;
    const third = journal.extent.segments[2]?.header.firstRecord ?? 0;
    rmSync(join(folder.directory, segmentFileName(2)));
    const { damaged } = await readAll(journal);
    expect(damaged).toEqual(Array.from({ length: third - second }, (_, index) => second + index));
  });

  it("refuses to read beyond the written records", async () => {
    const journal = await filled();
    await expect(new StretchReader(realDisk, journal.extent).read(COUNT)).rejects.toThrow(RangeError);
  });
});

function readable(name: string): boolean {
  try {
    return readFileSync(join(folder.directory, name)).length > 0;
  } catch {
    return false;
  }
}
