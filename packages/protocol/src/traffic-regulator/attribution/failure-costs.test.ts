/** Each kind of failure costs what its row says. */
import { type Conflict, confirmedBug, type Failure, failureReply } from "@redoubt/shared";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { application, type Dispatched, fails, PASS, Stage } from "../stage.test-support.ts";
import { FAILURE_COSTS } from "./failure-costs.ts";
import { Restrictions } from "./restrictions.ts";

const SEAT: Conflict = { kind: "unique", objectType: "ticket", name: "show+seat" };
const CONFLICT: Failure = { kind: "conflict", conflict: SEAT, detail: "duplicate: ticket/secret" };
const THROWN: Failure = { kind: "bug", check: "thrown", detail: "TypeError: secret" };
const TAKEN = { type: "urn:redoubt:shop:taken", title: "Taken", status: 410, detail: "It is gone." };

function stageOf(wanted = {}, features = {}): Stage {
  return new Stage(wanted, { application: { ...application, ...features } });
}

const send = (stage: Stage, key: string, operation = "put") =>
  stage.dispatch("alice", { object: "account/1" }, { key, operation });
const bodyOf = (stage: Stage, exchange: string) => JSON.parse(stage.responses.get(exchange)?.bodyText ?? "{}");
const lastOrder = (stage: Stage) => {
  const { message } = stage.sentOf("dispatch").at(-1) ?? {};
  return message?.kind === "dispatch" ? message.orders.at(-1) : undefined;
};

function verify(stage: Stage, key: string, failure: Failure): string {
  const dispatched = send(stage, key);
  stage.answerAll(dispatched, { verdict: PASS, reply: failureReply(failure) });
  return dispatched.exchange;
}

function closeAll(stage: Stage): void {
  stage.pass(50);
  for (const { message } of stage.sentOf("close"))
    if (message.kind === "close") stage.decide({ kind: "closed", requestId: message.requestId } as never);
}

/** What the failures during `act` have cost. */
function costOf(stage: Stage, act: () => void) {
  const [attemptFailed, restricted] = [
    vi.spyOn(Restrictions.prototype, "attemptFailed"),
    vi.spyOn(Restrictions.prototype, "failed"),
  ];
  const suspected = vi.spyOn(Restrictions.prototype, "countAttribution");
  onTestFinished(() => {
    for (const spy of [attemptFailed, restricted, suspected]) spy.mockRestore();
  });
  const epochs = stage.sentOf("requestEpoch").length;
  act();
  return {
    confirmedBy: stage.shadowRuns.length > 0 ? "shadow runs" : "testers",
    opensEpoch: stage.sentOf("requestEpoch").length > epochs,
    discardsServer: stage.factsOf("discardServer").length > 0,
    suspectsCaller: attemptFailed.mock.calls.length + suspected.mock.calls.length > 0,
    restrictsOperation: restricted.mock.calls.length > 0,
  };
}

describe("a failure that testers verify", () => {
  test.each([
    ["conflict", CONFLICT, 409, 0],
    ["limit", { kind: "limit", detail: "secret has 300000 bytes" }, 422, 0],
    ["error", THROWN, 500, 1],
    ["wrongResult", { kind: "bug", check: "conserves", detail: "secret" }, 403, 1],
    ["violation", { kind: "bug", check: "policy", detail: "secret" }, 403, 1],
  ] as const)(
    "%s triggers no defence, and its answer is the same after a restart",
    (kind, failure, status, quarantined) => {
      const stage = stageOf();
      let exchange = "";
      const cost = costOf(stage, () => {
        exchange = verify(stage, "k", failure);
        stage.restart();
        stage.pass(1_000);
      });
      expect(FAILURE_COSTS[kind]).toMatchObject({ ...cost, opensEpoch: false });
      expect(stage.status(exchange)).toBe(status);
      expect(stage.responses.get(exchange)?.bodyText).not.toContain("secret");
      expect(stage.factsOf("quarantined")).toHaveLength(quarantined);
      expect(stage.factsOf("hostBlocked")).toEqual([]);
      expect(bodyOf(stage, stage.admit("alice", { object: "account/1" }, { key: "k" }))).toEqual(
        bodyOf(stage, exchange),
      );
    },
  );

  test.each([CONFLICT, THROWN])("a hundred of the kind $kind cost no epoch and no worker of their own", (failure) => {
    const stage = stageOf();
    const cost = costOf(stage, () => {
      for (let at = 0; at < 100; at++) verify(stage, `k${at}`, failure);
    });
    expect(cost).toMatchObject({ opensEpoch: false, confirmedBy: "testers" });
    expect(stage.dispatches.filter(({ disposable }) => disposable)).toEqual([]);
    expect(stage.factsOf("hostBlocked")).toEqual([]);
  });

  test("a flood of bugs is answered, but only its beginning is quarantined", () => {
    const stage = stageOf();
    const { capacity } = FAILURE_COSTS.error.quarantines;
    const exchanges = Array.from({ length: capacity + 20 }, (_, at) => verify(stage, `k${at}`, THROWN));
    expect(new Set(exchanges.map((exchange) => bodyOf(stage, exchange).type))).toEqual(
      new Set(["https://redoubt.dev/problems/application-fault"]),
    );
    expect(stage.factsOf("quarantined")).toHaveLength(capacity);
    const again = stage.admit("alice", { object: "account/1" }, { key: `k${capacity + 19}` });
    expect(bodyOf(stage, again)).toEqual(bodyOf(stage, exchanges.at(-1) ?? ""));
  });

  test("a conflict names its constraint, or gets the refusal that it is mapped to", () => {
    const plain = stageOf();
    expect(bodyOf(plain, verify(plain, "k", CONFLICT))).toMatchObject({
      type: "https://redoubt.dev/problems/duplicate",
      constraint: "show+seat",
      constraintKind: "unique",
      objectType: "ticket",
      requestId: plain.dispatches[0]?.requestId,
    });
    const mapped = stageOf({}, { refusalFor: () => TAKEN });
    const exchange = verify(mapped, "k", CONFLICT);
    expect([mapped.status(exchange), bodyOf(mapped, exchange)]).toEqual([410, TAKEN]);
  });
});

