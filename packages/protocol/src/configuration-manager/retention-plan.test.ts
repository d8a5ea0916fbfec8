import { expect, test } from "vitest";
import { planRetention } from "./retention-plan.ts";

const limits = { maxAgeMs: 800, maxBytes: null };
const status = { horizon: null, marks: [{ slot: 5, at: 1_000, admittedThrough: 900 }], newestAdmission: 900 };
const planAt = (wall: number, regulatorWall?: number) =>
  planRetention(limits, { status, wall, regulatorWall, windowMs: 400, keepFrom: null, sizes: [] });

test("an idle cluster sets marks, and drops history once both clocks have passed the limit", () => {
  expect(planAt(1_801, 1_801)).toEqual({ markAfter: 5, horizon: 5 });
  expect([planAt(9_000, 1_800), planAt(1_800, 9_000)]).toEqual([{ markAfter: 5 }, { markAfter: 5 }]);
});

test("without the regulator's clock, an idle cluster drops nothing", () => {
  expect(planAt(9_000)).toEqual({});
});
