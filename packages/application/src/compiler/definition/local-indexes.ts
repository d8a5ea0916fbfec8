/**
 * Marks the indexes that replicas keep themselves (ADR 0059). The mark depends only on the contract, so every host gives a
 * stored bundle the same one.
 */
import { derivedReadsOf } from "../../engine/execution/derive-read.ts";
import { localIndexesOf } from "../../engine/indexes/local-index.ts";
import { findIndex } from "../../engine/indexes/query.ts";
import type { AccessTemplate, ContractJson, ObjectContract } from "../../model/contract/contract-json.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";

/** A query whose optional filters are absent uses an index with fewer fields. */
function mayUse({ query, distinct }: AccessTemplate, type: ObjectContract, name: string): boolean {
  const by = type.indexes?.[name]?.by ?? [];
  if (!query || !by.every((field) => Object.hasOwn(query.where, field))) return distinct?.index === name;
  const orders = [query, ...Object.values(query.orders ?? {})];
  return orders.some(({ order }) => findIndex(type, by, order, query.sum)?.[0] === name);
}

export function withLocalIndexes(contract: ContractJson): ContractJson {
  const reads = derivedReadsOf(contract);
  const tested = Object.values(contract.operations)
    .filter(({ name }) => isReserved(name) || !reads.has(name))
    .flatMap(({ access }) => access);
  const marked = (type: ObjectContract): ObjectContract => {
    const entries = tested.filter(({ object }) => typeOfObject(object) === type.type);
    const indexes = Object.entries(type.indexes ?? {}).map(([name, index]) => [
      name,
      index.exclusion || entries.some((entry) => mayUse(entry, type, name)) ? index : { ...index, local: true },
    ]);
    return type.indexes && !isReserved(type.type) ? { ...type, indexes: Object.fromEntries(indexes) } : type;
  };
  const objects = Object.entries(contract.objects).map(([name, type]) => [name, marked(type)]);
  return { ...contract, objects: Object.fromEntries(objects) };
}

/** Leaves the pages of local indexes out of the initial state. */
export function withoutLocalPages(contract: ContractJson): ContractJson {
  const prefixes = [...localIndexesOf(contract).keys()];
  const genesis = contract.genesis.filter(({ object }) => !prefixes.some((prefix) => object.startsWith(prefix)));
  return { ...contract, genesis };
}
