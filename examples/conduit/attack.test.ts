import { type AttackReport, attackFolder } from "@redoubt/application/test";
import { beforeAll, expect, test } from "vitest";

let report: AttackReport;
beforeAll(async () => {
  report = await attackFolder(import.meta.dirname, { cases: 12 });
}, 480_000);

test("every operation is exercised, and no forgery gets through", () => {
  expect(report.neverSucceeded).toEqual([]);
  expect(report.operations.filter(({ crashed, unstable }) => crashed > 0 || unstable)).toEqual([]);
  expect(report.defects).toEqual([]);
  expect(report.survivors).toEqual([]);
  // Forged objects come with fitting indexes and replies, so it is Conduit's own test that catches them.
  const { caughtBy = {} } = report.behaviours.find(({ behaviour }) => behaviour === "wrong-state") ?? {};
  expect(caughtBy["results-in"]).toBeGreaterThan(500);
  expect([caughtBy.index, caughtBy["reply-derived"]]).toEqual([undefined, undefined]);
});

test("second checks catch mistakes, and none that survives lets a user at another's data", () => {
  const mutants = report.acceptanceMutants ?? [];
  const caught = mutants.filter(({ fate }) => fate === "caught");
  expect(caught.length).toBeGreaterThanOrEqual(30);
  expect(caught.filter(({ caughtBy }) => caughtBy.policy).length).toBeGreaterThanOrEqual(15);
  expect(mutants.filter(({ passed }) => passed?.isBreach)).toEqual([]);
});
