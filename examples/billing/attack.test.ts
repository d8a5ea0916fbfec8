import { attackFolder } from "@redoubt/application/test";
import { expect, test } from "vitest";

test("no forgery gets through, and no mistake lets a user at another's data", { timeout: 480_000 }, async () => {
  const { neverSucceeded, operations, survivors, acceptanceMutants } = await attackFolder(import.meta.dirname, {
    cases: 12,
  });
  expect([neverSucceeded, survivors]).toEqual([[], []]);
  expect(operations.filter(({ rejected, crashed }) => rejected + crashed > 0)).toEqual([]);
  const caught = acceptanceMutants?.filter(({ fate }) => fate === "caught") ?? [];
  expect(caught.length).toBeGreaterThanOrEqual(30);
  // A mistake that forgets to hide an invoice needs no catching: the policy makes it count as absent.
  expect(caught.filter(({ caughtBy }) => caughtBy.policy).length).toBeGreaterThanOrEqual(11);
  expect(acceptanceMutants?.filter(({ passed }) => passed?.isBreach)).toEqual([]);
});
