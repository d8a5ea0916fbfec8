import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useScratch } from "../testing/scratch.test-support.ts";
import { limitLog } from "./log-files.ts";

const scratch = useScratch();

test("a large log is rotated while it is being written, and the previous rotation is dropped", async () => {
  const path = join(scratch.path, "server.log");
  const descriptor = openSync(path, "a");
  const read = (): string[] => [path, `${path}.1`].map((file) => readFileSync(file, "utf8"));
  expect(await limitLog(path, 10)).toBe(false);
  writeSync(descriptor, "first, long\n");
  expect(await limitLog(path, 10)).toBe(true);
  writeSync(descriptor, "second\n");
  expect(await limitLog(path, 10)).toBe(false);
  expect(read()).toEqual(["second\n", "first, long\n"]);
  writeSync(descriptor, "third\n");
  expect(await limitLog(path, 10)).toBe(true);
  expect(read()).toEqual(["", "second\nthird\n"]);
  closeSync(descriptor);
  expect(await limitLog(join(scratch.path, "none.log"))).toBe(false);
});