describe("a bug in a request that may have to run again", () => {
  test("is withheld on trial, without a shadow run or a discarded server", () => {
    const stage = stageOf({ trial: { answers: 3, isDevelopment: true } });
    const dispatched = send(stage, "k");
    expect(lastOrder(stage)?.keepsBugsOpen).toBe(true);
    // Exploits would open the circuit, and roll back the version that stops them.
    expect(lastOrder(stage)?.keepsViolationsOpen).toBeUndefined();
    const cost = costOf(stage, () => {
      stage.answerAll(dispatched, { verdict: fails(confirmedBug("thrown")) });
      stage.pass(50);
    });
    expect(FAILURE_COSTS.openBug).toMatchObject(cost);
    expect(bodyOf(stage, dispatched.exchange).detail).toContain("retry with the same Idempotency-Key");
    expect(stage.sentOf("close")).toEqual([]);
  });

  test("is held if its operation holds, and its sender is not blocked", () => {
    const stage = stageOf();
    const dispatched = send(stage, "k", "save");
    expect(lastOrder(stage)?.keepsBugsOpen).toBe(true);
    stage.answerAll(dispatched, { verdict: fails(confirmedBug("conserves")) });
    stage.pass(50);
    expect(stage.status(dispatched.exchange)).toBe(202);
    expect(stage.factsOf("quarantined")).toMatchObject([{ check: "conserves", state: "held" }]);
    expect([...stage.shadowRuns, ...stage.factsOf("hostBlocked"), ...stage.factsOf("discardServer")]).toEqual([]);
  });

  test("is confirmed by the first shadow run", () => {
    const stage = stageOf();
    const dispatched = send(stage, "k");
    stage.executionFailed(dispatched, "crash");
    stage.pass(50);
    stage.shadowVerdicts(stage.shadowRuns[0] as Dispatched, fails(confirmedBug("thrown")));
    closeAll(stage);
    expect([stage.status(dispatched.exchange), stage.shadowRuns.length]).toEqual([500, 1]);
  });

  test("needs t+1 testers, so that one cannot spare a lying server", () => {
    const stage = stageOf();
    const dispatched = send(stage, "k");
    const [first = "", second = ""] = dispatched.ticket.body.testers.toSorted();
    stage.answer(first, dispatched, { verdict: fails(confirmedBug("thrown")) });
    stage.answer(second, dispatched, { verdict: fails("conserves") });
    stage.pass(50);
    expect(stage.factsOf("discardServer")).toHaveLength(1);
    expect(stage.shadowRuns).toHaveLength(1);
  });
});

describe("a failure that only execution servers report", () => {
  test.each([
    ["reportedConflict", "oversize", "duplicate: ticket/1 already exists", 409],
    ["reportedConflict", "oversize", 'invariant "phone": user/1 does not satisfy it', 409],
    ["reportedLimit", "oversize", "ticket/1 has 300000 bytes", 422],
    ["handlerError", "thrown", "TypeError", 500],
  ] as const)("%s: %s, %s", (kind, reason, detail, status) => {
    const stage = stageOf();
    const dispatched = send(stage, "k");
    const cost = costOf(stage, () => {
      stage.executionFailed(dispatched, reason, [], detail);
      for (const at of [0, 1]) {
        stage.pass(50);
        stage.executionFailed(stage.shadowRuns[at] as Dispatched, reason, [], detail);
      }
      closeAll(stage);
    });
    expect(FAILURE_COSTS[kind]).toMatchObject(cost);
    expect(cost.suspectsCaller).toBe(kind === "handlerError");
    expect(stage.status(dispatched.exchange)).toBe(status);
  });
});
