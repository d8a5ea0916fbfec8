import { TRPCClientError } from "@trpc/client";
import { expect, test, vi } from "vitest";
import type { Administration } from "./administration.ts";
import { applyPlan } from "./apply-plan.ts";

const plan = { planId: "plan-1", version: "4", component: "state-replica" } as const;
const change = { changeId: "plan-1", component: "state-replica", state: "running" };

/** The order breaks off the first time. @param begun what the next manager knows */
function managers(begun: object | null, broken: Error = new TRPCClientError("fetch failed")) {
  const mutate = vi.fn().mockRejectedValueOnce(broken).mockResolvedValue(change);
  const query = vi.fn().mockResolvedValue([{ component: "state-replica", change: begun }]);
  return { mutate, degrees: { applyPlan: { mutate }, list: { query } } as unknown as Administration["degrees"] };
}

test("a plan that the manager started before it crashed is not applied again", async () => {
  const { degrees, mutate } = managers(change);
  expect(await applyPlan(degrees, plan)).toBe(change);
  expect(mutate).toHaveBeenCalledTimes(1);
});

test("a plan that it did not start is applied by its successor", async () => {
  const { degrees, mutate } = managers({ ...change, changeId: "an older one" });
  expect(await applyPlan(degrees, plan)).toBe(change);
  expect(mutate).toHaveBeenCalledTimes(2);
});

test("a refusal is not retried", async () => {
  const refusal = TRPCClientError.from({
    error: { code: -32_009, message: "This plan has expired; plan again.", data: { code: "CONFLICT" } },
  });
  const { degrees, mutate } = managers(null, refusal);
  await expect(applyPlan(degrees, plan)).rejects.toThrow("This plan has expired");
  expect(mutate).toHaveBeenCalledTimes(1);
});
