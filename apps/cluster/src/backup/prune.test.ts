import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { prune } from "./prune.ts";

const scratch = useScratch();
const at = (name: string): string => join(scratch.path, name);
const recorded = (...names: string[]) => names.map((name) => ({ file: at(name), bytes: 4 }));
const left = (): string => readdirSync(scratch.path).sort().join(" ");

beforeEach(() => {
  for (const name of ["a", "b", "c", "new"]) writeFileSync(at(name), "1234");
});

test.each([
  [1, "new"],
  [2, "a new"],
  [4, "a b c new"],
])("keeping %i leaves the most recently written, whatever their names: %s", async (keep, expected) => {
  await prune(recorded("c", "b", "a"), at("new"), keep);
  expect(left()).toBe(expected);
});

test("the new backup is never deleted", async () => {
  await prune(recorded("new", "a"), at("new"), 1);
  expect(left()).toBe("b c new");
});

test("a backup that is gone or truncated does not count as one that is kept", async () => {
  rmSync(at("c"));
  writeFileSync(at("b"), "12");
  expect((await prune(recorded("a", "b", "c"), at("new"), 2)).forgotten).toEqual([at("c"), at("b")]);
  expect(left()).toBe("a b new");
});

test("files that were not recorded, were replaced, or are in another folder stay", async () => {
  rmSync(at("b"));
  symlinkSync("1234", at("b"));
  mkdirSync(at("old"));
  writeFileSync(at("old/x"), "1234");
  await prune(recorded("old/x", "b", "c"), at("new"), 1);
  expect([left(), readdirSync(at("old"))]).toEqual(["a b new old", ["x"]]);
});
