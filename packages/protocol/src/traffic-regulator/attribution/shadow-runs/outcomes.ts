/**
 * Handles a request whose shadow runs failed, and reports the result of attribution to the manager (docs/internals/protocol.md
 * §6).
 */
import { type Attribution, INDEX_PRINCIPAL, isEndUser } from "@redoubt/shared";
import { type Blame, type PendingRequest, reportEvent } from "../../logs/index.ts";
import type { ShadowJudgement } from "../attribution.ts";
import { confirmedFailureOf, keepsThrowing } from "../circuit-breaker/handler-failures.ts";
import { isWithheld, withhold } from "../circuit-breaker/open-circuit.ts";
import { startDiagnosis } from "../diagnosis/diagnosis.ts";
import { costOf, FAILURE_COSTS, type FailureCost } from "../failure-costs.ts";
import type { AttributionContext } from "../state.ts";
import { evidenceOf } from "../trail.ts";

/** Reports the result of attribution to the manager, with its evidence. */
export function noteAttribution(
  regulator: AttributionContext,
  request: PendingRequest,
  found: Pick<Attribution, "guilty" | "servers" | "check" | "detail">,
): void {
  reportEvent(regulator, { kind: "attributed", requestId: request.requestId, ...found, evidence: evidenceOf(request) });
}

/** Closes the request, or keeps it pending when the circuit breaker suspects the application instead. */
export function classifyFailure(
  regulator: AttributionContext,
  request: PendingRequest,
  judgement: Extract<ShadowJudgement, { kind: "malformed" | "untestable" }>,
): void {
  regulator.attribution.shadows.drop(request);
  const close = (): void => void regulator.attribution.callbacks.advance(request, "malformed");
  if (judgement.kind === "untestable") {
    request.blamed = false;
    close();
    return;
  }
  const outcome = blameMalformed(regulator, request, judgement);
  if (outcome === "closed") close();
  if (outcome !== "reproduced") return;
  startDiagnosis(regulator, request, () => {
    const cause = typeof request.diagnosis === "object" ? request.diagnosis.cause : "untested";
    // A sender that is not blocked will probably try again.
    if (isEndUser(request.record.clientId) || (cause !== "input" && cause !== "untested"))
      regulator.attribution.recentFailures.add(request.record, regulator.step.now);
    close();
  });
}

/** Testers have reproduced the failure with trusted code, so its cause is the operation. */
export function classifyBug(regulator: AttributionContext, request: PendingRequest, blame: Blame): void {
  const { check } = blame;
  const isThrown = check === "thrown";
  regulator.attribution.shadows.drop(request);
  request.blame = isThrown ? { ...blame, failure: "thrown" } : blame;
  request.blamed = !isThrown;
  if (armDefences(regulator, request, FAILURE_COSTS.openBug, blame, false) === "withheld") return;
  request.diagnosis = { cause: "operation", objects: [] };
  regulator.attribution.callbacks.advance(request, "malformed");
}

type Outcome = "withheld" | "closed" | "reproduced";

/** Records what the request failed. `withheld`: it waits for another version. `closed`: its cause need not be found. */
function blameMalformed(
  regulator: AttributionContext,
  request: PendingRequest,
  judgement: Extract<ShadowJudgement, { kind: "malformed" }>,
): Outcome {
  const { blame, record } = request;
  const failure = confirmedFailureOf(regulator, request);
  const check = failure ?? judgement.check;
  // Prefer the first attempt's detail if it failed in the same way.
  const detail = blame?.direct && (!failure || blame.check === failure) ? blame.detail : judgement.detail;
  let cost: FailureCost = FAILURE_COSTS.failedRun;
  if (failure) {
    const found = { detector: "crash", reason: "crash", check, detail, failure } as const;
    request.blame = { ...(blame ?? blameOfShadowRun(request, check, detail)), ...found };
    request.blamed = failure === "thrown" && keepsThrowing(regulator, request);
    cost = costOf(found);
  } else if (!blame) request.blame = blameOfShadowRun(request, check, detail);
  // The shadow run's finding says more about the request than a crash or timeout of the first attempt.
  else if (!blame.direct || blame.detector !== "acceptance-test")
    request.blame = { ...blame, check, detail: `${blame.detail}; ${judgement.detail}`.slice(0, 2_000) };
  // Its deployment fails. Kept for a retry, it could run after a later one.
  if (record.clientId === INDEX_PRINCIPAL) {
    request.blamed = false;
    return "closed";
  }
  return armDefences(regulator, request, cost, { check, detail }, blame !== undefined);
}

/** @param wasAttempt it failed outside the suspect lane, and cost a server */
function armDefences(
  regulator: AttributionContext,
  request: PendingRequest,
  cost: FailureCost,
  { check, detail }: Pick<Blame, "check" | "detail">,
  wasAttempt: boolean,
): Outcome {
  const { record } = request;
  const { recentFailures, restrictions } = regulator.attribution;
  if (cost.shadowsNextCalls) recentFailures.add(record, regulator.step.now);
  if (cost.restrictsOperation) restrictions.failed(record, regulator.step.wall, wasAttempt);
  if (!cost.countsForBreaker || !isWithheld(regulator, request, { operation: record.operation, check, detail }))
    return cost.findsCause ? "reproduced" : "closed";
  request.blamed = false;
  return withhold(regulator, request, check) ? "withheld" : "closed";
}

/** For a request that had no attempt, because it started with shadow runs. */
export const blameOfShadowRun = ({ attempt }: PendingRequest, check: string, detail: string): Blame => ({
  detector: "acceptance-test",
  check,
  detail,
  reason: "acceptance-test",
  server: "",
  incarnation: "",
  attempt,
  reads: [],
  direct: false,
});
