/** Compiles and prepares an application for a test, and throws an error that lists its problems. */
import type { Result } from "@redoubt/shared";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "../../compiler/definition/compile-contract.ts";
import { prepareAcceptance } from "../../engine/acceptance/prepare-acceptance.ts";
import type { AcceptanceApplication } from "../../engine/records/application.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";

/** Problems as lines of text. */
export const problemText = (problems: readonly ContractProblem[]): string =>
  problems.map(({ where, field, message }) => `${where}${field ? ` ${field}` : ""}: ${message}`).join("\n");

function orThrow<Value>(result: Result<Value, readonly ContractProblem[]>): Value {
  if (!result.ok) throw new Error(problemText(result.error));
  return result.value;
}

export const mustCompile = (definition: ContractDefinition): ContractJson => orThrow(compileContract(definition));

export const mustPrepare = (contract: ContractJson, routines: unknown, upgrades?: unknown): AcceptanceApplication =>
  orThrow(prepareAcceptance(contract, routines, upgrades));
