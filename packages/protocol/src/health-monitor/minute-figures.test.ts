import { expect, test } from "vitest";
import { type HealthSubject, MinuteFigures } from "./minute-figures.ts";

const replica: HealthSubject = { subject: "state-replica-1", component: "state-replica" };
const nothing = { cpu: null, memoryBytes: null, diskBytes: null, writeMs: null, requestMs: null, lagMs: null };
const calm = { ...replica, ...nothing, restarts: 0, renewals: 0 };

test("a counter's figure is its increase, also across a minute boundary", () => {
  const figures = new MinuteFigures();
  figures.takeCounted(replica, "cpu", 1_000, 50_000);
  expect(figures.end()).toEqual([]);
  figures.takeCounted(replica, "cpu", 6_000, 70_000);
  figures.takeCounted(replica, "cpu", 11_000, 90_000);
  expect(figures.end()).toEqual([{ ...calm, cpu: 0.25 }]);
  figures.takeCounted(replica, "cpu", 31_000, 110_000);
  expect(figures.end()).toEqual([{ ...calm, cpu: 1 }]);
  expect(figures.end()).toEqual([]);
});

test("a restarted process does not count backwards", () => {
  const figures = new MinuteFigures();
  figures.takeCounted(replica, "writeMs", 900, 100);
  figures.takeCounted(replica, "writeMs", 930, 110);
  figures.takeCounted(replica, "writeMs", 10, 5);
  figures.takeCounted(replica, "writeMs", 60, 15);
  expect(figures.end()).toEqual([{ ...calm, writeMs: 4 }]);
});

test("gauges report the minute's maximum, and requests the average", () => {
  const figures = new MinuteFigures();
  for (const lagMs of [3, 41, 2]) figures.takeValue(replica, "lagMs", lagMs);
  for (const latencyMs of [10, 20, 60]) figures.takeRequests(replica, latencyMs);
  expect(figures.end()).toEqual([{ ...calm, lagMs: 41, requestMs: 30 }]);
});

test("a restart after an exit is distinguished from a planned replacement", () => {
  const figures = new MinuteFigures();
  for (const [order, name] of [
    ["a", "a.1"],
    ["a", "a.1"],
    ["a", "a.2"],
    ["a", "a.3"],
    ["b", "b.1"],
  ] as const)
    figures.takeProcess(replica, order, name);
  expect(figures.end()).toEqual([{ ...calm, restarts: 2, renewals: 1 }]);
  figures.takeProcess(replica, "b", "b.1");
  expect(figures.end()).toEqual([]);
});

test("negative and non-finite values are ignored", () => {
  const figures = new MinuteFigures();
  for (const value of [Number.NaN, Number.POSITIVE_INFINITY, -1]) {
    figures.takeValue(replica, "diskBytes", value);
    figures.takeRequests(replica, value);
    figures.takeCounted(replica, "cpu", value, 1);
  }
  expect(figures.end()).toEqual([]);
});

test("removed subjects are forgotten, and the number tracked is bounded", () => {
  const figures = new MinuteFigures();
  for (let number = 1; number <= 600; number++)
    figures.takeValue({ ...replica, subject: `state-replica-${number}` }, "lagMs", 1);
  expect(figures.end()).toHaveLength(500);
  figures.keep(new Set(["state-replica-7"]));
  figures.takeValue({ ...replica, subject: "state-replica-600" }, "lagMs", 1);
  expect(figures.end()).toHaveLength(1);
});
