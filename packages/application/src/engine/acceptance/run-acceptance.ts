/**
 * Runs the acceptance test of one change. Replicas, acceptance test servers, shadow runs and the simulator all call this
 * pure, synchronous function, so the same record always gets the same verdict. It trusts the reads and previous
 * versions, which come from the caller's own store, and nothing in the writes or the reply.
 */
import { withMismatch } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { MissingEvidence } from "../../authoring/views.ts";
import { checkEffects } from "../effects/emitted.ts";
import type { AcceptanceApplication } from "../records/application.ts";
import type { AcceptanceOutcome, AcceptanceRecord } from "../records/record.ts";
import { checkSchemaVersions } from "./current-schemas.ts";
import { checkBatch } from "./index-built-in.ts";
import { mismatchOf } from "./mismatch.ts";
import { checkAccess, checkLeaks, checkOperation, checkPastChange, upgradeValues } from "./record-checks.ts";
import { checkCode, checkNoRefusalIsDue, checkRefusalForm, checkRefusalIsDue } from "./refusal-checks.ts";
import {
  checkAccept,
  checkAccountPart,
  checkCompleteness,
  checkPermissions,
  checkReply,
  checkSchemas,
  checkStatedChange,
  checkWrittenValues,
} from "./result-checks.ts";
import { type AcceptanceHelpers, TestedChange } from "./tested-change.ts";

type Row = readonly [of: "any" | "success" | "refusal", check: (change: TestedChange) => CheckFailure | undefined];

/**
 * What a tester checks, in this order. The first failure is the verdict. The names in brackets are those of the
 * failures, which are stable. A check that throws fails as `missing-evidence` or `acceptance-error`.
 */
const CHECKS: readonly Row[] = [
  // Writes are in this version's schema, and keep the fields of a later version (object-schema).
  ["any", checkSchemaVersions],
  // Every stored value can be converted to this version's schema.
  ["any", upgradeValues],
  // A past change keeps this version's invariants and policies, even if its operation is gone (invariant, policy).
  ["any", checkPastChange],
  // The contract has the operation (operation).
  ["any", checkOperation],
  // The request stayed within its access list, and its queries and index writes are right
  // (completeness, access-log, read-only, access-template, index, unique, invariant, limit).
  ["any", checkAccess],
  // The contract declares the refusal, and nothing was written (reply-status, refusal-unknown, refusal-with-writes).
  ["refusal", checkRefusalForm],
  // The versions that were read justify the refusal (refusal-unproved).
  ["refusal", checkRefusalIsDue],
  // A reset or verification code is valid (credential).
  ["success", checkCode],
  // The writes to an account are those that its action requires (credential).
  ["success", checkAccountPart],
  // The reply and the new values match their schemas (reply-schema, object-schema).
  ["success", checkSchemas],
  // The new values keep the invariants of their types (invariant).
  ["success", checkWrittenValues],
  // Every object with `complete: true` was read or written (completeness).
  ["success", checkCompleteness],
  // No guard, `orRefuse` or derived refusal applies (refusal-missed).
  ["success", checkNoRefusalIsDue],
  // The effects are complete, and the contract allows them (effects).
  ["success", checkEffects],
  // A step of an index build matches the stored objects (index).
  ["success", checkBatch],
  // The writes and effects are those of the author's `change` (results-in, emits).
  ["success", checkStatedChange],
  // The author's `accept` passes (the names of its combinators, effects-unjudged).
  ["success", checkAccept],
  // The reply is that of the author's `reply` (reply-derived).
  ["success", checkReply],
  // The policies allow the writes, reads and totals; then `$across` and `$effects` hold (policy).
  ["success", checkPermissions],
  // Neither the reply nor a write contains another object's confidential value (confidentiality).
  ["any", checkLeaks],
];

export function runAcceptance(
  application: AcceptanceApplication,
  record: AcceptanceRecord,
  helpers: AcceptanceHelpers = {},
): AcceptanceOutcome {
  const change = new TestedChange(application, record, helpers);
  const failure = firstFailure(change);
  if (!failure) return { pass: true, ...change.notes };
  const { check, detail, compared } = failure;
  return {
    pass: false,
    check,
    detail: compared && helpers.quotesValues ? withMismatch(detail, mismatchOf(compared)) : detail,
  };
}

function firstFailure(change: TestedChange): CheckFailure | undefined {
  const kind = change.stored.reply.status === 200 ? "success" : "refusal";
  try {
    for (const [of, check] of CHECKS) {
      const failure = of === "any" || of === kind ? check(change) : undefined;
      if (failure) return failure;
    }
    return undefined;
  } catch (error) {
    if (error instanceof MissingEvidence) return { check: "missing-evidence", detail: error.message };
    const detail =
      error instanceof Error ? `${error.message}${change.helpers.framesOf?.(error) ?? ""}` : "the routine threw";
    return { check: "acceptance-error", detail };
  }
}
