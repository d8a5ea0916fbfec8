import { expect, test } from "vitest";
import { Stage } from "../stage.test-support.ts";

test("the log of an invalid input has no key or number of a sensitive field, and its sender gets both", () => {
  const stage = new Stage();
  const errors = [
    { field: "/allergies/peanut", expected: "at most 5", got: "integer 77" },
    { field: "/ward", expected: "at most 9", got: "integer 12" },
  ];
  const inputProblem = { status: 400, detail: "/allergies/peanut: got integer 77", errors } as const;
  const exchange = stage.admit("alice", {}, { operation: "treat", inputProblem });
  expect(JSON.parse(stage.responses.get(exchange)?.bodyText ?? "")).toMatchObject({ errors });
  expect(stage.journal.at(-1)).toMatchObject({
    detail: "/allergies: expected at most 5; /ward: expected at most 9, got integer 12",
  });
});
