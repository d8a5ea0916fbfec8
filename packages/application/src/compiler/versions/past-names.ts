/** Finds what one version reads in a state that another version maintained, whose indexes may have other names. */
import { partsOf, recordsOf, storedEntry, uniqueEntryOf } from "../../engine/indexes/stored-names.ts";
import type { ContractJson, ObjectContract } from "../../model/contract/contract-json.ts";
import { uniqueDefinition, uniqueEntriesOf } from "../../model/contract/unique-entries.ts";
import { countsPrefix, holdersPrefix, isIndexObject, treeName } from "../../model/names/names.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { changedFields } from "./compare-data.ts";

/** The name at that time. Null: the object did not exist. Undefined: no such index was maintained, so nothing is known. */
export type PastName = (object: string) => string | null | undefined;

export function pastNames(reader: ContractJson, past: ContractJson): PastName {
  const prefixes = new Map<string, string | null>();
  for (const type of Object.values(reader.objects))
    addPrefixes(type, (Object.hasOwn(past.objects, type.type) && past.objects[type.type]) || type, prefixes);
  return (object) => {
    if (!isIndexObject(object)) return object;
    const end = object.indexOf("/", object.indexOf("/") + 1) + 1;
    const prefix = prefixes.get(object.slice(0, end));
    return prefix && prefix + object.slice(end);
  };
}

function addPrefixes(now: ObjectContract, past: ObjectContract, prefixes: Map<string, string | null>): void {
  const changed = changedFields(past, now);
  const pair = (prefixOf: typeof treeName, name: string, pastName: string) =>
    prefixes.set(prefixOf(now.type, name), prefixOf(now.type, pastName));
  for (const { kind, stored, fields } of partsOf(now)) {
    if (fields.some((field) => changed.has(field))) continue;
    const index = kind === "index" ? now.indexes?.[stored] : undefined;
    if (!index) {
      const entry = uniqueEntryOf(now, { kind, stored });
      const same = entry && uniqueEntriesOf(past).find((each) => uniqueDefinition(each) === uniqueDefinition(entry));
      if (same) pair(holdersPrefix, stored, storedEntry(past, same));
      continue;
    }
    if (index.exclusion || index.local) continue;
    const records = recordsOf(now, stored);
    for (const [name, { by, order, sum = [], uncounted, local, exclusion }] of Object.entries(past.indexes ?? {})) {
      if (exclusion || local) continue;
      // An index is only usable together with the records of its build.
      const pastRecords = recordsOf(past, name) ?? null;
      const paired = records === undefined ? null : prefixes.get(records);
      if (!jsonEqual([by, order], [index.by, index.order]) || (paired !== undefined && paired !== pastRecords))
        continue;
      if (records !== undefined) prefixes.set(records, pastRecords);
      pair(treeName, stored, name);
      if (!uncounted && (index.sum ?? []).every((field, at) => field === sum[at])) pair(countsPrefix, stored, name);
    }
  }
}
