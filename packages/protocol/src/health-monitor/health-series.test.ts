import { expect, test } from "vitest";
import { HEALTH_RANGES, type HealthRange, type HealthRow, seriesOf, stepsOf } from "./health-series.ts";

const noon = Date.UTC(2026, 0, 2, 12, 0, 30);
const unknown = { cpu: null, memoryBytes: null, diskBytes: null, writeMs: null, requestMs: null, lagMs: null };

test.each(Object.keys(HEALTH_RANGES) as HealthRange[])("%s ends with the last complete step", (range) => {
  const { from, step, count } = stepsOf(range, noon);
  expect(from % step).toBe(0);
  expect(from + count * step).toBe(Math.floor(noon / 1_000 / step) * step);
  expect(count).toBeLessThanOrEqual(720);
});

test("a step without data is a gap, in the middle and at both ends", () => {
  const steps = { from: 600, step: 60, count: 5 };
  const row = (subject: string, second: number, cpu: number): HealthRow => ({
    subject,
    ...unknown,
    at: second * 1_000,
    cpu,
  });
  const rows = [row("node-10", 660, 0.5), row("node-2", 660, 0.1), row("node-10", 780, 0.25), row("node-2", 900, 1)];
  const series = seriesOf([...rows, row("node-2", 540, 1)], steps);
  expect(series.map(({ subject, cpu }) => [subject, cpu])).toEqual([
    ["node-2", [null, 0.1, null, null, null]],
    ["node-10", [null, 0.5, null, 0.25, null]],
  ]);
  expect(series[0]?.lagMs).toEqual([null, null, null, null, null]);
  expect(seriesOf([], steps)).toEqual([]);
});
