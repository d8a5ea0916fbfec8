import type { RequestId, ReviewDecision, ReviewEffects } from "@redoubt/shared";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { convertCheckpoint } from "../migration/index.ts";
import { application } from "../stage-cast.test-support.ts";
import { configurationOf, type Dispatched, fails, SERVERS, Stage } from "../stage.test-support.ts";

const MANAGER = "configuration-manager-1";
const INPUT = { object: "a" };
const DAY_MS = 86_400_000;

/** Alice's request has been rejected. */
class Rejection {
  readonly stage: Stage;
  readonly requestId: RequestId;
  #serial = 1;

  constructor(stage = new Stage()) {
    this.stage = stage;
    const attempt = stage.dispatch("alice", INPUT, { key: "first" });
    this.requestId = attempt.requestId;
    this.fail(attempt);
  }

  fail(attempt: Dispatched): void {
    const { stage } = this;
    stage.answerAll(attempt, { verdict: fails() });
    for (let run = stage.shadowRuns.shift(); run; run = stage.shadowRuns.shift()) stage.shadowVerdicts(run, fails());
    stage.decide({ kind: "closed", requestId: attempt.requestId, home: attempt.ticket.body.home });
    const version = ++this.#serial;
    const executionServers = SERVERS.map((server) => ({ server, incarnation: `${version}`, publicKey: server }));
    stage.message(MANAGER, configurationOf({ version, executionServers }));
  }

  order(action: object): void {
    this.stage.message(MANAGER, { kind: "quarantineOrder", order: `${++this.#serial}/ada`, action } as never);
  }

  decide(decision: ReviewDecision, previewId?: string): void {
    this.order({ kind: "decide", decision, previewId });
  }

  preview(): ReviewEffects {
    const decision = { kind: "release", requestIds: [this.requestId], rerun: true } as const;
    this.stage.message(MANAGER, { kind: "regulatorQuestion", query: "q", question: { about: "effects", decision } });
    const answer = this.stage.sentOf("regulatorAnswer").at(-1)?.message;
    if (answer?.kind !== "regulatorAnswer" || !answer.effects) throw new Error("the regulator sent no effects");
    return answer.effects;
  }

  run(requestId = this.requestId): Dispatched {
    this.decide({ kind: "release", requestIds: [requestId], rerun: true });
    this.stage.pass(50);
    return this.stage.dispatches.at(-1) as Dispatched;
  }

  /** Passes the shadow run that a new request of Alice needs, and returns its attempt. */
  send(key: string, input = INPUT): Dispatched {
    const { stage } = this;
    stage.admit("alice", input, { key });
    for (let run = stage.shadowRuns.shift(); run; run = stage.shadowRuns.shift())
      stage.shadowVerdicts(run, { kind: "pass" });
    stage.pass(50);
    return stage.dispatches.at(-1) as Dispatched;
  }

  retry(): string {
    return this.stage.admit("alice", INPUT, { key: "first" });
  }

  poll(clientId = "alice"): Record<string, unknown> {
    const exchange = `poll-${++this.#serial}`;
    this.stage.input({ kind: "lookUp", exchange, clientId, address: "127.9.0.1", requestId: this.requestId });
    return JSON.parse(this.stage.responses.get(exchange)?.bodyText ?? "{}");
  }

  expectReplyOf(run: Dispatched): void {
    const { requestId, stage } = this;
    expect(this.poll()).toMatchObject({ requestId, runId: run.requestId, state: "verified", body: { done: true } });
    expect(stage.responses.get(this.retry())).toMatchObject({
      status: 200,
      headers: { "idempotent-replayed": "true", "redoubt-request-id": run.requestId },
    });
  }
}

