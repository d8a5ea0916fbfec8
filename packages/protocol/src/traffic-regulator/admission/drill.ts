/**
 * The harmless attack with which an administrator tries out the quarantine and its alerts. No application has its
 * operation, so it cannot be executed, and its sender is a system principal, which cannot be blocked.
 */
import { DRILL_OPERATION, DRILL_PRINCIPAL, DRILL_SIGNATURE } from "@redoubt/shared";
import { computeRequestId, digestInput } from "../../digests.ts";
import { quarantineAtAdmission } from "../lifecycle/index.ts";
import type { AdmitRequest } from "../request-types.ts";
import type { AdmittedRecord } from "../types.ts";
import type { AdmissionContext } from "./state.ts";

export function quarantineDrill(regulator: AdmissionContext, { exchange, address, inputText }: AdmitRequest): void {
  const { hasher, makeKey } = regulator.dependencies;
  const key = `made-${makeKey()}`;
  const inputDigest = digestInput(hasher, inputText);
  const record: AdmittedRecord = {
    kind: "admitted",
    requestId: computeRequestId(hasher, DRILL_PRINCIPAL, key, DRILL_OPERATION, inputDigest),
    clientId: DRILL_PRINCIPAL,
    key,
    address,
    operation: DRILL_OPERATION,
    applicationVersion: regulator.application.version,
    inputText,
    inputDigest,
    admittedAt: Math.trunc(regulator.step.wall),
    seed: makeKey() as AdmittedRecord["seed"],
  };
  quarantineAtAdmission(regulator, exchange, record, {
    reason: "signature",
    check: DRILL_SIGNATURE,
    detail: "a test request, which was not executed",
    executionServer: "",
    blamed: true,
    spared: true,
    at: record.admittedAt,
  });
}
