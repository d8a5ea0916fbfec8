import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { FileFollower, type Position } from "./file-follower.ts";

let folder: string;
let file: string;
let lines: string[];
let tooLong: number;
let skipped: number;
let open: FileFollower[];

beforeEach(() => {
  folder = testFolder();
  file = join(folder, "eve.json");
  [lines, tooLong, skipped, open] = [[], 0, 0, []];
});
afterEach(async () => {
  for (const follower of open) await follower.close();
});

function follow(position?: Position): FileFollower {
  const follower = new FileFollower({
    file,
    position,
    onLine: (line) => lines.push(line),
    onTooLong: () => tooLong++,
    onSkipped: (bytes) => {
      skipped += bytes;
    },
  });
  open.push(follower);
  return follower;
}

async function readAll(follower: FileFollower): Promise<string[]> {
  while (await follower.poll(64 * 1024));
  return lines.splice(0);
}

test("skips existing content, and reads appended data once, in complete lines", async () => {
  writeFileSync(file, "old\n");
  const follower = follow();
  expect(await readAll(follower)).toEqual([]);
  appendFileSync(file, "one\ntw");
  expect(await readAll(follower)).toEqual(["one"]);
  appendFileSync(file, "o\n\nthree\n");
  expect(await readAll(follower)).toEqual(["two", "three"]);
});

test("a file that appears later is read from its start", async () => {
  const follower = follow();
  expect(await readAll(follower)).toEqual([]);
  expect(follower.position).toBeUndefined();
  writeFileSync(file, "one\n");
  expect(await readAll(follower)).toEqual(["one"]);
});

test("a renamed file is read to its end, then the new one of that name", async () => {
  writeFileSync(file, "");
  const follower = follow();
  await readAll(follower);
  appendFileSync(file, "one\n");
  renameSync(file, `${file}.1`);
  appendFileSync(`${file}.1`, "two\nthree");
  writeFileSync(file, "four\n");
  expect(await readAll(follower)).toEqual(["one", "two", "three", "four"]);
});

test("a renamed file is followed until its writer has switched to the new one", async () => {
  writeFileSync(file, "");
  const follower = follow();
  await readAll(follower);
  renameSync(file, `${file}.1`);
  writeFileSync(file, "");
  await readAll(follower);
  appendFileSync(`${file}.1`, "late\n");
  appendFileSync(file, "new\n");
  expect(await readAll(follower)).toEqual(["late", "new"]);
});

test("an unfinished line of the old file does not swallow the first line of the new one", async () => {
  writeFileSync(file, "");
  const follower = follow();
  await readAll(follower);
  appendFileSync(file, Buffer.alloc(512 * 1024, "x"));
  await readAll(follower);
  renameSync(file, `${file}.1`);
  writeFileSync(file, "first\nhal");
  expect(await readAll(follower)).toEqual(["first"]);
  await follower.close();
  rmSync(file);
  writeFileSync(file, "second\n");
  expect(await readAll(follower)).toEqual(["second"]);
});

test("a file that is truncated, or rewritten with more content, is read from its start", async () => {
  writeFileSync(file, "started 1\n");
  const follower = follow();
  await readAll(follower);
  appendFileSync(file, "one\n");
  expect(await readAll(follower)).toEqual(["one"]);
  copyFileSync(file, `${file}.1`);
  truncateSync(file);
  appendFileSync(file, "two\n");
  expect(await readAll(follower)).toEqual(["two"]);
  writeFileSync(file, "started 2\nthree\nfour\n");
  expect(await readAll(follower)).toEqual(["started 2", "three", "four"]);
});

test("a new follower resumes at the saved position, even if the file was renamed meanwhile", async () => {
  writeFileSync(file, "old\n");
  const first = follow();
  appendFileSync(file, "");
  await readAll(first);
  appendFileSync(file, "one\nhal");
  expect(await readAll(first)).toEqual(["one"]);
  const { position } = first;
  await first.close();
  appendFileSync(file, "f\n");
  expect(await readAll(follow(position)), "the same file").toEqual(["half"]);
  renameSync(file, `${file}.1`);
  writeFileSync(file, "two\n");
  expect(await readAll(follow(position)), "under another name").toEqual(["half", "two"]);
  rmSync(`${file}.1`);
  expect(await readAll(follow(position)), "gone").toEqual(["two"]);
});

