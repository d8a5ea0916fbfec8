/** Finds objects by the values of their unique fields. */
import { LIMITS } from "@redoubt/shared";
import type { Scalar } from "../../model/contract/contract-json.ts";
import { uniqueEntriesOf } from "../../model/contract/unique-entries.ts";
import { uniqueName } from "../../model/names/names.ts";
import { scalarOf } from "../indexes/index-entries.ts";
import { LimitExceeded, type ObjectReader } from "../indexes/object-reader.ts";
import { storedEntry } from "../indexes/stored-names.ts";
import type { Step } from "./plan.ts";

export const findsMany = ({ where }: Step): boolean =>
  where.some(([, value]) => "steps" in value && value.steps.some(({ each }) => each));

/** The objects that exist, each once and in the order of the values. Undefined when index objects are missing. */
export function lookUp(
  { type, entry: { find } }: Step,
  where: ReadonlyMap<string, readonly unknown[]>,
  reader: ObjectReader,
): string[] | undefined {
  const entry = uniqueEntriesOf(type).find(({ id, fields, where: condition }) =>
    condition
      ? id === find?.partial
      : !find?.partial && fields.length === where.size && fields.every((field) => where.has(field)),
  );
  if (!entry) return [];
  let wanted: Scalar[][] = [[]];
  for (const field of entry.fields) {
    const values = [...new Set(where.get(field)?.map(scalarOf))].filter((value) => value !== null);
    if (wanted.length * values.length > LIMITS.objectsPerRequestMax)
      throw new LimitExceeded(`find has more than ${LIMITS.objectsPerRequestMax} values`);
    wanted = wanted.flatMap((before) => values.map((value) => [...before, value]));
  }
  const keys = wanted.map((values) => reader.get(uniqueName(type.type, storedEntry(type, entry), values)));
  if (keys.includes(undefined)) return undefined;
  return keys.flatMap((key) => (typeof key === "string" ? [`${type.type}/${key}`] : []));
}
