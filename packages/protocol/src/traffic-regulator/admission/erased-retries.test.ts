import { encodeErasurePlan, erasureMarker, type RequestId, ZERO_DIGEST } from "@redoubt/shared";
import { expect, test } from "vitest";
import { Stage } from "../stage.test-support.ts";

const windowMs = 10 * 60_000;

function erase(stage: Stage, requestId: RequestId): void {
  const terms = {
    order: { id: "1", objects: [], principals: [] },
    number: 1,
    at: 1_800_000_000_000,
    slot: 1,
    base: null,
  };
  const counts = { versions: 0, requests: 1, effects: 0, kept: [], isComplete: true };
  const batches = [{ digest: ZERO_DIGEST, erased: ZERO_DIGEST, entries: [{ index: 0, requestId, writes: [] }] }];
  const plan = encodeErasurePlan({ ...terms, ...counts, snapshot: null, inSnapshot: [], batches });
  stage.decide({ kind: "erased", number: 1, plan });
}

const retry = (stage: Stage, key: string): string => stage.admit("alice", { object: key }, { key });

test("a retry of an erased request gets 410 and does not run, also after a restart, and other replies stay", () => {
  const stage = new Stage({}, { windowMs });
  const [, erased] = ["a", "b", "c"].map((key) => {
    const request = stage.dispatch("alice", { object: key }, { key });
    stage.answerAll(request);
    return request.requestId;
  });
  const bodies = (): unknown[] => ["a", "c"].map((key) => stage.responses.get(retry(stage, key))?.bodyText);
  const kept = bodies();
  erase(stage, erased as RequestId);
  for (let start = 0; start < 2; start++) {
    expect(stage.responses.get(retry(stage, "b"))).toMatchObject({
      status: 410,
      bodyText: expect.stringContaining("erased"),
    });
    expect([bodies(), stage.core.lastErasure]).toEqual([kept, 1]);
    stage.restart();
  }
  expect(stage.dispatches.filter(({ ticket }) => ticket.body.requestId === erased).length).toBeLessThanOrEqual(1);
});

test("one member cannot make a verified request's reply count as erased, and t+1 can", () => {
  const stage = new Stage({}, { windowMs });
  const request = stage.dispatch("alice", { object: "a" }, { key: "a" });
  stage.decide(stage.verified(request));
  const reply = erasureMarker({ at: 1, digest: ZERO_DIGEST });
  const statuses = ["state-replica-1", "state-replica-1", "state-replica-2"].map((member) => {
    stage.answer(member, request, { reply });
    return stage.responses.get(request.exchange)?.status;
  });
  expect(statuses).toEqual([undefined, undefined, 410]);
});
