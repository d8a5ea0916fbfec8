import { problemResponse } from "@redoubt/protocol";
import type { RequestId } from "@redoubt/shared";
import { expect, test } from "vitest";
import { outcomeOf } from "./response-counts.ts";

test("a full suspect lane is no server error, unlike every other 503", () => {
  const requestId = "a".repeat(64) as RequestId;
  expect(outcomeOf(problemResponse("overloaded", { requestId }))).toBe("clientErrors");
  expect(outcomeOf(problemResponse("overloaded"))).toBe("serverErrors");
  expect(outcomeOf(problemResponse("below-quorum", { requestId }))).toBe("serverErrors");
});
