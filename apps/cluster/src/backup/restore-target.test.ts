import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { checkTarget, RestoreTarget } from "./restore-target.ts";
import { put } from "./stored-cluster.test-support.ts";

const scratch = useScratch();
const at = (name: string): string => join(scratch.path, name);
const everything = (): string[] => readdirSync(scratch.path, { recursive: true }).map(String).sort();

/** The data folder is a link, and so is its folder `nodes`. */
beforeEach(() => {
  for (const folder of ["volume/lost+found", "disk/node-1"]) mkdirSync(at(folder), { recursive: true });
  symlinkSync(at("volume"), at("data"));
  symlinkSync(at("disk"), at("volume/nodes"));
});

function restoreSomething(data = at("data")): RestoreTarget {
  const target = new RestoreTarget(data);
  for (const name of ["secrets/user-key", "nodes/node-1/state-replica-1/journal/1", "nodes/node-2/x"])
    put(data, name, "x");
  return target;
}

test("a prepared folder is filled in place, and is marked as incomplete until the end", async () => {
  const target = restoreSomething();
  expect(existsSync(at("data/restore-incomplete"))).toBe(true);
  expect(() => checkTarget(at("data"))).toThrow("another restore");
  await target.commit([at("data/nodes/node-2")]);
  expect(readdirSync(at("volume")).sort()).toEqual(["lost+found", "nodes", "secrets"]);
  expect([lstatSync(at("data")).isSymbolicLink(), existsSync(at("disk/node-2/x"))]).toEqual([true, true]);
  expect(() => checkTarget(at("data"))).toThrow("is not empty");
});

test.each(["data", "new/deep/data"])("a failed restore into %s leaves everything as it was", (name) => {
  const before = everything();
  restoreSomething(at(name)).undo();
  expect(everything()).toEqual(before);
});

function killRestore(): void {
  restoreSomething();
  const marker = at("data/restore-incomplete");
  writeFileSync(marker, JSON.stringify({ ...JSON.parse(readFileSync(marker, "utf8")), startTicks: -1 }));
}

test("the next restore cleans up after a killed one, and keeps the prepared folders", () => {
  const before = everything();
  killRestore();
  new RestoreTarget(at("data")).undo();
  expect(everything()).toEqual(before);
});

test("that clean-up does not delete a file that somebody has added", () => {
  killRestore();
  put(at("data"), "notes.txt", "mine");
  expect(() => new RestoreTarget(at("data"))).toThrow("it contains notes.txt");
  expect(readFileSync(at("data/notes.txt"), "utf8")).toBe("mine");
});

test("a dangling link and a link loop are refused by name", () => {
  symlinkSync(at("nowhere"), at("dangling"));
  expect(() => checkTarget(at("dangling/data"))).toThrow(`${at("dangling")} is a broken symbolic link`);
  symlinkSync(at("volume"), at("disk/loop"));
  expect(() => checkTarget(at("data"))).toThrow("nodes/loop leads to");
});

test("that clean-up works after somebody has deleted a prepared folder", () => {
  killRestore();
  rmSync(at("disk/node-1"), { recursive: true });
  new RestoreTarget(at("data")).undo();
  expect(readdirSync(at("disk"))).toEqual([]);
});

test("a marker that a power cut has left empty is refused by name, and nothing is deleted", () => {
  killRestore();
  writeFileSync(at("data/restore-incomplete"), "");
  const before = everything();
  expect(() => new RestoreTarget(at("data"))).toThrow("restore-incomplete is damaged");
  expect(everything()).toEqual(before);
});
