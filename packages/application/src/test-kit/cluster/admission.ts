/** The traffic regulator's checks of a request's caller and input, for tests without a cluster. */
import {
  anonymousAddressOf,
  isAllowedToCall,
  isEndUser,
  isSystemPrincipal,
  LIMITS,
  SCHEDULER_PRINCIPAL,
} from "@redoubt/shared";
import { isSchedulerOnly } from "../../compiler/definition/compile-providers.ts";
import { inputProblems } from "../../engine/accounts/input-problems.ts";
import { evaluateAccess } from "../../engine/scope/access.ts";
import { type ContractJson, operationOf } from "../../model/contract/contract-json.ts";
import type { FieldProblem } from "../../model/names/template.ts";
import { problemSentence } from "../../model/schemas/expected.ts";
import { sealForTrial } from "./accounts.ts";

export interface Caller {
  readonly principal: string;
  /** Default: a client has every role that the operation allows. */
  readonly roles?: readonly string[] | undefined;
}

/** Why a request is not executed, and the problem document that its client gets. */
export interface NotAdmitted {
  readonly check: "allow" | "input";
  readonly problem: {
    readonly title: string;
    readonly status: number;
    readonly detail: string;
    readonly errors?: readonly FieldProblem[];
  };
}

/** The caller of a request that names none: the scheduler where nobody else may call. */
export function defaultPrincipal(contract: ContractJson, name: string, otherwise: string): string {
  const operation = operationOf(contract, name);
  return operation && isSchedulerOnly(operation) ? SCHEDULER_PRINCIPAL : otherwise;
}

/** Undefined for a request that is admitted, and for an operation that the contract does not have. */
export function admissionProblem(
  contract: ContractJson,
  name: string,
  input: unknown,
  { principal, roles }: Caller,
): NotAdmitted | undefined {
  const operation = operationOf(contract, name);
  if (!operation) return undefined;
  const { allow } = operation;
  const caller = { id: principal, roles: isEndUser(principal) ? [] : (roles ?? allow) };
  const hasUsers = contract.users !== undefined;
  // Tests of a contract without end users may still name one, to give `$user` a value.
  const isUnrestricted = isSystemPrincipal(principal) || (!hasUsers && allow.length === 0);
  if (!isUnrestricted && !isAllowedToCall(allow, caller, hasUsers)) {
    const detail = `${name} allows ${allow.length === 0 ? "clients with a key" : allow.join(", ")}, not ${principal}`;
    return anonymousAddressOf(principal) === undefined
      ? { check: "allow", problem: { title: "This client may not call this operation", status: 403, detail } }
      : { check: "allow", problem: { title: "Authentication is required", status: 401, detail } };
  }
  if (Buffer.byteLength(JSON.stringify(input) ?? "") > LIMITS.inputBytesMax) {
    const detail = `the input has more than ${LIMITS.inputBytesMax} bytes`;
    return { check: "input", problem: { title: "The request is too large", status: 413, detail } };
  }
  const malformed = { title: "The request is malformed", status: 400 };
  const errors = inputProblems(contract, name, input);
  if (errors.length > 0) return { check: "input", problem: { ...malformed, detail: problemSentence(errors), errors } };
  return namesNoObject(contract, name, input)
    ? { check: "input", problem: { ...malformed, detail: "the input names no object" } }
    : undefined;
}

/** All access templates are plain, and repeat over lists that are empty. A cluster has nowhere to send such a request. */
export function namesNoObject(contract: ContractJson, name: string, input: unknown): boolean {
  if (operationOf(contract, name)?.scoped) return false;
  const access = evaluateAccess(contract, name, sealForTrial(contract, name, input));
  return access.ok && access.value.length === 0;
}
