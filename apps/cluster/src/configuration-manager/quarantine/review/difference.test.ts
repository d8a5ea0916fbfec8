import type { ContractJson } from "@redoubt/application/internal";
import { splitMismatch, withMismatch } from "@redoubt/shared";
import { expect, test } from "vitest";
import { checkedFieldOf, differenceOf, shownMismatch } from "./difference.ts";
import { MASK } from "./quarantine-payload.ts";

const contracts = [
  { objects: { user: { confidential: [{ field: "card" }], schema: { properties: { text: {} } } } } },
] as unknown as ContractJson[];
const values = { expected: '"Smith&Sons"', actual: '"Smith&amp;Sons"' };

test.each([
  [
    "conserves",
    "the sum over account objects must be 2, not 52",
    { field: "sum over account objects", expected: "2", actual: "52" },
  ],
  [
    "results-in",
    "field name of user/7 does not have the expected value",
    { field: "name of user/7", expected: null, actual: null },
  ],
  ["own-check", "name must not change", null],
])("the detail of %s", (check, detail, difference) => {
  expect(differenceOf({ check, detail })).toEqual(difference);
});

test.each([
  ["user/7", ["name"], false, "name of user/7", values.actual],
  ["user/7", ["card", "4111"], false, "card of user/7", MASK],
  ["user/7", ["card"], true, "card of user/7", values.actual],
  ["reply", ["text"], false, "text of reply", MASK],
  ["reply", ["text", "peanut"], false, `text.${MASK} of reply`, MASK],
  ["$credential/7", [], true, "$credential/7", MASK],
])("a mismatch in %s at %j, unmasked: %s", (object, path, unmask, field, actual) => {
  expect(shownMismatch({ object, path, ...values }, contracts, unmask)).toMatchObject({ field, actual });
});

test("no value stays in a detail, even if the mismatch was truncated", () => {
  const mismatch = { object: "user/7", path: ["name"], ...values };
  const text = withMismatch("wrong", mismatch);
  expect(splitMismatch(text)).toEqual({ detail: "wrong", mismatch });
  expect(splitMismatch(text.slice(0, -3))).toEqual({ detail: "wrong" });
});

test.each([
  ["reply-schema", "reply: /amount: at least 1 expected, got integer -5", "amount of the reply"],
  ["object-schema", "claim/7: /payee/iban: text expected, got null", "payee.iban of claim/7"],
  ["policy", "user:7 may not change member/7 (policy member.change); it changes role", "role"],
  ["only-changes", "field role of user/7 must not change", "role of user/7"],
  ["conserves", "the sum over account objects must be 2, not 52", undefined],
])("the offending field of %s", (check, detail, field) => {
  expect(checkedFieldOf({ check, detail })).toBe(field);
});
