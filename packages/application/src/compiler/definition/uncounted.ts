/** Marks the indexes whose groups no query counts. An entry of those rewrites its page alone. */
import type { ContractJson, IndexContract, ObjectContract } from "../../model/contract/contract-json.ts";
import { typeOfObject } from "../../model/names/names.ts";

export function withUncounted(contract: ContractJson): ContractJson {
  const counting = Object.values(contract.operations)
    .flatMap(({ access }) => access)
    .filter(({ query }) => query?.count);
  // A query whose optional filters are absent uses an index with fewer fields.
  const isCounted = (type: string, { by, sum }: IndexContract): boolean =>
    sum !== undefined ||
    counting.some(
      ({ object, query }) => typeOfObject(object) === type && by.every((field) => field in (query?.where ?? {})),
    );
  const marked = (object: ObjectContract): ObjectContract => {
    const indexes = Object.entries(object.indexes ?? {}).map(([name, index]) => [
      name,
      isCounted(object.type, index) ? index : { ...index, uncounted: true },
    ]);
    return object.indexes ? { ...object, indexes: Object.fromEntries(indexes) } : object;
  };
  const objects = Object.entries(contract.objects).map(([type, object]) => [type, marked(object)]);
  return { ...contract, objects: Object.fromEntries(objects) };
}
