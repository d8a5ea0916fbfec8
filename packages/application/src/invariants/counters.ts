/** The `counts()` invariants across objects. They also describe a state, which the genesis and the stored objects must be in. */
import type { AcceptanceView as View } from "../acceptance/acceptance-view.ts";
import type { Check } from "../acceptance/define-acceptance.ts";
import { checkedTypesOf, countsIn, textOfCheck } from "../acceptance/strength.ts";
import type { ContractProblem } from "../contract/compile-contract.ts";
import type { ContractJson } from "../contract/contract-json.ts";
import { typeOfObject } from "../data/names.ts";
import type { Policies } from "../policies/types.ts";
import { digestOf } from "./predicates.ts";

/** The contract with a digest of each counter at both its types, by which a deployment knows whether to check them. */
export function withCounters(contract: ContractJson, policies: Policies | undefined): ContractJson {
  const objects = { ...contract.objects };
  const miscountedGenesis: string[] = [];
  for (const [name, across] of Object.entries(policies?.across ?? {}))
    for (const check of countsIn(across) as Check<View>[]) {
      const types = checkedTypesOf(check) ?? [];
      for (const type of types.flatMap((each) => objects[each] ?? []))
        objects[type.type] = { ...type, counters: { ...type.counters, [name]: digestOf(textOfCheck(across)) } };
      if (!holdsAtGenesis(contract, check, types)) miscountedGenesis.push(name);
    }
  return { ...contract, objects, ...(miscountedGenesis.length > 0 && { miscountedGenesis }) };
}

function holdsAtGenesis({ genesis }: ContractJson, check: Check<View>, types: readonly string[]): boolean {
  const own = genesis.filter(({ object }) => types.includes(typeOfObject(object)));
  const values = new Map(own.map(({ object, value }) => [object, value]));
  const view = {
    touched: [...values.keys()],
    before: { get: () => null },
    after: { get: (name: string) => values.get(name) ?? null },
  };
  return check(view as unknown as View) === undefined;
}

export const genesisCounterProblems = ({ miscountedGenesis = [] }: ContractJson): ContractProblem[] =>
  miscountedGenesis.map((name) => ({
    where: `invariant ${name}`,
    field: "genesis",
    message: "a counter in genesis differs from the rows in genesis. Set it to their total",
  }));
