import type { ActiveRule, InputPage, RegulatorQuestion, RequestId, RuleCounts } from "@redoubt/shared";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { VerifiedInputs } from "../../logs/verified-inputs.ts";
import { application, configurationOf, Stage } from "../../stage.test-support.ts";
import type { AdmittedRecord } from "../../types.ts";
import { RateLimiter } from "../../fairness/index.ts";

const MANAGER = "configuration-manager-1";
const A = { object: "a" };

const rule = (action: ActiveRule["action"], more: Partial<ActiveRule> = {}): ActiveRule => ({
  id: more.name ?? action,
  name: action,
  revision: 1,
  expression: "a",
  action,
  holdMs: 60_000,
  ...more,
});

let version = 1;
const configure = (stage: Stage, ...rules: ActiveRule[]): Stage => {
  stage.message(MANAGER, configurationOf({ version: ++version, rules }));
  return stage;
};

function ask(stage: Stage, question: RegulatorQuestion) {
  stage.message(MANAGER, { kind: "regulatorQuestion", query: "q", question });
  return stage.sentOf("regulatorAnswer").at(-1)?.message as unknown as { ruleCounts: RuleCounts[]; inputs: InputPage };
}
const countsOf = (stage: Stage) => ask(stage, { about: "ruleCounts" }).ruleCounts;
const idOf = (stage: Stage, exchange: string) =>
  stage.responses.get(exchange)?.headers["redoubt-request-id"] as RequestId;

test("a rule sees the input as handlers do, and the request runs as it was sent", () => {
  const lowering = { ...application, normaliseInput: (_operation: string, text: string) => text.toLowerCase() };
  const stage = configure(new Stage({}, { application: lowering }), rule("reject"));
  expect(stage.status(stage.admit("alice", { object: "A" }))).toBe(403);
  stage.admit("alice", { object: "B" });
  expect(stage.journal.findLast(({ kind }) => kind === "admitted")).toMatchObject({ inputText: '{"object":"B"}' });
});

