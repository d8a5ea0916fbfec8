/** The predicates that acceptance.ts declares under `$invariants`. */
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { Predicates } from "../../model/contract/invariant-contract.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { CONSTRAINT_NAME, isReserved } from "../../model/names/names.ts";
import { attempt } from "../../model/values/attempt.ts";
import { sha256 } from "../../model/values/hashes.ts";
import { copyOf, ownField } from "../../model/values/json-values.ts";

export const PREDICATES_KEY = "$invariants";

/** `routines` is the default export of acceptance.ts. */
export const predicatesIn = (routines: unknown): Predicates | undefined =>
  ownField(routines, PREDICATES_KEY) as Predicates | undefined;

export const predicatesOf = (predicates: Predicates | undefined, type: string): Predicates[string] | undefined =>
  ownField(predicates, type) as Predicates[string] | undefined;

/** A predicate that throws does not hold. */
export const holds = (predicate: (value: unknown) => unknown, value: unknown): boolean =>
  attempt(() => predicate(copyOf(value))) === true;

export function predicateProblems(contract: ContractJson, predicates: Predicates | undefined): ContractProblem[] {
  const problems: ContractProblem[] = [];
  for (const [type, named] of Object.entries(predicates ?? {})) {
    const report = (message: string) => problems.push({ where: `object ${type}`, field: PREDICATES_KEY, message });
    if (isReserved(type) || !Object.hasOwn(contract.objects, type)) report("the contract has no such object type");
    if (typeof named !== "object") report('expected named functions, such as { "not-empty": (value) => … }');
    else
      for (const [name, predicate] of Object.entries(named ?? {})) {
        if (!CONSTRAINT_NAME.test(name)) report(`"${name}" must be letters, digits and dashes`);
        if (typeof predicate !== "function") report(`"${name}" must be a function`);
      }
  }
  return problems;
}

export const digestOf = (predicate: unknown): string => sha256(String(predicate)).slice(0, 16);

/** The contract with a digest of each predicate, by which a deployment knows whether to check the stored objects. */
export function withPredicates(contract: ContractJson, predicates: Predicates | undefined): ContractJson {
  const objects = Object.entries(contract.objects).map(([type, object]) => {
    const named = Object.entries(predicatesOf(predicates, type) ?? {});
    const digests = named.map(([name, predicate]) => [name, digestOf(predicate)]);
    return [type, named.length > 0 ? { ...object, predicates: Object.fromEntries(digests) } : object];
  });
  return { ...contract, objects: Object.fromEntries(objects) };
}
