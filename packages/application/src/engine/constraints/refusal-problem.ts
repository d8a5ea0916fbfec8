/**
 * The problem document of a business refusal. The contract fixes its exact text, so an execution server can only choose
 * which refusal to claim, and the acceptance test must confirm that choice.
 */
import type { Conflict } from "@redoubt/shared";
import { type ContractJson, type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import { refusalOnConflict } from "./constraints.ts";

/** RFC 9457 problem document of a refusal. */
export interface RefusalProblem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
}

/** Stable `type` of a refusal: `urn:redoubt:<application>:<refusal>`. */
export const refusalType = (contract: Pick<ContractJson, "name">, refusal: string): string =>
  `urn:redoubt:${contract.name}:${refusal}`;

/** The problem document of a refusal that the operation declares, or undefined. */
export function refusalProblem(
  contract: ContractJson,
  operation: OperationContract,
  refusal: string,
): RefusalProblem | undefined {
  const declared = Object.hasOwn(operation.refusals, refusal) ? operation.refusals[refusal] : undefined;
  if (!declared) return undefined;
  return {
    type: refusalType(contract, refusal),
    title: declared.title,
    status: declared.status,
    detail: declared.detail,
  };
}

/** The refusal to which an operation maps this conflict, if it does. */
export function conflictRefusal(
  contract: ContractJson,
  name: string,
  conflict: Pick<Conflict, "objectType" | "name">,
): RefusalProblem | undefined {
  const operation = operationOf(contract, name);
  const refusal = operation && refusalOnConflict(operation, conflict);
  return operation && refusal !== undefined ? refusalProblem(contract, operation, refusal) : undefined;
}
