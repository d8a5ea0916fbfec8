/**
 * Runs the trusted code of an operation, and names its failure. A worker calls this to answer, and a tester to verify a
 * failure that the worker reported.
 */
import { type Failure, inCanonicalOrder } from "@redoubt/shared";
import { ConflictError } from "../../authoring/conflict-errors.ts";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { MissingEvidence } from "../../authoring/views.ts";
import { checkCompleteness, checkSchemas } from "../acceptance/result-checks.ts";
import { conflictFailure, policyFailure } from "../constraints/reports.ts";
import type { OperationSteps, Values } from "../execution/operation-steps.ts";
import { maskedFailure } from "../privacy/mask-failure.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { AcceptanceRecord, OperationResult } from "../records/record.ts";

/** The detail of a bug. It must not quote a sensitive value. */
export type DescribeError = (error: unknown) => string;

export const thrownBug = (error: unknown, describe: DescribeError): Failure => ({
  kind: "bug",
  check: "thrown",
  detail: describe(error),
});

/** Undefined if it is the handler's turn. */
export function runTrusted(
  steps: OperationSteps,
  before: Values,
  describe: DescribeError,
): OperationResult | Failure | undefined {
  try {
    steps.begin(before);
    if (steps.request.hasHandler) return undefined;
    // It goes first: a reply may throw for a caller whom it does not expect, and a conflict tells of another's objects.
    const denied = steps.denial(before);
    if (denied) return policyFailure(denied);
    const { result, violation, record } = steps.finish(before, undefined);
    if (violation) throw violation;
    return ownTestFailure(steps, record(), describe) ?? result;
  } catch (error) {
    if (error instanceof ConflictError && error.conflict) return conflictFailure(error.conflict, error.message);
    return steps.refused(error) ?? thrownBug(error, describe);
  }
}

/** The checks that the result of trusted code can fail. The others compare it with itself. */
function ownTestFailure(steps: OperationSteps, record: AcceptanceRecord, describe: DescribeError): Failure | undefined {
  const { contract, operation } = steps.request;
  const bug = (failure: CheckFailure): Failure => ({
    kind: "bug",
    check: failure.check,
    detail: maskedFailure(contract, failure, () => record),
  });
  try {
    const result = { contract, operation, access: [...(steps.scope?.access.values() ?? [])], record };
    const failure = checkSchemas(result) ?? checkCompleteness(result) ?? acceptFailure(steps, record);
    return failure && bug(failure);
  } catch (error) {
    const check = error instanceof MissingEvidence ? "missing-evidence" : "acceptance-error";
    return { kind: "bug", check, detail: describe(error) };
  }
}

/** `accept` gets a copy, as at a tester, because it may modify what it sees. */
export const acceptFailure = ({ request, scope }: OperationSteps, record: AcceptanceRecord): CheckFailure | undefined =>
  request.routine?.accept?.(viewOf(inCanonicalOrder(record) as AcceptanceRecord, scope?.results, request.deriveId));
