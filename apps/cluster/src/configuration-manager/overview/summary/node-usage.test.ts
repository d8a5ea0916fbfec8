import { expect, test } from "vitest";
import { usageOf } from "./node-usage.ts";

const host = { load: 0, memoryFreeBytes: 3, memoryTotalBytes: 4 };

test("a busy CPU and a full disk are high", () => {
  expect(usageOf({ state: "up", host: { ...host, cpu: 1 }, disk: { usedBytes: 2 ** 34, freeBytes: 0 } })).toMatchObject(
    {
      cpu: { share: 1, isHigh: true },
      memory: { share: 0.25, isHigh: false },
      disk: { share: 1, isHigh: true },
    },
  );
});

test("what an agent has not measured yet is unknown, as are the last figures of a node that is down", () => {
  expect(usageOf({ state: "up", host })).toMatchObject({
    cpu: null,
    disk: null,
  });
  expect(usageOf({ state: "down", host }).memory).toBeNull();
});