describe("actions", () => {
  test("reject answers 403 without naming the rule, logs it, and blocks nobody", () => {
    const stage = configure(new Stage(), rule("reject", { name: "secret-name" }));
    const response = stage.responses.get(stage.admit("alice", A));
    expect(response?.status).toBe(403);
    expect(JSON.stringify(response)).not.toContain("secret-name");
    expect(stage.journal.at(-1)).toMatchObject({ kind: "unqualified", problem: "rule", detail: "rule secret-name" });
    expect(stage.dispatches).toEqual([]);
    expect(stage.dispatch("alice", { object: "b" }).disposable).toBe(false);
  });

  test("hold answers 202 and blocks nobody, and a release runs the request although the rule still matches", () => {
    const stage = configure(new Stage(), rule("hold"));
    const exchange = stage.admit("alice", A, { key: "k" });
    const requestId = idOf(stage, exchange);
    expect(stage.status(exchange)).toBe(202);
    expect(stage.factsOf("quarantined")).toMatchObject([{ reason: "rule", check: "hold", state: "held" }]);
    expect(stage.core.isBlocked({ principal: "alice", address: "127.9.0.1" })).toBe(false);
    stage.message(MANAGER, {
      kind: "quarantineOrder",
      order: "o",
      action: { kind: "release", requestId, rerun: false },
    });
    stage.message("state-master-1", { kind: "outcomes", outcomes: [{ requestId, outcome: { kind: "unknown" } }] });
    for (const dispatched of stage.dispatches) stage.answerAll(dispatched);
    expect(stage.status(stage.admit("alice", A, { key: "k" }))).toBe(200);
    expect(countsOf(stage)).toMatchObject([{ hits: 1 }]);
  });

  test.each([false, true])("released requests run one by one in their order of arrival (restart: %s)", (restarts) => {
    const stage = configure(new Stage(), rule("hold"));
    const arrived = ["dave", "alice", "carol", "bob"].map((client) => idOf(stage, stage.admit(client, A)));
    const decision = { kind: "release", requestIds: arrived.toReversed(), rerun: false } as const;
    stage.message(MANAGER, { kind: "quarantineOrder", order: "o", action: { kind: "decide", decision } });
    if (restarts) stage.restart(stage.checkpoint());
    const outcomes = decision.requestIds.map((requestId) => ({ requestId, outcome: { kind: "unknown" as const } }));
    stage.message("state-master-1", { kind: "outcomes", outcomes });
    for (const requestId of arrived) {
      const dispatched = stage.dispatches.splice(0);
      expect(dispatched.map((each) => each.requestId)).toEqual([requestId]);
      for (const each of dispatched) stage.answerAll(each);
    }
  });

  test("the payload of a held request that is confirmed as an attack is rejected from every client, without a test", () => {
    const stage = configure(new Stage(), rule("hold"));
    stage.answerAll(stage.dispatch("bob", { object: "b" }));
    const requestId = idOf(stage, stage.admit("alice", A));
    stage.message(MANAGER, { kind: "quarantineOrder", order: "o", action: { kind: "confirm", requestId } });
    configure(stage);
    expect(stage.status(stage.admit("bob", A, { address: "127.9.0.8" }))).toBe(403);
    expect(stage.factsOf("quarantined").at(-1)).toMatchObject({ reason: "signature", clientId: "bob" });
  });

  test("a full review queue answers 429 and quarantines nothing more", () => {
    const stage = configure(new Stage(), rule("hold"));
    const statuses = Array.from({ length: 1_004 }, () => stage.status(stage.admit("alice", A)));
    expect(statuses).toEqual([...Array(1_000).fill(202), ...Array(4).fill(429)]);
    expect(stage.factsOf("quarantined")).toHaveLength(1_000);
    expect(stage.core.holdPressures).toMatchObject([{ name: "alice", refused: 4 }]);
  });

  test("suspect runs only that request alone, and the lane is bounded", () => {
    const stage = configure(new Stage(), rule("suspect"));
    const first = stage.dispatch("alice", A);
    expect([first.disposable, stage.dispatch("alice", { object: "b" }).disposable]).toEqual([true, false]);
    const statuses = Array.from({ length: 8 }, () => stage.status(stage.admit("alice", A)));
    expect(statuses).toEqual([...Array(7).fill(undefined), 429]);
    stage.answerAll(first);
    expect(stage.status(first.exchange)).toBe(200);
    expect(stage.status(stage.admit("alice", A))).toBeUndefined();
  });

  test("the strongest matching rule decides, and all of them count the hit", () => {
    const stage = configure(new Stage(), rule("count"), rule("hold"), rule("reject", { expression: "put:a" }));
    expect([stage.admit("alice", A), stage.admit("bob", A, { operation: "get" })].map((x) => stage.status(x))).toEqual([
      403, 202,
    ]);
    expect(countsOf(stage)).toMatchObject([
      { hits: 2, recent: [{ clientId: "bob", outcome: "hold" }, { outcome: "reject" }] },
      { hits: 2 },
      { hits: 1 },
    ]);
  });

  test("a rate rule answers 429 beyond its limit, per client, and keeps its state through a new configuration", () => {
    const limited = rule("reject", { rate: { limit: 2, seconds: 10, per: "client" } });
    const stage = configure(new Stage(), limited);
    for (const client of ["alice", "alice", "bob"]) stage.answerAll(stage.dispatch(client, A));
    configure(stage, limited, rule("count"));
    expect(stage.responses.get(stage.admit("alice", A))).toMatchObject({
      status: 429,
      headers: { "retry-after": "5" },
    });
    stage.now += 5_000;
    stage.heartbeat();
    expect(stage.status(stage.admit("alice", A))).toBeUndefined();
  });

  test("a rule ends at its expiry", () => {
    const stage = new Stage();
    configure(stage, rule("reject", { until: 1_700_000_000_000 + stage.now + 100 }));
    expect(stage.status(stage.admit("alice", A))).toBe(403);
    stage.pass(100);
    expect(stage.dispatch("alice", A).attempt).toBe(1);
  });
});

describe("a failed evaluation", () => {
  test("does not match, and is counted with its cause", () => {
    const stage = configure(new Stage(), rule("reject", { expression: "fails" }), rule("hold", { expression: "" }));
    stage.dispatch("alice", A);
    expect(countsOf(stage)).toMatchObject([
      { hits: 0, errors: 1, lastError: "line 1, column 2: no such field" },
      { problem: "line 1, column 2: empty" },
    ]);
  });

  test("matches if it exceeded the cost limit, which a counting rule cannot use up for the others", () => {
    const stage = configure(new Stage(), rule("count", { expression: "costly" }), rule("reject"));
    stage.dispatch("alice", { object: "b" });
    configure(stage, rule("reject", { expression: "costly" }));
    expect(stage.status(stage.admit("alice", { object: "b" }))).toBe(403);
  });
});

