import { attackFolder } from "@redoubt/application/test";
import { expect, test } from "vitest";

test("every operation is exercised, and no forgery gets through", { timeout: 480_000 }, async () => {
  const report = await attackFolder(import.meta.dirname, { cases: 12 });
  expect(report.neverSucceeded).toEqual([]);
  expect(report.operations.filter(({ rejected, crashed, unstable }) => rejected + crashed > 0 || unstable)).toEqual([]);
  expect(report.survivors).toEqual([]);
  // Forged objects come with fitting indexes and replies, so it is Conduit's own test that catches them.
  const { caughtBy = {} } = report.behaviours.find(({ behaviour }) => behaviour === "wrong-state") ?? {};
  expect(caughtBy["results-in"]).toBeGreaterThan(500);
  expect([caughtBy.index, caughtBy["reply-derived"]]).toEqual([undefined, undefined]);
});
