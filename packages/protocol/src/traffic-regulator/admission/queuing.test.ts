import { expect, test } from "vitest";
import { attestedWork } from "../lifecycle/release/work.ts";
import { Stage } from "../stage.test-support.ts";

/** One request fills the window. */
const NARROW = { windowScale: 1 / 1_024 };

test("a queued request is in no log, and is admitted once even if it was sent twice", () => {
  const stage = new Stage({}, NARROW);
  const first = stage.dispatch("alice", { object: "a" });
  const twins = [1, 2].map(() => stage.admit("bob", { object: "b" }, { key: "k" }));
  expect(stage.core.logs.L3).toBe(1);
  stage.answerAll(first);
  stage.answerAll(stage.dispatches[1] ?? first);
  expect([twins.map((each) => stage.status(each)), stage.dispatches.length]).toEqual([[200, 200], 2]);
});

test("a full queue refuses the heaviest caller, not the latest, and sanctions nobody", () => {
  const stage = new Stage({}, { ...NARROW, pendingRequestsMax: 5 });
  const greedy = [..."abcde"].map((object) => stage.admit("alice", { object }));
  const modest = stage.admit("bob", { object: "f" });
  expect(stage.responses.get(greedy[4] ?? "")).toMatchObject({ status: 429, headers: { "retry-after": "1" } });
  expect([stage.responses.has(modest), stage.core.logs.L1, stage.core.isBlocked({ principal: "alice" })]).toEqual([
    false,
    0,
    false,
  ]);
});

test("a request that waits through an outage gets 503 before its client's timeout", () => {
  const stage = new Stage({}, { ...NARROW, clientDeadlineMs: 400 });
  stage.dispatch("alice", { object: "a" });
  const queued = stage.admit("bob", { object: "b" });
  stage.pass(390);
  expect(stage.status(queued)).toBe(503);
});

test.each([
  ["caller", "alice", undefined],
  ["class", "client", 429],
  ["operation", "put", 429],
] as const)("a rate limit for the %s %s refuses new requests, but no retry", (scope, name, ofBob) => {
  const stage = new Stage({ loadPolicies: [{ scope, name, rate: { limit: 1, seconds: 30 } }] });
  stage.answerAll(stage.dispatch("alice", { object: "a" }, { key: "k" }));
  expect(stage.responses.get(stage.admit("alice", { object: "b" }))).toMatchObject({
    status: 429,
    headers: { "retry-after": "30" },
  });
  expect(stage.status(stage.admit("alice", { object: "a" }, { key: "k" }))).toBe(200);
  expect(stage.responses.get(stage.admit("bob", { object: "c" }))?.status).toBe(ofBob);
});

test("one replica cannot raise a charge", () => {
  expect(attestedWork([{ work: 1e9 }, { work: 700 }, { work: 650 }], 1)).toBe(700);
  expect(attestedWork([{ work: 1e9 }, {}], 1)).toBe(0);
});