describe("a retry of a request that was admitted before the rule", () => {
  test("gets its reply, whether the request is pending or answered", () => {
    const stage = new Stage();
    const first = stage.dispatch("alice", A, { key: "k" });
    configure(stage, rule("reject"));
    const waiting = stage.admit("alice", A, { key: "k" });
    stage.answerAll(first);
    const later = [stage.admit("alice", A, { key: "k" }), stage.admit("alice", A, { key: "new" })];
    expect([waiting, ...later].map((exchange) => stage.status(exchange))).toEqual([200, 200, 403]);
  });

  test("is looked up at the masters if its reply has left memory", () => {
    const stage = new Stage({}, { verifiedInMemoryMax: 1 });
    const first = stage.dispatch("alice", A, { key: "k" });
    stage.answerAll(first);
    stage.answerAll(stage.dispatch("bob", A, { key: "other" }));
    configure(stage, rule("reject"));
    expect(stage.status(stage.admit("alice", A, { key: "k" }))).toBeUndefined();
    expect(stage.core.describe(first.requestId)).toEqual({ log: "L3", state: "checking" });
  });
});

test("rules and logged inputs survive a restart from the journal and from a checkpoint", () => {
  const stage = configure(new Stage(), rule("reject"));
  stage.answerAll(stage.dispatch("bob", { object: "b" }));
  for (const checkpoint of [undefined, stage.checkpoint()]) {
    stage.restart(checkpoint);
    stage.pass(100);
    expect(stage.status(stage.admit("alice", A))).toBe(403);
    expect(ask(stage, { about: "inputs", log: "L2", after: "" }).inputs.requests).toMatchObject([
      { clientId: "bob", inputText: '{"object":"b"}', address: "127.9.0.1", roles: ["client"] },
    ]);
  }
});

test.each(["L1", "L2"] as const)("the pages of %s are bounded and hold every request once", (log) => {
  const stage = configure(new Stage(), rule("hold"));
  const padding = "x".repeat(100_000);
  for (let count = 0; count < 7; count++) {
    if (log === "L1") stage.admit("alice", { ...A, padding });
    else stage.answerAll(stage.dispatch("alice", { object: "b", padding }));
  }
  const pages: InputPage[] = [];
  for (let count = 0; count < 4; count++)
    pages.push(ask(stage, { about: "inputs", log, after: pages.at(-1)?.cursor ?? "" }).inputs);
  expect(pages.map(({ requests, total }) => [requests.length, total]).join(" ")).toBe("3,7 3,7 1,7 0,7");
  expect(new Set(pages.flatMap(({ requests }) => requests.map(({ requestId }) => requestId))).size).toBe(7);
});

test("the verified inputs are bounded in number and size", () => {
  const inputs = new VerifiedInputs();
  const add = (inputText: string) => inputs.add({ operation: "put", clientId: "alice", inputText } as AdmittedRecord);
  for (let count = 0; count < 50_010; count++) add(String(count));
  expect([inputs.first, inputs.export().length, [...inputs.from(0)][0]?.inputText]).toEqual([10, 2_000, "10"]);
  const large = "x".repeat(256 * 1024);
  for (let count = 0; count < 200; count++) add(large);
  expect([inputs.end - inputs.first, inputs.export().length]).toEqual([128, 2]);
});

test("a sender within its rate is never limited, and none gets more than a burst plus the rate", async () => {
  const gaps = fc.array(fc.nat(700), { maxLength: 60 });
  const property = fc.property(fc.integer({ min: 1, max: 7 }), gaps, (limit, gapsMs) => {
    const limiter = new RateLimiter({ limit, seconds: 1 });
    const times: number[] = [];
    let [isWithin, allowed] = [true, 0];
    for (const gap of gapsMs) {
      const now = (times.at(-1) ?? 0) + gap;
      times.push(now);
      isWithin &&= times.filter((time) => time > now - 1_000).length <= limit;
      if (limiter.take("", now) === 0) allowed++;
      else expect(isWithin).toBe(false);
      expect(allowed).toBeLessThanOrEqual(limit + (limit * now) / 1_000);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});
