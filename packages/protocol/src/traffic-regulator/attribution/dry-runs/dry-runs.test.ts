import {
  type DryRunOutcome,
  type DryRunResult,
  isDryRunId,
  type ToTrafficRegulator,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { expect, test } from "vitest";
import { digestTicket } from "../../../digests.ts";
import { nodeHasher } from "../../../testing/hasher.test-support.ts";
import {
  application,
  configurationOf,
  type Dispatched,
  fails,
  MEMBERS,
  PASS,
  SERVERS,
  Stage,
} from "../../stage.test-support.ts";

type Order = Partial<Extract<ToTrafficRegulator, { kind: "replayRequest" }>>;

const MANAGER = "configuration-manager-1";
const RESULT: DryRunResult = {
  reply: '{"body":1,"status":200}',
  writes: [{ object: "a", before: "1", after: "2" }],
  omittedWrites: 0,
};

/** Orders a dry run the way the manager does. */
function order(stage: Stage, changes: Order = {}): () => DryRunOutcome | undefined {
  const query = `query-${stage.sent.length}-${stage.now}-${JSON.stringify(changes)}`;
  const request = {
    requestId: ZERO_DIGEST as never,
    operation: "put",
    inputText: '{"object":"a"}',
    principal: "alice",
  };
  stage.message(MANAGER, { kind: "replayRequest", query, applicationVersion: "application", ...request, ...changes });
  return () =>
    stage.sent.flatMap(({ message }) =>
      message.kind === "replayResult" && message.query === query ? [message.outcome] : [],
    )[0];
}

const lastRun = (stage: Stage): Dispatched => stage.shadowRuns.at(-1) as Dispatched;
const holderOf = (stage: Stage): string => stage.core.placement()[0]?.holder ?? "";

function vote(stage: Stage, run: Dispatched, tester: string, result: DryRunResult): void {
  const ticketDigest = digestTicket(nodeHasher, run.ticket.body);
  const whose = { run: run.run ?? "", executionServer: run.server, ticketDigest };
  stage.message(tester, { kind: "shadowVerdict", verdict: PASS, resultDigest: ZERO_DIGEST, result, ...whose });
}

test.each<[string, (stage: Stage, run: Dispatched) => void, Partial<DryRunOutcome>]>([
  ["passes", (stage, run) => stage.shadowVerdicts(run, PASS), { kind: "passed" }],
  ["fails", (stage, run) => stage.shadowVerdicts(run, fails()), { kind: "failed", check: "conserves" }],
  ["crashes", (stage, run) => stage.executionFailed(run, "crash"), { kind: "crashed" }],
  ["hangs", (stage, run) => stage.executionFailed(run, "timeout"), { kind: "timedOut", check: "timeout" }],
  ["uses up its CPU time", (stage, run) => stage.executionFailed(run, "cpu"), { kind: "timedOut", check: "cpu" }],
  ["throws", (stage, run) => stage.executionFailed(run, "thrown"), { kind: "threw" }],
  ["exceeds a limit", (stage, run) => stage.executionFailed(run, "oversize"), { kind: "oversize" }],
  [
    "crashes the test",
    (stage, run) => stage.shadowVerdicts(run, { kind: "unable", detail: "crashed" }),
    { kind: "inconclusive", why: "untestable" },
  ],
])("a dry run that %s is reported and leaves no trace", (_what, answer, expected) => {
  for (const profile of ["optimized", "basic"] as const) {
    const stage = new Stage({ profile });
    const [records, facts] = [stage.journal.length, stage.facts.length];
    const outcome = order(stage);
    const run = lastRun(stage);
    expect(isDryRunId(run.requestId)).toBe(true);
    expect(run.server).not.toBe(holderOf(stage));
    answer(stage, run);
    // Late duplicates are no fabrications.
    answer(stage, run);
    expect(outcome()).toMatchObject({ ...expected, server: run.server });
    expect([stage.journal.length, stage.facts.length]).toEqual([records, facts]);
    expect(stage.dispatch("alice", { object: "a" }).disposable).toBe(false);
  }
});

test("one lying tester cannot change the reply or the writes that are shown", () => {
  const stage = new Stage();
  const outcome = order(stage);
  const [liar = "", second = "", third = ""] = MEMBERS;
  vote(stage, lastRun(stage), liar, { ...RESULT, writes: [] });
  vote(stage, lastRun(stage), liar, RESULT);
  vote(stage, lastRun(stage), second, RESULT);
  expect(outcome()).toBeUndefined();
  vote(stage, lastRun(stage), third, RESULT);
  expect(outcome()).toMatchObject({ kind: "passed", result: RESULT });
  expect(outcome()?.testers).not.toContain(liar);
});

test.each<[Order, string]>([
  [{ applicationVersion: "other" }, "version"],
  [{ operation: "missing" }, "operation"],
  [{ inputText: '{"object":7}' }, "input"],
  [{ inputText: "{" }, "input"],
])("%j is not run", (changes, why) => {
  const stage = new Stage();
  expect(order(stage, changes)()).toMatchObject({ kind: "invalid", why, server: "" });
  expect(stage.shadowRuns).toEqual([]);
});

test("it runs on a version that is loaded but does not serve", () => {
  const stage = new Stage();
  stage.input({ kind: "loaded", application: { ...application, version: "next", isCandidate: true } });
  order(stage, { applicationVersion: "next" });
  expect(lastRun(stage).ticket.body.applicationVersion).toBe("next");
  expect(stage.dispatch("bob", { object: "b" }).ticket.body.applicationVersion).toBe("application");
});

test("a repeated request of the manager starts no second run", () => {
  const stage = new Stage();
  order(stage, { query: "same" });
  order(stage, { query: "same" });
  stage.shadowVerdicts(lastRun(stage), PASS);
  expect([stage.shadowRuns.length, stage.sentOf("replayResult").length]).toEqual([1, 1]);
});

test("a silent server ends the run as inconclusive, and is not discarded", () => {
  const stage = new Stage();
  const outcome = order(stage);
  for (let second = 0; second < 31; second++) {
    stage.heartbeat();
    stage.pass(1_000);
  }
  expect(outcome()).toMatchObject({ kind: "inconclusive", why: "no-result" });
  expect(stage.factsOf("discardServer")).toEqual([]);
});

test("a run whose reads are refused is retried, but not for ever", () => {
  const stage = new Stage();
  const outcome = order(stage);
  for (let attempt = 1; attempt <= 4; attempt++) {
    expect([lastRun(stage).attempt, outcome()]).toEqual([attempt, undefined]);
    stage.executionFailed(lastRun(stage), "refused");
  }
  expect(outcome()).toMatchObject({ kind: "inconclusive", why: "no-result" });
});

test("waiting dry runs are bounded and do not delay fault attribution", () => {
  const stage = new Stage();
  const outcomes = Array.from({ length: 10 }, (_, index) => order(stage, { principal: `client-${index}` }));
  expect(stage.shadowRuns).toHaveLength(1);
  expect(outcomes.map((outcome) => outcome()).filter(Boolean)).toMatchObject([{ why: "busy" }]);
  const request = stage.dispatch("bob", { object: "b" });
  stage.answerAll(request, { verdict: fails() });
  expect(lastRun(stage).requestId).toBe(request.requestId);
});

test("the only server gets a dry run after a wait, and its crash is not held against the requests on it", () => {
  const [server = ""] = SERVERS;
  const stage = new Stage({ executionServers: [{ server, incarnation: "1", publicKey: "key" }] });
  order(stage);
  expect(stage.shadowRuns).toEqual([]);
  stage.pass(2_100);
  stage.heartbeat();
  expect(lastRun(stage).server).toBe(server);
  const request = stage.dispatch("bob", { object: "b" });
  stage.message(MANAGER, { kind: "serverGone", server, incarnation: "1", cause: "killed" });
  const executionServers = [{ server, incarnation: "2", publicKey: "key" }];
  stage.message(MANAGER, configurationOf({ version: 2, executionServers }));
  stage.pass(500);
  expect(stage.dispatches.at(-1)).toMatchObject({ requestId: request.requestId, attempt: 2, disposable: false });
  expect(stage.shadowRuns.every(({ requestId }) => isDryRunId(requestId))).toBe(true);
});

test("a process that exits with nothing else in it was crashed by the dry run", () => {
  const stage = new Stage();
  const outcome = order(stage);
  stage.message(MANAGER, { kind: "serverGone", server: lastRun(stage).server, incarnation: "1", cause: "killed" });
  expect(outcome()).toMatchObject({ kind: "crashed", check: "process-gone" });
});

test("results that arrive after a restart of the regulator accuse nobody", () => {
  const stage = new Stage();
  order(stage);
  const run = lastRun(stage);
  stage.restart();
  stage.now += 60_000;
  stage.shadowVerdicts(run, fails());
  stage.executionFailed(run, "crash");
  expect([...stage.factsOf("discardServer"), ...stage.factsOf("misbehaviour")]).toEqual([]);
});
