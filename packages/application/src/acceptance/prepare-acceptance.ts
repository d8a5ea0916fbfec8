/**
 * Binds a contract to its acceptance routines, once per process. It loads the schemas and checks that every operation
 * has a routine and every refusal a predicate. The bundler uses it to reject incomplete applications.
 */
import type { Result } from "@redoubt/shared";
import { fail, ok } from "@redoubt/shared";
import type { ContractProblem } from "../contract/compile-contract.ts";
import type { ContractJson } from "../contract/contract-json.ts";
import { upgradeProblems } from "../contract/upgrades.ts";
import { builtInRoutine } from "../data/built-ins.ts";
import { readersOf } from "../rules/contract-readers.ts";
import { INVALID_CODE, takesCode } from "../users/code-text.ts";
import type { AcceptanceRoutine } from "./define-acceptance.ts";

/** A contract ready to test changes with. */
export interface AcceptanceApplication {
  readonly contract: ContractJson;
  readonly routines: ReadonlyMap<string, AcceptanceRoutine>;
  /** The `upgrades` export of acceptance.ts: the upgrade steps for object schemas. */
  readonly upgrades: unknown;
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;

/** The routine of an operation, built in or from the default export of acceptance.ts. */
export const routineOf = (routines: unknown, operation: string): AcceptanceRoutine | undefined =>
  builtInRoutine(operation) ??
  (isRecord(routines) && Object.hasOwn(routines, operation) ? (routines[operation] as AcceptanceRoutine) : undefined);

/** `routines` and `upgrades` are the default and `upgrades` exports of acceptance.ts, not yet validated. */
export function prepareAcceptance(
  contract: ContractJson,
  routines: unknown,
  upgrades?: unknown,
): Result<AcceptanceApplication, readonly ContractProblem[]> {
  const problems: ContractProblem[] = upgradeProblems(contract, upgrades, "acceptance.ts");
  const found = new Map<string, AcceptanceRoutine>();
  for (const operation of Object.values(contract.operations)) {
    const where = `operation ${operation.name}`;
    const routine: unknown = routineOf(routines, operation.name);
    const needsAccept = !(operation.derived && operation.readOnly);
    if (!isRecord(routine) || (needsAccept && typeof routine.accept !== "function")) {
      problems.push({ where, field: "accept", message: "the operation has no acceptance test" });
      continue;
    }
    if (operation.derived && typeof routine.reply !== "function")
      problems.push({ where, field: "reply", message: "the operation is derived but has no reply function" });
    if (!operation.derived && typeof routine.reply === "function")
      problems.push({ where, field: "reply", message: "a reply function needs derived: true in the contract" });
    for (const refusal of Object.keys(operation.refusals)) {
      if (refusal === INVALID_CODE && takesCode(operation.account)) continue;
      const predicates = routine.refusals;
      if (!isRecord(predicates) || !Object.hasOwn(predicates, refusal) || typeof predicates[refusal] !== "function")
        problems.push({ where, field: "refusals", message: `refusal "${refusal}" has no predicate that proves it` });
    }
    found.set(operation.name, routine as unknown as AcceptanceRoutine);
  }
  if (isRecord(routines))
    for (const name of Object.keys(routines))
      if (!Object.hasOwn(contract.operations, name))
        problems.push({
          where: `operation ${name}`,
          field: "",
          message: "has an acceptance test but is not in the contract",
        });
  if (problems.length > 0) return fail(problems);
  openReaders(contract);
  return ok({ contract, routines: found, upgrades });
}

/** Loads the schemas eagerly, so that an invalid one fails when the application is prepared. */
function openReaders(contract: ContractJson): void {
  const readers = readersOf(contract);
  for (const operation of Object.keys(contract.operations)) {
    readers.input(operation);
    readers.output(operation);
  }
  for (const type of Object.keys(contract.objects)) readers.object(type);
}
