import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { ARCHIVES_MAX, writeDescription, listArchives, freeSpace, surplus } from "./archives.ts";
import type { IsolationArchive } from "./isolation-archive.ts";

const folder = useScratch();

const archiveOf = (number: number, bytes = 10): IsolationArchive => ({
  archiveId: `execution-server-1-${number}`,
  server: "execution-server-1",
  component: "execution-server",
  node: "node-1",
  isolatedAt: new Date(number * 1_000).toISOString(),
  reason: "a test",
  by: "policy",
  bytes,
  sha256: "",
  memoryBytes: 0,
  leftOut: [],
  failure: null,
});

it("removes the oldest archives, and no more than it has to", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.nat(100), { maxLength: 15 }),
      fc.nat(100),
      fc.integer({ min: 100, max: 500 }),
      (sizes, next, max) => {
        const archives = sizes.map((bytes, at) => archiveOf(100 - at, bytes));
        const gone = surplus(archives, next, max);
        const kept = archives.slice(0, archives.length - gone.length);
        const bytes = (some: readonly IsolationArchive[]) => some.reduce((sum, each) => sum + each.bytes, next);
        expect(gone).toEqual(archives.slice(kept.length));
        expect(kept.length).toBeLessThan(ARCHIVES_MAX);
        expect(bytes(kept)).toBeLessThanOrEqual(max);
        const [newestGone] = gone;
        if (newestGone) expect(kept.length + 1 === ARCHIVES_MAX || bytes([...kept, newestGone]) > max).toBe(true);
      },
    ),
    { seed: 5 },
  );
});

it("lists archives newest first, and skips other files", async () => {
  expect(listArchives(join(folder.path, "none"))).toEqual([]);
  for (const number of [2, 3, 1]) writeDescription(folder.path, archiveOf(number));
  writeFileSync(join(folder.path, "half.json"), '{"archiveId":"half"');
  writeFileSync(join(folder.path, "other.json"), JSON.stringify({ ...archiveOf(4), archiveId: "../other" }));
  expect(listArchives(folder.path).map(({ archiveId }) => archiveId)).toEqual(
    [3, 2, 1].map((each) => archiveOf(each).archiveId),
  );
});

it("frees space for another archive, and reports when the disk has none", async () => {
  for (let number = 1; number <= ARCHIVES_MAX; number++) writeDescription(folder.path, archiveOf(number));
  expect(await freeSpace(folder.path, 1)).toBe(1);
  expect(listArchives(folder.path).at(-1)).toEqual(archiveOf(2));
  expect(await freeSpace(folder.path, 2 ** 60)).toBeLessThan(2 ** 60);
  expect(listArchives(folder.path)).toEqual([]);
});
