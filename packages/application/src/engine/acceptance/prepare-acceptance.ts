/**
 * Binds a contract to its acceptance routines, once per process. It loads the schemas and checks that every operation
 * has a routine and every refusal a predicate. The bundler uses it to reject incomplete applications.
 */
import { fail, ok, type Result } from "@redoubt/shared";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { readersOf } from "../../model/schemas/contract-readers.ts";
import { ownField } from "../../model/values/json-values.ts";
import { INVALID_CODE, takesCode } from "../accounts/code-text.ts";
import { genesisProblems } from "../constraints/check-values.ts";
import { predicateProblems, PREDICATES_KEY, predicatesIn } from "../constraints/predicates.ts";
import { policiesIn, POLICY_KEYS, policyProblems } from "../policies/prepare-policies.ts";
import type { AcceptanceApplication, AcceptanceRoutine } from "../records/application.ts";
import { upgradeProblems } from "../records/upgrades.ts";
import { builtInRoutine } from "./built-ins.ts";
import { onConflictProblems } from "./on-conflict.ts";

const GUARDS = "$guards";

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;

/** The routine of an operation, built in or from the default export of acceptance.ts. */
export function routineOf(routines: unknown, operation: string): AcceptanceRoutine | undefined {
  const own = builtInRoutine(operation) ?? ownField(routines, operation);
  const guards = ownField(routines, GUARDS);
  return (guards && isRecord(own) ? { ...own, guards } : own) as AcceptanceRoutine | undefined;
}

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
    const routine = routineOf(routines, operation.name);
    checkRoutine(operation, routine, (field, message) => problems.push({ where, field, message }));
    if (routine) found.set(operation.name, routine);
  }
  if (isRecord(routines))
    for (const name of Object.keys(routines))
      if (![GUARDS, PREDICATES_KEY, ...POLICY_KEYS].includes(name) && !Object.hasOwn(contract.operations, name))
        problems.push({
          where: `operation ${name}`,
          field: "",
          message: "has an acceptance test but is not in the contract",
        });
  const predicates = predicatesIn(routines);
  problems.push(...predicateProblems(contract, predicates), ...onConflictProblems(contract, predicates));
  const policies = policiesIn(routines);
  problems.push(...policyProblems(contract, policies));
  if (problems.length === 0) problems.push(...genesisProblems({ contract, predicates }));
  if (problems.length > 0) return fail(problems);
  openReaders(contract);
  return ok({ contract, routines: found, upgrades, predicates, policies });
}

const isFunction = (value: unknown): boolean => typeof value === "function";

function checkRoutine(
  operation: OperationContract,
  routine: unknown,
  report: (field: string, message: string) => void,
): void {
  const { derived, readOnly, preconditions = [] } = operation;
  if (!isRecord(routine) || !((derived && readOnly) || isFunction(routine.accept) || routine.change !== undefined)) {
    report("accept", "the operation has no acceptance test");
    return;
  }
  if (routine.change !== undefined) {
    if (!isFunction(routine.change)) report("change", "must be a function of the view");
    if (!derived) report("change", "a change function needs derived: true in the contract");
    if (readOnly) report("change", "the operation is read-only");
  }
  if (derived && !isFunction(routine.reply) && (routine.reply !== undefined || operation.output.type !== "null"))
    report("reply", "the operation is derived but has no reply function");
  if (!derived && isFunction(routine.reply)) report("reply", "a reply function needs derived: true in the contract");
  for (const each of preconditions)
    if ("guard" in each && !isFunction(ownField(routine.guards, each.guard)))
      report("guard", `guard "${each.guard}" has no predicate under ${GUARDS} in acceptance.ts`);
  const implied = [...preconditions.map(({ refusal }) => refusal), ...Object.values(operation.onConflict ?? {})];
  for (const refusal of Object.keys(operation.refusals)) {
    if (refusal === INVALID_CODE && takesCode(operation.account)) continue;
    if (!isFunction(ownField(routine.refusals, refusal)) && !implied.includes(refusal))
      report("refusals", `refusal "${refusal}" has no predicate that proves it`);
  }
  // With shared refusals it is easy to assume that one applies. Its predicate would never run.
  if (implied.length > 0 || routine.change !== undefined)
    for (const refusal of Object.keys(routine.refusals ?? {}))
      if (!Object.hasOwn(operation.refusals, refusal))
        report("refusals", `"${refusal}" has a predicate, but is not among the operation's refusals in the contract`);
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
