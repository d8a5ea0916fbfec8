/** How the regulator handles late attempts. Scripted node agents supply the CPU readings. */
import { expect, test } from "vitest";
import { computing, crowded, type Dispatched, idling, Stage, starving, stopped } from "../../stage.test-support.ts";
import { AttemptTimeouts } from "./attempt-timeouts.ts";
import { OverloadWatch } from "./overload-watch.ts";

function passAlive(stage: Stage, ms: number): void {
  for (let passed = 0; passed < ms; passed += 200) {
    stage.heartbeat();
    stage.pass(200);
  }
}

test("a server that waited for a CPU is not discarded, and its answer counts however late it is", () => {
  const stage = new Stage();
  stage.processor = starving;
  const request = stage.dispatch("alice", { object: "a" });
  passAlive(stage, 9_000);
  expect(stage.factsOf("discardServer")).toEqual([]);
  stage.answerAll(request);
  expect(stage.status(request.exchange)).toBe(200);
});

test("a stopped server is found on the busiest machine, and the request is served elsewhere", () => {
  const stage = new Stage();
  stage.processor = stopped;
  const request = stage.dispatch("alice", { object: "a" });
  passAlive(stage, 3_000);
  expect(stage.factsOf("discardServer")).toMatchObject([
    { server: request.server, detector: "deadline", detail: expect.stringContaining("was stopped") },
  ]);
});

test("a server that ignores a request or a shadow run is detected on the busiest machine, but later", () => {
  const stage = new Stage();
  stage.processor = crowded;
  const request = stage.dispatch("alice", { object: "a" });
  passAlive(stage, 19_000);
  expect(stage.factsOf("discardServer")).toEqual([]);
  passAlive(stage, 6_000);
  expect(stage.factsOf("discardServer")).toMatchObject([{ server: request.server }]);
  const run = stage.shadowRuns.at(-1);
  passAlive(stage, 80_000);
  expect(stage.factsOf("discardServer")[1]).toMatchObject({ server: run?.server, check: "shadow-run" });
});

test("consecutive late requests are one overload event, and fewer are admitted until it ends", () => {
  const stage = new Stage();
  stage.processor = starving;
  const requests = Array.from({ length: 20 }, (_, index) => stage.admit("alice", { object: `a${index}` }));
  passAlive(stage, 3_000);
  expect(stage.factsOf("machineSlow")).toMatchObject([{ operations: ["put"] }]);
  requests.push(stage.admit("bob", { object: "b" }));
  expect(stage.core.logs.L3).toBe(20);
  expect(stage.factsOf("discardServer")).toEqual([]);
  stage.processor = idling;
  for (let next = 0; next < stage.dispatches.length; next++) {
    stage.answerAll(stage.dispatches[next] as Dispatched);
    if (next === stage.dispatches.length - 1) passAlive(stage, 200);
  }
  expect(requests.map((exchange) => stage.status(exchange))).toEqual(requests.map(() => 200));
  passAlive(stage, 31_000);
  expect(stage.factsOf("machineSlowOver")).toHaveLength(1);
  expect(stage.dispatch("bob", { object: "c" }).requestId).toBeDefined();
});

/** Fails the request's attempt and all its shadow runs for this reason. */
function failEverywhere(stage: Stage, reason: "timeout" | "cpu") {
  const request = stage.dispatch("alice", { object: "a" });
  stage.pass(500);
  stage.executionFailed(request, reason);
  const ended = new Set<string | undefined>();
  for (let run = stage.shadowRuns.shift(); run; run = stage.shadowRuns.shift()) {
    // A shadow run is resent until there is a response.
    if (ended.has(run.run)) continue;
    ended.add(run.run);
    passAlive(stage, 600);
    stage.executionFailed(run, reason);
  }
  stage.decide({ kind: "closed", requestId: request.requestId, home: request.ticket.body.home });
  return request;
}

test.each([
  ["with room", idling],
  ["without", starving],
])("a request that hangs wherever it runs is rejected without a block or signature, on machines %s", (_, processor) => {
  const stage = new Stage();
  stage.processor = processor;
  const request = failEverywhere(stage, "timeout");
  expect(stage.status(request.exchange)).toBe(403);
  expect(stage.factsOf("quarantined")).toMatchObject([{ evidence: { blamed: true, spared: true } }]);
  expect([...stage.factsOf("hostBlocked"), ...stage.factsOf("signatureLearned")]).toEqual([]);
  expect(stage.core.isBlocked({ principal: "alice" })).toBe(false);
});

test("a request that uses up its CPU time, alone on machines with spare CPU, is malformed", () => {
  const stage = new Stage();
  stage.processor = computing;
  const request = failEverywhere(stage, "cpu");
  expect(stage.status(request.exchange)).toBe(403);
  expect(stage.factsOf("signatureLearned")).toHaveLength(1);
  expect(stage.core.isBlocked({ principal: "alice" })).toBe(true);
});

test.each([
  ["that their agents did not see", idling],
  ["on a machine without room", starving],
])("what servers say about CPU time proves nothing %s", (_, processor) => {
  const stage = new Stage();
  stage.processor = processor;
  failEverywhere(stage, "cpu");
  expect(stage.core.isBlocked({ principal: "alice" })).toBe(false);
});

test("timeouts follow an operation's latency, between its deadline and a ceiling, and recover", () => {
  const attemptTimeouts = new AttemptTimeouts();
  const limit = () => attemptTimeouts.limitMs("v1", "put", 2_000);
  expect(limit()).toBe(2_000);
  for (let times = 0; times < 20; times++) attemptTimeouts.took("v1", "put", 2_000, 3_000);
  expect(limit()).toBeGreaterThan(3_000);
  expect(attemptTimeouts.limitMs("v2", "put", 2_000)).toBe(2_000);
  for (let times = 0; times < 40; times++) attemptTimeouts.took("v1", "put", 2_000, 60_000);
  expect(limit()).toBe(20_000);
  for (let times = 0; times < 100; times++) attemptTimeouts.took("v1", "put", 2_000, 10);
  expect(limit()).toBe(2_000);
});

test("consecutive late servers are replaced with back-off, unless a request was served", () => {
  const overloadWatch = new OverloadWatch();
  const replacedAt: number[] = [];
  for (let now = 0; now <= 120_000; now += 1_000) if (overloadWatch.mayReplace(now)) replacedAt.push(now);
  expect(replacedAt.length).toBeLessThanOrEqual(7);
  overloadWatch.served();
  expect(overloadWatch.mayReplace(121_000)).toBe(true);
});

test("a previous regulator's overload ends once no request has been late for half a minute", () => {
  const overloadWatch = new OverloadWatch();
  const overAt: number[] = [];
  for (let now = 0; now <= 120_000; now += 1_000) if (overloadWatch.isOver(now)) overAt.push(now);
  expect(overAt).toEqual([30_000]);
});
