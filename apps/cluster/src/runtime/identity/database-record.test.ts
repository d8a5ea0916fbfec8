import { expect, test } from "vitest";
import { stampProblem } from "./database-record.ts";

const owner = { data: "", cluster: "ours", name: "manager" } as const;
const stamp = { cluster: "ours", database: "manager", id: "a", revision: 5 };
const record = { stamp };

test.each([
  ["a new cluster", undefined, "empty"],
  ["an upgraded cluster", {}, "older-schema"],
  ["a restored cluster", {}, "unstamped"],
  ["a host that has just joined", {}, stamp],
  ["a host that was down", record, { ...stamp, revision: 6 }],
] as const)("the database of %s is accepted", (_name, known, found) => {
  expect(stampProblem(owner, known, found)).toBeUndefined();
});

test.each([
  ["it is empty", {}, "empty"],
  ["it was emptied", record, "unstamped"],
  ["it was emptied", record, "older-schema"],
  ["it belongs to the cluster theirs", undefined, { ...stamp, cluster: "theirs" }],
  ["it is a copy of the database auth", record, { ...stamp, database: "auth" }],
  ["another copy of this cluster", record, { ...stamp, id: "b", revision: 6 }],
  ["it is an older copy", record, { ...stamp, revision: 4 }],
] as const)("a database is refused because %s", (reason, known, found) => {
  expect(stampProblem(owner, known, found)).toContain(reason);
});