/** Follows the file to its end and stops. Then writes other files, each a second after the one before. */
async function whileDown(change: () => void, files: Record<string, string>): Promise<string[]> {
  writeFileSync(`${file}.9`, "ancient\n");
  utimesSync(`${file}.9`, 1, 1);
  writeFileSync(file, "read\n");
  utimesSync(file, 2, 2);
  const first = follow();
  await readAll(first);
  await first.close();
  change();
  for (const [index, [suffix, text]] of Object.entries(files).entries()) {
    appendFileSync(`${file}${suffix}`, text);
    utimesSync(`${file}${suffix}`, 3 + index, 3 + index);
  }
  return readAll(follow(first.position));
}

test.for([
  [".3", ".2", ".1"],
  ["-20260101", "-20260102", "-20260103"],
] as const)("several rotations while nothing follows the file lose no line: %s", async ([own, second, third]) => {
  const files = { [own]: "one\n", [second]: "two\n", ".bak": "foreign\n", [third]: "three\n", "": "four\n" };
  expect(await whileDown(() => renameSync(file, `${file}${own}`), files)).toEqual(["one", "two", "three", "four"]);
});

test("a rotated file is read although the newest is still empty", async () => {
  expect(await whileDown(() => renameSync(file, `${file}.2`), { ".1": "one\n", "": "" })).toEqual(["one"]);
});

test("if the followed file is gone, the later ones are read, and compressed ones count as skipped", async () => {
  const files = { ".2.gz": "12345", ".1": "one\n", "": "two\n" };
  expect(await whileDown(() => rmSync(file), files)).toEqual(["one", "two"]);
  expect(skipped).toBe(5);
});

test("after a copy and truncation, the rest of the copy is read", async () => {
  const files = { ".2": "read\none\n", ".1": "two\n", "": "three\n" };
  expect(await whileDown(() => truncateSync(file), files)).toEqual(["one", "two", "three"]);
});

test("an overlong line uses bounded memory, and the next line is read", async () => {
  writeFileSync(file, "");
  const follower = follow();
  await readAll(follower);
  for (let count = 0; count < 16; count++) appendFileSync(file, Buffer.alloc(64 * 1024, "x"));
  appendFileSync(file, "\nafter\n");
  expect(await readAll(follower)).toEqual(["after"]);
  expect(tooLong).toBe(1);
});

test("a burst of 100 MB is read in chunks without loss", async () => {
  writeFileSync(file, "");
  const follower = follow();
  await readAll(follower);
  const megabyte = `${"x".repeat(999)}\n`.repeat(1_000);
  for (let count = 0; count < 100; count++) appendFileSync(file, megabyte);
  const portion = 512 * 1024;
  let looks = 0;
  let read = 0;
  for (let hasMore = true; hasMore; looks++) {
    hasMore = await follower.poll(portion);
    expect(lines.length * 1_000).toBeLessThanOrEqual(portion + 1_000);
    read += lines.splice(0).length;
  }
  expect(read).toBe(100_000);
  expect(looks).toBeGreaterThan(100);
});

test("an excessive backlog is skipped and reported", async () => {
  writeFileSync(file, "");
  const follower = follow();
  await readAll(follower);
  const farBytes = 300 * 1024 * 1024;
  // A sparse file, which uses no disk space.
  truncateSync(file, farBytes);
  appendFileSync(file, "\nlast\n");
  await follower.poll(1);
  expect(skipped).toBe(farBytes + 6 - 256 * 1024 * 1024);
});

test("a path that is not a regular file is refused without blocking", async () => {
  mkdirSync(file);
  await expect(follow().poll(1)).rejects.toThrow("is not a regular file");
});
