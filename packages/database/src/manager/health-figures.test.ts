import { expect, test } from "vitest";
import { useTwoManagers } from "../testing/two-managers.test-support.ts";
import type { HealthFigureRow } from "./health-figures.ts";

const managers = useTwoManagers();
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const start = Date.UTC(2026, 0, 2, 3);
const minute = (subject: string, figures: Partial<HealthFigureRow> = {}) => ({
  subject,
  component: "state-replica",
  cpu: null,
  memoryBytes: null,
  diskBytes: null,
  writeMs: null,
  requestMs: null,
  lagMs: null,
  restarts: 0,
  renewals: 0,
  ...figures,
});
const sinceStart = (seconds: number) => managers.other.healthFigures.since(new Date(start), seconds, "state-replica");

test("minutes are aggregated into longer buckets, partial buckets are updated, and old ones are deleted", async () => {
  const { healthFigures } = managers.store;
  const add = (number: number, lagMs: number) =>
    healthFigures.addMinute(new Date(start + number * MINUTE_MS), [
      minute("state-replica-1", { cpu: number / 10, lagMs, restarts: 1 }),
      minute("state-replica-2", { memoryBytes: 2 ** 33 }),
    ]);
  for (let number = 0; number < 5; number++) await add(number, 50 - number);
  await healthFigures.condense(new Date(start + 5 * MINUTE_MS));
  expect(await sinceStart(600)).toMatchObject([
    { cpu: 0.2, lagMs: 50, restarts: 5 },
    { cpu: null, memoryBytes: 2 ** 33 },
  ]);
  for (let number = 5; number < 20; number++) await add(number, number);
  await managers.other.healthFigures.condense(new Date(start + 20 * MINUTE_MS));
  const tens = (await sinceStart(600)).filter(({ subject }) => subject === "state-replica-1");
  expect(tens.map(({ at, lagMs, restarts }) => [(at.getTime() - start) / MINUTE_MS, lagMs, restarts])).toEqual([
    [0, 50, 10],
    [10, 19, 10],
  ]);
  expect(tens[0]?.cpu).toBeCloseTo(0.45);
  expect(await sinceStart(3_600)).toMatchObject([{ restarts: 20 }, { restarts: 0 }]);
  expect(await sinceStart(60)).toHaveLength(40);
  await healthFigures.condense(new Date(start + 8 * HOUR_MS));
  expect([await sinceStart(60), await sinceStart(600)].map(({ length }) => length)).toEqual([0, 4]);
  await healthFigures.condense(new Date(start + 32 * 24 * HOUR_MS));
  expect(await sinceStart(3_600)).toEqual([]);
});

test("the first of two managers to write a minute wins, and queries exclude other components", async () => {
  const at = new Date(start + 40 * 24 * HOUR_MS);
  await managers.store.healthFigures.addMinute(at, [minute("state-replica-1", { cpu: 1 })]);
  await managers.other.healthFigures.addMinute(at, [
    minute("state-replica-1", { cpu: 2 }),
    { ...minute("node-1"), component: "node-agent" },
  ]);
  expect(await managers.store.healthFigures.since(at, 60, "state-replica")).toMatchObject([{ cpu: 1 }]);
  await managers.store.healthFigures.addMinute(at, []);
});
