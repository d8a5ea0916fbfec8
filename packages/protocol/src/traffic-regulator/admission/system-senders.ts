/** Screening of the requests that the cluster makes itself to deliver effects and write repairs. Blocks and roles do not apply to them. */
import { type Digest, isOutboxOperation, OUTBOX_PRINCIPAL, REPAIR_OPERATION, REPAIR_PRINCIPAL } from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { RegulatedApplication } from "../types.ts";

/** The client for a system principal; undefined when the operation does not exist for that principal. */
export function systemClient(application: RegulatedApplication, principal: string, operation: string) {
  const client = { id: principal, name: principal, keyHash: "" as Digest, roles: [] };
  if (principal === REPAIR_PRINCIPAL) return operation === REPAIR_OPERATION ? client : undefined;
  const isOwn = principal === OUTBOX_PRINCIPAL ? isOutboxOperation(operation) : !operation.startsWith("$");
  if (!isOwn || operation === GENESIS_OPERATION || !application.operationOf(operation)) return undefined;
  return client;
}
