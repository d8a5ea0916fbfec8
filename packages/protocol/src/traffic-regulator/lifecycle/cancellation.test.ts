import { describe, expect, test } from "vitest";
import { type Dispatched, fails, Stage } from "../stage.test-support.ts";
import { LOST_ATTEMPTS_MAX } from "./timeouts/attempt-limit.ts";

const cancel = (stage: Stage, { requestId }: Dispatched): void =>
  stage.message("configuration-manager-1", { kind: "cancelRequest", requestId, by: "ada" });
const close = (stage: Stage, { requestId }: Dispatched): void =>
  void stage.decide({ kind: "closed", requestId, home: 0 } as never);
const attemptsOf = (stage: Stage, { requestId }: Dispatched): Dispatched[] =>
  stage.dispatches.filter((each) => each.requestId === requestId);
const problemOf = (stage: Stage, exchange: string): string =>
  `${stage.status(exchange)} ${JSON.parse(stage.responses.get(exchange)?.bodyText ?? "{}")
    .type?.split("/")
    .at(-1)}`;

function expectNobodyBlamed(stage: Stage): void {
  expect(stage.factsOf("quarantined")).toMatchObject([{ evidence: { blamed: false } }]);
  expect(["hostBlocked", "signatureLearned", "attributed"].flatMap((kind) => stage.factsOf(kind))).toEqual([]);
}

describe("a cancelled request", () => {
  test("is closed only after its attempt is settled, and stays cancelled after a restart", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" }, { key: "k" });
    stage.mastersAnswer = false;
    cancel(stage, request);
    expect([stage.sentOf("close"), stage.sentOf("requestEpoch").at(-1)?.message]).toMatchObject([
      [],
      { epochMax: request.ticket.body.clusters[0]?.epoch },
    ]);
    stage.settle(request.server);
    stage.pass(100);
    expect([stage.sentOf("close").length > 0, stage.status(request.exchange)]).toEqual([true, undefined]);
    close(stage, request);
    expect([problemOf(stage, request.exchange), attemptsOf(stage, request).length]).toEqual(["409 cancelled", 1]);
    expectNobodyBlamed(stage);
    stage.mastersAnswer = true;
    stage.restart();
    expect(problemOf(stage, stage.admit("alice", { object: "a" }, { key: "k" }))).toBe("409 cancelled");
  });

  test("gets its reply if its change survives the settlement", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    stage.mastersAnswer = false;
    cancel(stage, request);
    stage.settle(request.server, undefined, [request]);
    stage.answerAll(request);
    stage.decide(stage.verified(request));
    expect([stage.status(request.exchange), stage.sentOf("close")]).toEqual([200, []]);
  });

  test("costs no epoch if it is a read", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" }, { operation: "get" });
    stage.sent.length = 0;
    cancel(stage, request);
    close(stage, request);
    expect([problemOf(stage, request.exchange), stage.sentOf("requestEpoch")]).toEqual(["409 cancelled", []]);
  });

  test("ends its attribution without blame", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    stage.answerAll(request, { verdict: fails() });
    expect(stage.core.describe(request.requestId)?.state).toBe("shadowing");
    cancel(stage, request);
    close(stage, request);
    expect(problemOf(stage, request.exchange)).toBe("409 cancelled");
    expectNobodyBlamed(stage);
  });
});

describe("attempts that are lost through nobody's fault", () => {
  test("are limited, and then the request is closed without blame", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    for (let epochs = 0; epochs < 2 * LOST_ATTEMPTS_MAX; epochs++) {
      stage.settle(request.server);
      stage.pass(20);
    }
    close(stage, request);
    expect(attemptsOf(stage, request)).toHaveLength(LOST_ATTEMPTS_MAX);
    expect(problemOf(stage, request.exchange)).toBe("500 too-many-attempts");
    expectNobodyBlamed(stage);
  });

  test("do not include those lost to other requests' failures", () => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    for (let failures = 0; failures <= LOST_ATTEMPTS_MAX; failures++) {
      const failing = stage.dispatch("bob", { object: `b${failures}` });
      stage.executionFailed(failing, "oversize");
      cancel(stage, failing);
      close(stage, failing);
      stage.pass(20);
    }
    const attempts = attemptsOf(stage, request);
    expect(attempts.length).toBeGreaterThan(LOST_ATTEMPTS_MAX);
    stage.answerAll(attempts.at(-1) as Dispatched);
    expect(stage.status(request.exchange)).toBe(200);
  });
});
