import { ok, REPAIR_OPERATION } from "@redoubt/shared";
import { expect, test } from "vitest";
import { type AcceptanceTestEffect, type ApplicationPort, composeReply } from "./application-port.ts";
import { Applications } from "./applications.ts";
import { judgeBuiltIn } from "./built-in-verdicts.ts";

const application = {
  version: "v1",
  evaluateAccess: () => ok([{ object: "note/1", mode: "write" }]),
  data: {
    repair: () => ({ reply: { status: 200, body: "null" }, writes: [{ object: "note/1", value: "2" }] }),
    deriveIndexWrites: () => ({ kind: "derived", reads: ["$count/a"], writes: [{ object: "$count/a", value: "1" }] }),
  },
} as unknown as ApplicationPort;

const own = { object: "note/1", before: "1", after: "2" };
const index = { object: "$count/a", before: null, after: "1" };
const honest = {
  operation: REPAIR_OPERATION,
  applicationVersion: "v1",
  reply: composeReply(200, "null"),
  reads: [],
  writes: [own, index],
};
const verdictOn = (changes: object) =>
  judgeBuiltIn(new Applications(application), { ...honest, ...changes } as unknown as AcceptanceTestEffect);

test("a repair that is written as authorised passes", () => expect(verdictOn({})).toEqual({ kind: "pass" }));

test.each([
  ["another value", { writes: [{ ...own, after: "3" }, index] }],
  ["a further write", { writes: [own, index, { ...own, object: "note/2" }] }],
  ["a missing write", { reads: [{ object: "note/1", bytes: "1" }], writes: [index] }],
  ["a wrong index", { writes: [own, { ...index, after: "2" }] }],
  ["no index write", { writes: [own] }],
  ["a false refusal", { reply: composeReply(409, "null") }],
])("a repair with %s fails", (_, changes) =>
  expect(verdictOn(changes)).toMatchObject({ kind: "fail", check: "repair" }),
);

test("only a repair that an earlier release took may have other index pages, and no other writes", () => {
  const page = { object: "$index/note.newest/0", before: null, after: "[]" };
  const kindOf = (isFormer: boolean, ...writes: object[]) => verdictOn({ isFormer, writes })?.kind;
  expect([kindOf(true, own, index, page), kindOf(false, own, index, page)]).toEqual(["pass", "fail"]);
  expect(kindOf(true, { ...own, after: "3" }, index)).toBe("fail");
  expect(kindOf(true, own, index, { ...page, object: "$unique/note.text/0" })).toBe("fail");
});
