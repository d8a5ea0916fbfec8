import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { inStep } from "./in-step.ts";
import { reportPeriod } from "./report-period.ts";

beforeEach(() => {
  vi.useFakeTimers({ now: 10_300 });
});
afterEach(() => {
  vi.useRealTimers();
});

test("work runs once at each period boundary of the clock, whenever it was started", () => {
  const times: number[][] = [[], []];
  const stops = [inStep(() => times[0]?.push(Date.now()), 1_000)];
  vi.advanceTimersByTime(1_500);
  stops.push(inStep(() => times[1]?.push(Date.now()), 1_000));
  vi.advanceTimersByTime(2_500);
  for (const stop of stops) stop();
  vi.advanceTimersByTime(5_000);
  expect(times).toEqual([
    [11_000, 12_000, 13_000, 14_000],
    [13_000, 14_000],
  ]);
});

test("an early timer does not run the work twice", () => {
  let count = 0;
  const stop = inStep(() => {
    count += 1;
  }, 1_000);
  vi.advanceTimersByTime(700);
  vi.setSystemTime(11_999);
  vi.advanceTimersByTime(1_000);
  vi.advanceTimersByTime(500);
  expect(count).toBe(2);
  stop();
});

test("an idle process reports half as often, but never so rarely that it is suspected", () => {
  let share = 0;
  const times: number[] = [];
  const stop = inStep(
    () => times.push(Date.now()),
    reportPeriod(() => share),
  );
  const pauses = () => times.slice(1).map((time, index) => time - (times[index] ?? 0));
  vi.advanceTimersByTime(30_000);
  expect(pauses().slice(0, 5)).toEqual([1_000, 1_000, 1_000, 1_000, 1_000]);
  expect(pauses().slice(-2)).toEqual([2_000, 2_000]);
  share = 0.5;
  vi.advanceTimersByTime(4_000);
  stop();
  expect(pauses().slice(-2)).toEqual([1_000, 1_000]);
  expect(Math.max(...pauses())).toBe(2_000);
});

test("the interval is not extended on a machine whose timers are late", () => {
  const period = reportPeriod(() => 0);
  for (let count = 0; count < 20; count++) period(0);
  expect([period(0), period(200), period(0)]).toEqual([2_000, 1_000, 1_000]);
});