describe("the sender of a rejected request that a reviewer runs", () => {
  test("sees it pending and then gets its reply, by a poll or a retry", () => {
    const rejection = new Rejection();
    const { stage, requestId } = rejection;
    rejection.decide({ kind: "reject", requestIds: [requestId] });
    rejection.decide({ kind: "reopen", requestIds: [requestId] });
    const run = rejection.run();
    expect(rejection.poll()).toMatchObject({ state: "pending", runId: run.requestId });
    const waiting = rejection.retry();
    expect(stage.status(waiting)).toBeUndefined();
    stage.answerAll(run);
    expect(stage.status(waiting)).toBe(200);
    rejection.expectReplyOf(run);
    expect(rejection.poll("bob")).toMatchObject({ status: 404 });
    expect(stage.factsOf("quarantineChanged").at(-1)).toMatchObject({ requestId, runsAs: run.requestId });
  });

  test.each(["journal", "checkpoint"])("gets it after a restart from the %s", (source) => {
    const rejection = new Rejection();
    const run = rejection.run();
    rejection.stage.answerAll(run);
    rejection.stage.restart(source === "journal" ? undefined : rejection.stage.checkpoint());
    rejection.expectReplyOf(run);
  });

  test("gets it after a restart from a checkpoint of release 0.4.0, which has plain IDs and no links", () => {
    const stage = new Stage();
    const { deriveKey } = stage;
    stage.deriveKey = undefined;
    stage.restart();
    const rejection = new Rejection(stage);
    const run = rejection.run();
    rejection.stage.answerAll(run);
    const { parts, through } = rejection.stage.checkpoint();
    const main = Buffer.from(parts[0] ?? []);
    main.write('"otherName"', main.indexOf('"laterRuns"'));
    stage.deriveKey = deriveKey;
    stage.restart({ through, parts: convertCheckpoint(nodeHasher, [main, ...parts.slice(1)]) });
    rejection.expectReplyOf(run);
  });

  test("gets it from a standby that took over before it had copied the decision", () => {
    const rejection = new Rejection();
    const { stage } = rejection;
    const copied = stage.journal.length;
    const run = rejection.run();
    stage.journal.length = copied;
    stage.restart();
    stage.decide(stage.verified(run));
    stage.answerAll(run);
    rejection.expectReplyOf(run);
    expect(rejection.preview().runs).toEqual([]);
  });

  test("gets it while blocked, and nothing else", () => {
    const rejection = new Rejection();
    const { stage, requestId } = rejection;
    const run = rejection.run();
    stage.answerAll(run);
    rejection.decide({ kind: "reopen", requestIds: [requestId] });
    expect(stage.status(stage.admit("alice", { object: "b" }, { key: "other" }))).toBe(403);
    rejection.expectReplyOf(run);
  });

  test("gets the reply of the second run if the first has failed", () => {
    const rejection = new Rejection();
    const first = rejection.run();
    rejection.fail(first);
    expect(rejection.poll()).toMatchObject({ state: "rejected", runId: first.requestId });
    expect(rejection.stage.status(rejection.retry())).toBe(403);
    const second = rejection.run(first.requestId);
    rejection.stage.answerAll(second);
    rejection.expectReplyOf(second);
  });

  test("gets it from the replicas once it has left the cache, and 410 after the window", () => {
    const rejection = new Rejection(new Stage({}, { verifiedInMemoryMax: 1 }));
    const { stage } = rejection;
    const run = rejection.run();
    stage.answerAll(run);
    stage.answerAll(rejection.send("other", { object: "b" }));
    expect(rejection.poll()).toMatchObject({ status: 404 });
    const dispatched = stage.dispatches.length;
    const retry = rejection.retry();
    stage.decide(stage.verified(run));
    stage.answerAll(run);
    expect([stage.status(retry), stage.dispatches.length]).toEqual([200, dispatched]);
    stage.now += 2 * DAY_MS;
    stage.heartbeat();
    stage.input({ kind: "tick" });
    expect(stage.core.describe(run.requestId)).toBeUndefined();
    expect(stage.status(rejection.retry())).toBe(410);
    expect(rejection.preview().runs).toEqual([]);
  });
});

test("a blocked sender gets the reply of its held request after the release", () => {
  const stage = new Stage();
  const rule = { id: "all", name: "all", revision: 1, expression: "a", action: "hold", holdMs: 60_000 } as const;
  stage.message(MANAGER, configurationOf({ version: 2, rules: [rule] }));
  const retry = (): number | undefined => stage.status(stage.admit("alice", INPUT, { key: "first" }));
  expect(retry()).toBe(202);
  const requestId = stage.factsOf("quarantined")[0]?.requestId as RequestId;
  const actions = [
    { kind: "block", principal: "alice", reason: "by hand" },
    { kind: "release", requestId, rerun: false },
  ] as const;
  for (const action of actions) stage.message(MANAGER, { kind: "quarantineOrder", order: action.kind, action });
  stage.message("state-master-1", { kind: "outcomes", outcomes: [{ requestId, outcome: { kind: "unknown" } }] });
  stage.answerAll(stage.dispatches.at(-1) as Dispatched);
  expect([stage.core.isBlocked({ principal: "alice" }), retry()]).toEqual([true, 200]);
});

test("a preview says that the sender has sent the same again, and an earlier preview runs nothing", () => {
  const rejection = new Rejection();
  const { stage, requestId } = rejection;
  rejection.decide({ kind: "release", requestIds: [requestId], rerun: false });
  const earlier = rejection.preview();
  expect(earlier.resent).toEqual([]);
  const again = rejection.send("second");
  expect(rejection.preview().resent).toEqual([{ requestId, as: again.requestId, state: "pending" }]);
  stage.answerAll(again);
  stage.restart(stage.checkpoint());
  expect(rejection.preview().resent).toEqual([{ requestId, as: again.requestId, state: "succeeded" }]);
  rejection.decide({ kind: "release", requestIds: [requestId], rerun: true }, earlier.previewId);
  expect(stage.core.logs.L3).toBe(0);
});

test("a released request is not run under a version that refuses its input", () => {
  const rejection = new Rejection();
  expect(rejection.preview().runs).toHaveLength(1);
  const narrowed = vi.spyOn(application, "validate").mockReturnValue([{ field: "/object", expected: "b", got: "a" }]);
  onTestFinished(() => narrowed.mockRestore());
  expect(rejection.preview().runs).toHaveLength(0);
  expect(rejection.run().requestId).toBe(rejection.requestId);
});
