import { OUTBOX_PRINCIPAL, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { expect, test } from "vitest";
import { application, fails, Stage } from "../stage.test-support.ts";

const RECORD = "$outbox-record";
const operationOf = (name: string) => application.operationOf(name === RECORD ? "put" : name);
const openStage = (): Stage => new Stage({}, { application: { ...application, operationOf } });
const as = (clientId: string, operation: string) => ({ clientId, operation, address: "internal" });

test("only the outbox's principal reaches the outbox, and it reaches nothing else", () => {
  const stage = openStage();
  const refused = [{ operation: RECORD }, as(SCHEDULER_PRINCIPAL, RECORD), as(OUTBOX_PRINCIPAL, "put")];
  for (const options of refused) expect(stage.status(stage.admit("alice", { object: "a" }, options))).toBe(404);
  expect(stage.dispatch("", { object: "a" }, as(OUTBOX_PRINCIPAL, RECORD)).ticket.body.principal).toBe(
    OUTBOX_PRINCIPAL,
  );
});

test("a scheduled operation needs no role, but a valid input", () => {
  const stage = openStage();
  const options = as(SCHEDULER_PRINCIPAL, "forbidden");
  expect(stage.dispatch("", { object: "a" }, options).ticket.body.principal).toBe(SCHEDULER_PRINCIPAL);
  expect(stage.status(stage.admit("", { object: 7 }, options))).toBe(400);
});

test.each([
  [OUTBOX_PRINCIPAL, RECORD, 0],
  [SCHEDULER_PRINCIPAL, "put", 1],
])("a quarantined request of %s blocks nobody", (principal, operation, signatures) => {
  const stage = openStage();
  const request = stage.dispatch("", { object: "a" }, as(principal, operation));
  stage.answerAll(request, { verdict: fails() });
  for (let run = stage.shadowRuns.shift(); run; run = stage.shadowRuns.shift()) stage.shadowVerdicts(run, fails());
  stage.decide({ kind: "closed", requestId: request.requestId, home: request.ticket.body.home });
  expect(stage.core.describe(request.requestId)?.log).toBe("L1");
  expect(stage.core.isBlocked({ principal, address: "internal" })).toBe(false);
  expect(stage.factsOf("signatureLearned")).toHaveLength(signatures);
});
