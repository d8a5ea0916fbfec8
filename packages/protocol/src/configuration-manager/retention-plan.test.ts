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

test.each([
  { begun: [0, 0, 0], keepFrom: null, horizon: 7 },
  { begun: [6, 6, 0], keepFrom: null, horizon: 6 },
  { begun: [5, 0, 0], keepFrom: null, horizon: 7 },
  { begun: [6, 6, 6], keepFrom: 1_100, horizon: 5 },
])("a snapshot that most replicas have begun is used if it is allowed: %j", ({ begun, keepFrom, horizon }) => {
  const marks = [5, 6, 7].map((slot) => ({ slot, at: 500 + 100 * slot, admittedThrough: 900 }));
  const sizes = begun.map((slot) => ({ horizon: 0, bytes: 1, mark: 7, bytesSinceMark: 0, begun: slot }));
  const facts = { status: { ...status, marks }, wall: 9_000, regulatorWall: 9_000, windowMs: 400, keepFrom, sizes };
  expect(planRetention(limits, facts).horizon).toBe(horizon);
});
