import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { replaceFileCall } from "../../adapters/testing/file-faults.test-support.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { SegmentArchiver } from "./archive-segments.ts";

const DROPPED = "0000000001.segment.dropped";
const KEPT = "0000000002.segment";

function stage(sharedFolder?: string) {
  const scratch = testFolder();
  const [data, folder] = [join(scratch, "data"), sharedFolder ?? join(scratch, "archive")];
  const journal = dataLayout(data).journal("node-1", "state-replica-1");
  mkdirSync(journal, { recursive: true });
  writeFileSync(join(journal, KEPT), "new");
  const archiver = new SegmentArchiver({ data, node: "node-1" });
  const order = () => archiver.order({ server: "state-replica-1", cluster: "bank", folder });
  const target = () => join(folder, readdirSync(folder)[0] ?? "", "state-replica-1");
  return {
    archiver,
    data,
    folder,
    journal,
    drop: (content: string) => writeFileSync(join(journal, DROPPED), content),
    archived: () => readdirSync(target()).map((name) => readFileSync(join(target(), name), "utf8")),
    fails: (problem: string) => vi.waitFor(() => expect(order()).toContain(problem), 10_000),
    succeeds: () => vi.waitFor(() => expect([order(), readdirSync(journal)]).toEqual([null, [KEPT]]), 10_000),
  };
}

test("a segment waits while the folder is missing, and one with the same number does not replace it", async () => {
  const { folder, journal, drop, archived, fails, succeeds } = stage();
  drop("first");
  await fails(`cannot write ${folder}: it does not exist`);
  expect(readdirSync(journal)).toContain(DROPPED);
  mkdirSync(folder);
  await succeeds();
  drop("second");
  await succeeds();
  expect(archived().sort()).toEqual(["first", "second"]);
});

test.each([
  ["its disk is full", Object.assign(new Error("ENOSPC"), { code: "ENOSPC", syscall: "write" })],
  ["differs from what was written", undefined],
])("a segment is kept if the copy fails: %s", async (problem, error) => {
  const { folder, journal, drop, archived, fails, succeeds } = stage();
  mkdirSync(folder);
  drop("history");
  const restore = replaceFileCall("writeFile", async (path) => {
    writeFileSync(path, "hist");
    if (error) throw error;
  });
  await fails(problem);
  expect(readdirSync(journal)).toContain(DROPPED);
  restore();
  await succeeds();
  expect(archived()).toEqual(["history"]);
});

test("a cluster that was restored into another data folder does not write among the original's files", async () => {
  const original = stage();
  mkdirSync(original.folder);
  for (const { drop, succeeds } of [original, stage(original.folder)]) {
    drop("history");
    await succeeds();
  }
  expect(readdirSync(original.folder)).toHaveLength(2);
});

test("a link in the place of a segment is not followed", async () => {
  const { folder, journal, fails } = stage();
  mkdirSync(folder);
  symlinkSync(join(journal, KEPT), join(journal, DROPPED));
  await fails("cannot read");
  expect(readdirSync(folder)).toEqual([]);
});

test("a file, and a folder inside the data folder, are refused", async () => {
  const { archiver, data, folder, journal } = stage();
  symlinkSync(data, folder);
  await expect(archiver.check(folder)).rejects.toThrow("is inside the data folder");
  await expect(archiver.check(join(journal, KEPT))).rejects.toThrow("is not a folder");
});
