import { LOAD_WINDOW_SECONDS } from "@redoubt/shared";
import { expect, test } from "vitest";
import { Scheduler, type Turn } from "./scheduler.ts";

const SETTLED_SECONDS = LOAD_WINDOW_SECONDS + 1;

function cluster() {
  const scheduler = new Scheduler<Turn>();
  let now = 123_456;
  return {
    policies: scheduler.callers.policies,
    /** Each caller sends 20 requests a second. */
    run(seconds: number, ...callers: string[]): void {
      for (const end = now + 1_000 * seconds; now < end; now += 50) {
        for (const caller of callers) {
          const request = { exchange: "", address: "", operation: "any", inputText: "" };
          const turn = scheduler.arrive(request, caller, "client", "", now);
          if (scheduler.limit(turn, now) > 0) continue;
          scheduler.charge(turn, now);
          scheduler.start(turn, turn, now);
          scheduler.end(turn, now);
        }
        scheduler.review(now, { waitMaxMs: 1_000, hasBacklog: false, isSetAside: () => false });
      }
    },
    shop: () => scheduler.callers.report(now).callers.find(({ name }) => name === "shop"),
    operation: () => scheduler.callers.report(now).operations[0],
  };
}

test("a steady rate is reported as it is, however long others have been calling", () => {
  const { run, shop, operation } = cluster();
  run(100, "other");
  run(SETTLED_SECONDS, "other", "shop");
  expect([shop()?.requestsPerSecond, operation()?.requestsPerSecond]).toEqual([20, 40]);
});

test("a caller that is held to a rate is reported at that rate, and the rest as refused", () => {
  const { run, shop, policies } = cluster();
  run(100, "shop");
  policies.configure([{ scope: "caller", name: "shop", rate: { limit: 5, seconds: 1 } }]);
  run(SETTLED_SECONDS + 1, "shop");
  expect(shop()).toMatchObject({ requestsPerSecond: 5, refusedPerSecond: 15 });
});

test("a caller that has stopped is listed without a rate for a minute, and its old requests never count again", () => {
  const { run, shop } = cluster();
  run(10, "shop");
  run(SETTLED_SECONDS);
  expect(shop()).toMatchObject({ requestsPerSecond: 0, costPerSecond: 0 });
  run(1, "shop");
  run(1);
  expect(shop()?.requestsPerSecond).toBe(20 / LOAD_WINDOW_SECONDS);
  run(60);
  expect(shop()).toBeUndefined();
});
