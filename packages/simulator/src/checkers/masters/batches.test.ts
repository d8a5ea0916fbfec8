import { expect, test } from "vitest";
import { healthyHistory, invariantsOf, lastOf, otherDigest, tampered } from "../history.test-support.ts";
import { checkBatches } from "./batches.ts";

test("a healthy history passes, and has batches of several entries", () => {
  const changes = healthyHistory().stored.get("state-replica-1") ?? [];
  expect(new Set(changes.map(({ digest }) => digest)).size).toBeLessThan(changes.length - 5);
  expect(checkBatches(healthyHistory())).toEqual([]);
});

test("a stored entry that its batch's decision does not list is found (I4)", () => {
  const history = tampered((draft) => {
    const changes = draft.stored.get("state-replica-1") ?? [];
    const last = changes.at(-1);
    if (last) changes.push({ ...last, replyDigest: otherDigest("a") });
  });
  expect(invariantsOf(checkBatches(history))).toEqual(["I4"]);
});

test("a batch that is verified before a survivor of its epoch is found (I7)", () => {
  const history = tampered((draft) => {
    const { requestId } = lastOf(draft, "transfer");
    for (const decision of [...draft.decisions.values()].flat().flatMap((slot) => slot.decisions))
      if (decision.kind === "settled" && requestId)
        decision.survivors.push({ digest: otherDigest("a"), requestId, attempt: 1 });
  });
  expect(invariantsOf(checkBatches(history))).toEqual(["I7"]);
});

test("a reply that is released before the survivors of its epoch are verified is found (I7)", () => {
  const history = tampered((draft) => {
    for (const change of draft.releases.at(-1)?.changes ?? []) change.precedesSurvivors = true;
  });
  expect(invariantsOf(checkBatches(history))).toEqual(["I7"]);
});
