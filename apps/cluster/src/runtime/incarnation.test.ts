import { expect, it } from "vitest";
import { processIncarnation, startedAtOf } from "./incarnation.ts";

it("an incarnation name contains the start time", () => {
  const at = Date.UTC(2026, 11, 21, 7, 30);
  expect(startedAtOf(processIncarnation("mxwtytva", at, 12))).toBe(at);
  expect(startedAtOf("")).toBeUndefined();
  expect(startedAtOf("1")).toBeUndefined();
});
