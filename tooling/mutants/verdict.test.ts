import { expect, test } from "vitest";
import { verdictOf } from "./verdict.mjs";

test.each([
  ["Error: invariant broken: a request id has one record (I4)", true],
  ["ReferenceError: traffic is not defined", false],
  ["TypeError: traffic.contradicts is not a function", false],
])("a mutant that throws %j is caught: %s", (detail, isCaught) => {
  expect(verdictOf({ seeds: 1, seed: 1, invariant: "I11", detail }).isCaught).toBe(isCaught);
});

test("a mutant without a violation is missed", () => {
  expect(verdictOf(undefined).isCaught).toBe(false);
});
