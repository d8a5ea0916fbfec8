/**
 * Validates a client's input against the contract, with validators that are compiled once, and checks that it yields
 * valid object names. Each problem names the field, the expected value and the kind of value received. It never quotes
 * a string, which could be a secret sent in the wrong field.
 */
import type { ContractJson } from "@redoubt/application/internal";
import { inputProblems, operationOf, readersOf } from "@redoubt/application/internal";

/** `field` is a JSON pointer into the input, "" for all of it. */
export interface InputProblem {
  readonly field: string;
  readonly expected: string;
  readonly got: string;
}

export type InputOutcome = { readonly ok: true } | { readonly ok: false; readonly problems: readonly InputProblem[] };

export interface InputValidators {
  /** True when the contract has such an operation. */
  has(operation: string): boolean;
  /** Throws for an operation that the contract does not have. */
  validateInput(operation: string, input: unknown): InputOutcome;
}

export function createValidators(contract: ContractJson): InputValidators {
  // An invalid schema must fail here, and not at the first request.
  for (const name of Object.keys(contract.operations)) readersOf(contract).input(name);
  const has = (operation: string): boolean => operationOf(contract, operation) !== undefined;
  return {
    has,
    validateInput(operation, input) {
      if (!has(operation)) throw new Error(`no operation "${operation}"`);
      const problems = inputProblems(contract, operation, input);
      return problems.length > 0 ? { ok: false, problems } : { ok: true };
    },
  };
}
