/** Screening of the requests that the cluster makes itself. Blocks and roles do not apply to them. */
import { type Digest, OWN_OPERATIONS, REPAIR_OPERATION, REPAIR_PRINCIPAL } from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { RegulatedApplication } from "../types.ts";

/** The client for a system principal; undefined when the operation does not exist for that principal. */
export function systemClient(application: RegulatedApplication, principal: string, operation: string) {
  const client = { id: principal, name: principal, keyHash: "" as Digest, roles: [] };
  if (principal === REPAIR_PRINCIPAL) return operation === REPAIR_OPERATION ? client : undefined;
  const prefix = OWN_OPERATIONS.get(principal);
  const isOwn = prefix === undefined ? !operation.startsWith("$") : operation.startsWith(prefix);
  if (!isOwn || operation === GENESIS_OPERATION || !application.operationOf(operation)) return undefined;
  return client;
}
