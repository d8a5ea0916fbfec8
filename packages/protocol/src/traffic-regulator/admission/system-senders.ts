/** Screening of the requests that the cluster makes itself to deliver effects. Blocks and roles do not apply to them. */
import { type Digest, isOutboxOperation, OUTBOX_PRINCIPAL } from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { RegulatedApplication } from "../types.ts";

/** The client for a system principal; undefined when the operation does not exist for that principal. */
export function systemClient(application: RegulatedApplication, principal: string, operation: string) {
  const isOwn = principal === OUTBOX_PRINCIPAL ? isOutboxOperation(operation) : !operation.startsWith("$");
  if (!isOwn || operation === GENESIS_OPERATION || !application.operationOf(operation)) return undefined;
  return { id: principal, name: principal, keyHash: "" as Digest, roles: [] };
}
