/**
 * Validates a client's input against the contract, with validators that are compiled once, and checks that it yields
 * valid object names. Each problem names the field, the expected value and the kind of value received. It never quotes
 * a string, which could be a secret sent in the wrong field.
 */
import type { ContractJson } from "@redoubt/application/internal";
import { inputProblems, readersOf } from "@redoubt/application/internal";
import type { SchemaValidator } from "./schema-validators.ts";
import { schemaCompiler } from "./schema-validators.ts";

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
  const validators = new Map<string, SchemaValidator>();
  let compile: ReturnType<typeof schemaCompiler> | undefined;
  for (const { name, input } of Object.values(contract.operations)) {
    // Older bundles have no rules, only the JSON Schema.
    const hasRules = readersOf(contract).input(name) !== undefined;
    compile ??= hasRules ? undefined : schemaCompiler();
    validators.set(name, (hasRules ? undefined : compile?.(input)) ?? (() => []));
  }
  return {
    has: (operation) => validators.has(operation),
    validateInput(operation, input) {
      const validate = validators.get(operation);
      if (!validate) throw new Error(`no operation "${operation}"`);
      const found = validate(input);
      const problems = found.length > 0 ? found : inputProblems(contract, operation, input);
      return problems.length > 0 ? { ok: false, problems } : { ok: true };
    },
  };
}
