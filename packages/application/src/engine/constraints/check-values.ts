/** The invariants that concern one object. Values are in the current schema, and no report quotes one. */
import { type Conflict, invariantReport } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import {
  type ContractJson,
  type ObjectContract,
  objectContractOf,
  type Scalar,
} from "../../model/contract/contract-json.ts";
import type { Predicates } from "../../model/contract/invariant-contract.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { copyOf, jsonEqual, ownField } from "../../model/values/json-values.ts";
import { fieldValue, scalarOf } from "../indexes/index-entries.ts";
import type { ObjectChange } from "../indexes/index-store.ts";
import { isInverted } from "../indexes/object-entries.ts";
import { immutableName, invariantsOf, transitionsName } from "./constraints.ts";
import { holds, predicatesOf } from "./predicates.ts";
import { rangeIndexesOf } from "./ranges.ts";

export interface Invariants {
  readonly contract: ContractJson;
  readonly predicates?: Predicates | undefined;
}

/** Of a bundled contract's type. */
export const invariantNamesOf = (type: ObjectContract): string[] => invariantsOf(type).map(({ name }) => name);

export const hasInvariants = ({ objects }: ContractJson): boolean =>
  Object.values(objects).some((type) => invariantNamesOf(type).length > 0);

interface ValueRule {
  readonly kind: Conflict["kind"];
  readonly name: string;
  readonly test: (value: unknown) => unknown;
  readonly problem: string;
}

const valueRulesOf = (type: ObjectContract, predicates: Predicates | undefined): ValueRule[] => [
  ...Object.entries(predicatesOf(predicates, type.type) ?? {}).map(([name, test]) => ({
    kind: "predicate" as const,
    name,
    test,
    problem: "does not satisfy it",
  })),
  ...rangeIndexesOf(type).map((index) => ({
    kind: "overlap" as const,
    name: index.exclusion.name,
    test: (value: unknown) => !isInverted(index, value),
    problem: "ends before it starts",
  })),
];

/** The name of the first invariant that a stored value violates by itself. */
export function violatedBy({ contract, predicates }: Invariants, object: string, value: unknown): string | undefined {
  const type = value === null ? undefined : objectContractOf(contract, object);
  return type && valueRulesOf(type, predicates).find(({ test }) => !holds(test, value))?.name;
}

export const genesisProblems = (invariants: Invariants): ContractProblem[] =>
  invariants.contract.genesis.flatMap(({ object, value }) => {
    const name = violatedBy(invariants, object, value);
    return name === undefined ? [] : { where: "genesis", field: object, message: `violates the invariant "${name}"` };
  });

/** The object's type, if it has invariants. */
export function constrainedType({ contract, predicates }: Invariants, object: string): ObjectContract | undefined {
  const type = objectContractOf(contract, object);
  if (!type) return undefined;
  const hasOwn = type.immutable ?? type.transitions ?? predicatesOf(predicates, type.type);
  return hasOwn || rangeIndexesOf(type).length > 0 ? type : undefined;
}

/**
 * @param isPast a repair may remove what fails. So only the change that made a value wrong fails, and an error of a predicate
 * is passed on.
 */
export function checkInvariants(
  invariants: Invariants,
  writes: readonly ObjectChange[],
  isPast = false,
): (CheckFailure & { readonly conflict: Conflict }) | undefined {
  for (const write of writes) {
    const { object, before, after } = write;
    const type = after === null ? undefined : constrainedType(invariants, object);
    if (!type) continue;
    const isViolated = ({ test }: ValueRule): boolean =>
      isPast ? test(copyOf(after)) !== true && (before === null || holds(test, before)) : !holds(test, after);
    const found = wrongStep(type, write) ?? valueRulesOf(type, invariants.predicates).find(isViolated);
    if (!found) continue;
    const { kind, name, problem } = found;
    const conflict = { kind, objectType: type.type, name };
    return { check: "invariant", detail: invariantReport(name, `${object} ${problem}`), conflict };
  }
  return undefined;
}

function wrongStep(
  { immutable, transitions }: ObjectContract,
  { before, after }: ObjectChange,
): Omit<ValueRule, "test"> | undefined {
  for (const field of before === null ? [] : (immutable ?? []))
    if (!jsonEqual(fieldValue(before, field) ?? null, fieldValue(after, field) ?? null))
      return { kind: "immutable", name: immutableName(field), problem: `changes its ${field}` };
  for (const [field, { initial, next }] of Object.entries(transitions ?? {})) {
    const [from, to] = [scalarOf(fieldValue(before, field)), scalarOf(fieldValue(after, field))];
    const allowed = before === null ? initial : [from, ...((ownField(next, String(from)) ?? []) as Scalar[])];
    if (allowed && !allowed.includes(to))
      return {
        kind: "transition",
        name: transitionsName(field),
        problem: `may not ${before === null ? "begin with" : "change to"} this ${field}`,
      };
  }
  return undefined;
}
