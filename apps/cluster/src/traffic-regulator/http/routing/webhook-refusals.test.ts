import { expect, test } from "vitest";
import { WebhookRefusals } from "./webhook-refusals.ts";

function refusedThrice(at: number): WebhookRefusals {
  const refusals = new WebhookRefusals();
  refusals.accepted("payments", 0);
  for (let sent = 0; sent < 3; sent++) refusals.refused("payments", 401, "No signature matches.", at);
  return refusals;
}

test("forgeries just after an accepted webhook are counted, but are no failure", () => {
  expect(refusedThrice(1_000).report(99_000)).toMatchObject([{ count: 3, isFailing: false }]);
});

test.each(["accepted", "secretChanged"] as const)("a failure lasts until %s, or for a day", (end) => {
  const refusals = refusedThrice(60_000);
  expect(refusals.report(3_600_000)).toMatchObject([{ name: "payments", count: 3, status: 401, isFailing: true }]);
  refusals[end]("payments", 3_600_000);
  expect(refusals.report(3_600_000)).toEqual([]);
  expect(refusedThrice(60_000).report(25 * 3_600_000)).toEqual([]);
});
