/**
 * Every role sees request IDs, and a client may name its idempotency key after a record, such as `admit-11`. Anybody could
 * then try inputs until the hash matches. So a request with a client's key gets a keyed hash of that plain ID.
 *
 * Logs and outcomes that were stored in data format 17 or earlier hold plain IDs, and a retry of such a request must not
 * run again. It keeps its plain ID while the logs know it. After that, the masters are asked about the plain ID first.
 */
import type { RequestId } from "@redoubt/shared";
import { computeRequestId, keyedRequestId } from "../../digests.ts";
import type { AdmittedRecord, TrafficRegulatorDependencies } from "../types.ts";
import type { RequestLogs } from "./request-logs.ts";

interface Context {
  readonly dependencies: TrafficRegulatorDependencies;
  readonly logs: RequestLogs;
}

type Call = Pick<AdmittedRecord, "clientId" | "key" | "operation" | "inputDigest">;

export const plainIdOf = ({ dependencies }: Context, { clientId, key, operation, inputDigest }: Call): RequestId =>
  computeRequestId(dependencies.hasher, clientId, key, operation, inputDigest);

/** Undefined while the regulator cannot read its key. */
export const keyedIdOf = ({ dependencies: { deriveKey } }: Context, plainId: RequestId): RequestId | undefined =>
  deriveKey ? keyedRequestId(deriveKey, plainId) : plainId;

/** The ID of a request whose key its sender chose. Undefined while the regulator cannot read its key. */
export function requestIdOf(
  regulator: Context,
  call: Call,
  plainId = plainIdOf(regulator, call),
): RequestId | undefined {
  const { logs } = regulator;
  const isStored =
    logs.which(plainId) !== undefined ||
    logs.evictedKeys.useOf({ clientId: call.clientId, key: call.key, requestId: plainId }) === "same-request";
  return isStored ? plainId : keyedIdOf(regulator, plainId);
}

/** The request's plain ID, if that is not its ID and may have an outcome. */
export function earlierIdOf(
  regulator: Context,
  record: AdmittedRecord,
  plainId = plainIdOf(regulator, record),
): RequestId | undefined {
  return plainId !== record.requestId && regulator.logs.seen.mayHave(plainId) ? plainId : undefined;
}
