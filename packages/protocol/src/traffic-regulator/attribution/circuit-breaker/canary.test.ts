/** Scenarios for an operation in its canary period, when failures count against the application and not the sender. */
import { describe, expect, test } from "vitest";
import { application, configurationOf, type Dispatched, fails, PASS, Stage } from "../../stage.test-support.ts";
import type { RegulatedApplication } from "../../types.ts";

const ANSWERS = 3;
const second: RegulatedApplication = { ...application, version: "second" };
const from = (key: string) => ({ address: "127.9.0.65", key });
const trial = (isDevelopment = true) => ({ trial: { answers: ANSWERS, isDevelopment } });

/** Fails the request on its server and in every shadow run that follows. */
function failEverywhere(stage: Stage, dispatched: Dispatched, check = "conserves"): void {
  stage.answerAll(dispatched, { verdict: fails(check) });
  stage.pass(50);
  failShadowRuns(stage, dispatched.requestId, check);
}

function failShadowRuns(stage: Stage, requestId: string, check = "conserves"): number {
  const isOfIt = (run: Dispatched) => run.requestId === requestId;
  let runs = 0;
  for (let run = stage.shadowRuns.filter(isOfIt).at(-1); run; runs++) {
    stage.shadowVerdicts(run, fails(check));
    stage.pass(50);
    const next = stage.shadowRuns.filter(isOfIt).at(-1);
    run = next === run ? undefined : next;
  }
  return runs;
}

function serve(stage: Stage, times: number): void {
  for (let time = 0; time < times; time++)
    stage.answerAll(stage.dispatch("alice", { object: `account/good-${time}` }, from(`good-${time}`)));
}

const replaceBy = (stage: Stage, order: number, rules = trial()) =>
  stage.message("configuration-manager-1", {
    ...configurationOf({
      ...rules,
      application: { order, current: "second", replaces: "application", trialRequests: 1_000 },
    }),
    version: 1 + order,
  });

const bodyOf = (stage: Stage, exchange: string) => JSON.parse(stage.responses.get(exchange)?.bodyText ?? "{}");

describe("in development", () => {
  test("the client gets the failed check; nobody is blocked, nothing is learned, the server is replaced", () => {
    const stage = new Stage(trial());
    const failed = stage.dispatch("alice", { object: "account/1" }, from("k"));
    failEverywhere(stage, failed);
    expect(stage.status(failed.exchange)).toBe(500);
    expect(bodyOf(stage, failed.exchange)).toMatchObject({
      type: "https://redoubt.dev/problems/application-fault",
      detail: expect.stringMatching(
        /^put failed \(conserves\): conserves does not hold\n.*once the application is fixed/,
      ),
    });
    expect(stage.core.isBlocked({ principal: "alice" })).toBe(false);
    expect(stage.core.isBlocked({ address: "127.9.0.65" })).toBe(false);
    expect(stage.factsOf("signatureLearned")).toEqual([]);
    expect(stage.factsOf("discardServer")).toHaveLength(1);
    expect(stage.factsOf("breakerTripped")).toMatchObject([
      {
        operation: "put",
        check: "conserves",
        fault: { requestId: failed.requestId, detail: "conserves does not hold" },
      },
    ]);
  });

  test("the corrected version executes the same request under its old key", () => {
    const stage = new Stage(trial(), { otherVersions: [second] });
    failEverywhere(stage, stage.dispatch("alice", { object: "account/1" }, from("k")));
    // Writing the correction takes longer than the breaker keeps other circuits open.
    stage.pass(3_600_000);
    stage.heartbeat();
    expect(stage.status(stage.admit("alice", { object: "account/1" }, from("k")))).toBe(500);
    replaceBy(stage, 1);
    stage.pass(200);
    stage.shadowVerdicts(stage.shadowRuns.at(-1) as Dispatched, PASS);
    stage.pass(100);
    const again = stage.dispatches.at(-1) as Dispatched;
    expect(again.ticket.body.applicationVersion).toBe("second");
    stage.answerAll(again);
    expect(stage.status(stage.admit("alice", { object: "account/1" }, from("k")))).toBe(200);
  });

  test("one compromised process alone cannot put the fault on the application", () => {
    const stage = new Stage(trial());
    const asked = stage.dispatch("alice", { object: "account/1" }, from("k"));
    stage.answerAll(asked, { verdict: fails() });
    stage.pass(50);
    stage.shadowVerdicts(stage.shadowRuns.at(-1) as Dispatched, PASS);
    stage.pass(300);
    stage.answerAll(stage.dispatches.at(-1) as Dispatched);
    expect(stage.status(asked.exchange)).toBe(200);
    expect(stage.factsOf("serverConvicted")).toHaveLength(1);
  });

  test(`after ${ANSWERS} successes of the operation a failing sender is blocked, also after a restart`, () => {
    const stage = new Stage(trial());
    serve(stage, ANSWERS);
    stage.restart();
    stage.pass(1_000);
    failEverywhere(stage, stage.dispatch("alice", { object: "account/1" }, from("k")));
    for (const { message } of stage.sentOf("close"))
      if (message.kind === "close") stage.decide({ kind: "closed", requestId: message.requestId } as never);
    expect(stage.core.isBlocked({ principal: "alice" })).toBe(true);
  });
});

describe("in production", () => {
  test("the first version has no canary period, and a new one does not reveal its checks to clients", () => {
    const stage = new Stage(trial(false), { otherVersions: [second] });
    replaceBy(stage, 1, trial(false));
    const failed = stage.dispatch("alice", { object: "account/1" }, from("k"));
    failEverywhere(stage, failed);
    expect(stage.status(failed.exchange)).toBe(503);
    expect(stage.responses.get(failed.exchange)?.bodyText).not.toContain("conserves");
    expect(stage.core.isBlocked({ principal: "alice" })).toBe(false);
  });

  test("an input malformed under the previous version gets a shadow run, and is cleared if it passes", () => {
    const stage = new Stage({}, { otherVersions: [second] });
    failEverywhere(stage, stage.dispatch("alice", { object: "account/1" }, from("k")));
    for (const { message } of stage.sentOf("close"))
      if (message.kind === "close") stage.decide({ kind: "closed", requestId: message.requestId } as never);
    expect(stage.core.isBlocked({ principal: "alice" })).toBe(true);
    replaceBy(stage, 1, trial(false));
    const dispatches = stage.dispatches.length;
    const asked = stage.admit("bob", { object: "account/1" }, { address: "127.9.0.66", key: "b" });
    stage.pass(50);
    expect(stage.dispatches).toHaveLength(dispatches);
    stage.shadowVerdicts(
      stage.shadowRuns.findLast(({ ticket }) => ticket.body.principal === "bob") as Dispatched,
      PASS,
    );
    stage.pass(100);
    stage.answerAll(stage.dispatches.at(-1) as Dispatched);
    expect(stage.status(asked)).toBe(200);
    expect(stage.core.isBlocked({ principal: "alice" })).toBe(false);
    expect(stage.journal.filter(({ kind }) => kind === "signatureRevoked")).toHaveLength(1);
  });
});
