import { type ShadowVerdictMessage, ZERO_DIGEST } from "@redoubt/shared";
import { describe, expect, it } from "vitest";
import { answerOf, fails, PASS, Stage } from "../../stage.test-support.ts";

const misbehaviours = (stage: Stage) => stage.factsOf("misbehaviour");

describe("a verdict that contradicts t+1 others is reported", () => {
  it("when it passes what they fail", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    stage.answer("state-replica-1", request, { verdict: PASS });
    stage.answer("state-replica-2", request, { verdict: fails() });
    expect(misbehaviours(stage)).toEqual([]);
    stage.answer("state-replica-3", request, { verdict: fails() });
    expect(misbehaviours(stage)).toMatchObject([
      { server: "state-replica-1", component: "state-replica", act: "false-verdict", confirmed: true },
    ]);
    expect(stage.factsOf("discardServer")).toHaveLength(1);
  });

  it("when it fails what they pass, and the reply is released", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    stage.answer("state-replica-2", request, { verdict: fails() });
    stage.answer("state-replica-1", request, { verdict: PASS });
    stage.answer("state-replica-3", request, { verdict: PASS });
    expect(misbehaviours(stage)).toMatchObject([{ server: "state-replica-2", act: "false-verdict" }]);
    expect(stage.status(request.exchange)).toBe(200);
    expect(stage.factsOf("discardServer")).toEqual([]);
  });

  it("but not at once for checks on a member's own observations, where correct testers can differ", () => {
    const stage = new Stage();
    const requests = Array.from({ length: 9 }, (_, index) => stage.dispatch("alice", { object: `a${index}` }));
    const oppose = (count: number): void => {
      for (const request of requests.splice(0, count)) {
        stage.answer("state-replica-2", request, { verdict: fails("access-log") });
        stage.answer("state-replica-1", request, { verdict: PASS });
        stage.answer("state-replica-3", request, { verdict: PASS });
      }
    };
    oppose(8);
    expect(misbehaviours(stage)).toEqual([]);
    oppose(1);
    expect(misbehaviours(stage)).toMatchObject([{ server: "state-replica-2", act: "false-verdict", count: 9 }]);
  });
});

it("as an omitted log, unconfirmed, when it passes what t+1 others fail for a logged access", () => {
  const stage = new Stage();
  const request = stage.dispatch("alice", { object: "a" });
  stage.answer("state-replica-1", request, { verdict: PASS });
  stage.answer("state-replica-2", request, { verdict: fails("access-log") });
  stage.answer("state-replica-3", request, { verdict: fails("access-log") });
  expect(misbehaviours(stage)).toMatchObject([{ server: "state-replica-1", act: "omitted-log", confirmed: false }]);
});

describe("a missing verdict", () => {
  const ASKED = 9;

  it("is reported for a tester that holds the change and repeatedly gives none", () => {
    const stage = new Stage();
    // Until it is the first member's turn to test.
    stage.pass(200);
    const requests = Array.from({ length: ASKED }, (_, index) => stage.dispatch("alice", { object: `a${index}` }));
    for (const request of requests)
      for (const tester of request.ticket.body.testers)
        stage.answer(tester, request, tester === "state-replica-1" ? {} : { verdict: PASS });
    expect(misbehaviours(stage)).toEqual([]);
    stage.pass(900);
    expect(misbehaviours(stage)).toMatchObject([{ server: "state-replica-1", act: "withheld-verdict", count: 5 }]);
  });

  it("is not reported when all testers are late", () => {
    const stage = new Stage();
    // Until it is the first member's turn to test.
    stage.pass(200);
    const requests = Array.from({ length: ASKED }, (_, index) => stage.dispatch("alice", { object: `a${index}` }));
    for (const request of requests) for (const tester of request.ticket.body.testers) stage.answer(tester, request, {});
    stage.pass(900);
    expect(misbehaviours(stage)).toEqual([]);
  });
});

describe("a reply's text", () => {
  it("that does not match its digest proves its sender faulty, and is not released", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    const forged = { ...answerOf(request, { verdict: PASS }), reply: '{"body":{"done":false},"status":200}' };
    stage.message("state-replica-1", { kind: "answer", answers: [forged] });
    expect(misbehaviours(stage)).toMatchObject([{ server: "state-replica-1", act: "forged-reply", confirmed: true }]);
    stage.answer("state-replica-2", request, { verdict: PASS });
    stage.answer("state-replica-3", request, { verdict: PASS });
    expect(stage.responses.get(request.exchange)?.bodyText).toBe('{"done":true}');
  });
});

describe("a result for a shadow run that is not active", () => {
  const result = (run: string, executionServer = "execution-server-2"): ShadowVerdictMessage => ({
    kind: "shadowVerdict",
    run,
    verdict: PASS,
    resultDigest: ZERO_DIGEST,
    executionServer,
    ticketDigest: ZERO_DIGEST,
  });

  it("is reported on one member's claim, and confirmed by t+1", () => {
    const stage = new Stage();
    stage.message("state-replica-1", result("invented"));
    expect(misbehaviours(stage)).toMatchObject([
      { server: "execution-server-2", act: "fabricated-reply", reporters: ["state-replica-1"], confirmed: false },
    ]);
    stage.message("state-replica-2", result("invented"));
    expect(misbehaviours(stage).at(-1)).toMatchObject({ confirmed: true });
    stage.message("state-replica-9", result("invented", "execution-server-3"));
    expect(misbehaviours(stage)).toHaveLength(2);
  });

  it("is tolerated when it is merely late", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    for (let count = 0; count < 32; count++) stage.message("state-replica-1", result(`${request.requestId}/1`));
    expect(misbehaviours(stage)).toEqual([]);
    stage.message("state-replica-1", result(`${request.requestId}/1`));
    expect(misbehaviours(stage)).toHaveLength(1);
  });
});
