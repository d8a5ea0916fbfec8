/** The `counts()` invariants across objects. They also describe a state, which the genesis and the stored objects must be in. */
import type { Check } from "../../authoring/define-acceptance.ts";
import { partsOfCheck, textOfCheck } from "../../authoring/marks.ts";
import type { AcceptanceView as View } from "../../authoring/views.ts";
import { digestOf } from "../../engine/constraints/predicates.ts";
import type { Policies } from "../../engine/records/application.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { typeOfObject } from "../../model/names/names.ts";

/** The contract with a digest of each counter at both its types, by which a deployment knows whether to check them. */
export function withCounters(contract: ContractJson, policies: Policies | undefined): ContractJson {
  const objects = { ...contract.objects };
  const miscountedGenesis: string[] = [];
  for (const [name, across] of Object.entries(policies?.across ?? {}))
    for (const { kind, check, types = [] } of partsOfCheck(across)) {
      if (kind !== "counts") continue;
      for (const type of types.flatMap((each) => objects[each] ?? []))
        objects[type.type] = { ...type, counters: { ...type.counters, [name]: digestOf(textOfCheck(across)) } };
      if (!holdsAtGenesis(contract, check as Check<View>, types)) miscountedGenesis.push(name);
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
