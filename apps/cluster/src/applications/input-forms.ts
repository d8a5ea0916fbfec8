/** The forms of an input that screening, backtests and probes use. The regulator and the manager share this code. */
import {
  type ContractJson,
  normalizedInput,
  operationOf,
  readersOf,
  withDummySecrets,
} from "@redoubt/application/internal";
import type { RegulatedApplication } from "@redoubt/protocol";
import { canonicalJson } from "@redoubt/shared";
import { parseInput } from "./parsing/parsed-inputs.ts";

export type InputForms = Required<Pick<RegulatedApplication, "normaliseInput" | "withDummySecrets">>;

export function inputFormsOf(contract: ContractJson): InputForms {
  // Exact signatures, rules and learned signatures ask one after the other.
  let last = { operation: "", inputText: "", normal: "" };
  return {
    normaliseInput(operation, inputText) {
      if (!readersOf(contract).input(operation)?.alters) return inputText;
      if (last.operation !== operation || last.inputText !== inputText)
        last = {
          operation,
          inputText,
          normal: rewrite(inputText, (input) => normalizedInput(contract, operation, input)),
        };
      return last.normal;
    },
    withDummySecrets(name, inputText) {
      const operation = operationOf(contract, name);
      return operation?.secrets ? rewrite(inputText, (input) => withDummySecrets(operation, input)) : inputText;
    },
  };
}

function rewrite(inputText: string, change: (input: unknown) => unknown): string {
  const input = parseInput(inputText);
  if (input === undefined) return inputText;
  const changed = change(input);
  return changed === input ? inputText : canonicalJson(changed);
}
