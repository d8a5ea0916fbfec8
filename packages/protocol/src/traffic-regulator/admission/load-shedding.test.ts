import { expect, test } from "vitest";
import { LoadShedding } from "./load-shedding.ts";

/** Whether a request is refused after half a second with so many answers. */
function isExcess(answered: number, pending: number, pendingOfClient?: number): boolean {
  const shedding = new LoadShedding();
  shedding.isExcess(0, 7, 0, undefined);
  return shedding.isExcess(500, 7 + answered, pending, pendingOfClient);
}

test("requests beyond half a second of work are refused, but never the first 256", () => {
  expect([isExcess(1_000, 999), isExcess(1_000, 1_000)]).toEqual([false, true]);
  expect([isExcess(10, 255), isExcess(10, 256)]).toEqual([false, true]);
});

test("a client with few pending requests is still admitted", () => {
  expect([isExcess(10, 5_000, 15), isExcess(10, 5_000, 16)]).toEqual([false, true]);
});

test("nothing is refused during an outage, so that a failover stays invisible", () => {
  expect(isExcess(0, 5_000)).toBe(false);
});
