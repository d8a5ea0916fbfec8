/** What a later version of an application may not change about where and how objects are indexed. */
import { canonicalJson } from "@redoubt/shared";
import type { ContractJson, ObjectContract, OperationContract } from "../contract/contract-json.ts";
import { objectContractOf } from "../contract/contract-json.ts";

export function compareIndexes(
  before: ObjectContract,
  after: ObjectContract,
  problem: (field: string, message: string) => void,
): void {
  const remedy = "stored objects are not indexed again, so declare a new object type and copy the objects into it";
  if (before.linked !== after.linked)
    problem("linked", `linked cannot be turned on or off for an existing type: ${remedy}`);
  else
    for (const field of ["indexes", "unique"] as const)
      if (canonicalJson(before[field]) !== canonicalJson(after[field])) problem(field, `must not change: ${remedy}`);
  if (before.anyKey && !after.anyKey) problem("anyKey", "cannot be removed: objects with escaped keys may exist");
  if (before.deletable && !after.deletable)
    problem(
      "deletable",
      "objects of this type may have been deleted: add deletable: true, so that they can be created again",
    );
}

/** All its objects are in the linked object cluster, so that is its home whatever it accesses. */
export const isAllLinked = (contract: ContractJson, { access }: OperationContract): boolean =>
  access.length > 0 && access.every(({ object }) => objectContractOf(contract, object)?.linked);
