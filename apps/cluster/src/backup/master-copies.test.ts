import { expect, test } from "vitest";
import { type MasterRows, masterCopies } from "./master-copies.ts";

const master = (name: string, slot: number, digest = `a${slot}`): MasterRows => ({
  name,
  migrations: ["first"],
  rows: { DecidedSlot: slot },
  applied: JSON.stringify(`(1,${slot},"\\\\x${digest}","2026-01-02 03:04:05+00")`),
});

test("the database that is furthest ahead stands for the others", () => {
  expect(masterCopies([master("a", 9), master("b", 10), master("c", 10)])).toEqual({ a: "b", c: "b" });
});

test.each<[string, MasterRows]>([
  ["another history", master("c", 10, "ff")],
  ["rows that the newest lacks", { ...master("c", 9), rows: { DecidedSlot: 11 } }],
  ["another schema", { ...master("c", 9), migrations: ["first", "second"] }],
  ["no applied slot", { ...master("c", 9), applied: undefined }],
])("a database with %s is saved too", (_what, other) => {
  expect(masterCopies([master("a", 10), master("b", 10), other])).toEqual({ b: "a" });
});
