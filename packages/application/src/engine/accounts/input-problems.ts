/**
 * Validates an input against the contract: its schema, and whether it yields valid object names. The traffic regulator
 * and the test kit both use it.
 */
import { type ContractJson, operationOf } from "../../model/contract/contract-json.ts";
import type { FieldProblem } from "../../model/names/template.ts";
import { readersOf } from "../../model/schemas/contract-readers.ts";
import { evaluateAccess } from "../scope/access.ts";
import { readSentInput, replaceSecrets } from "./sealing.ts";

/** Empty when the input is valid. An unknown operation is reported as a problem with the whole input. */
export function inputProblems(contract: ContractJson, operation: string, input: unknown): readonly FieldProblem[] {
  const secrets = operationOf(contract, operation)?.secrets;
  if (!secrets) return sealedInputProblems(contract, operation, input);
  const sent = readSentInput(secrets, input);
  if (!sent.ok) return sent.problems;
  return sealedInputProblems(
    contract,
    operation,
    replaceSecrets(secrets, sent.value, () => ANY_DIGEST),
  );
}

const ANY_DIGEST = "0".repeat(64);

/** The same for an input whose secrets have been replaced. */
export function sealedInputProblems(
  contract: ContractJson,
  operation: string,
  input: unknown,
): readonly FieldProblem[] {
  const read = readersOf(contract).input(operation)?.read(input);
  if (read && !read.ok) return read.problems;
  // Input that passes the schema may still yield an invalid object name, because keys allow only plain characters.
  const access = evaluateAccess(contract, operation, input);
  if (access.ok) return [];
  const { field, expected, got } = access.error;
  return [{ field, expected, got }];
}
