/** The `unique` entries of a type in one form, whether or not they have a name or a condition. */
import { memoized } from "../values/memoized.ts";
import type { ObjectContract } from "./contract-json.ts";
import type { Condition } from "./invariant-contract.ts";

export interface UniqueEntry {
  /** What clients see in a conflict. */
  readonly name: string;
  /** Its stored name until a deployment builds it. Naming an entry without a condition does not change it. */
  readonly id: string;
  readonly fields: readonly string[];
  readonly where?: Condition;
}

export type UniqueDeclarations = Pick<ObjectContract, "unique" | "uniqueLabels" | "partialUnique">;

export const uniqueEntriesOf = memoized((type: UniqueDeclarations): readonly UniqueEntry[] => {
  const labels = new Map(Object.entries(type.uniqueLabels ?? {}));
  const complete = (type.unique ?? []).map((fields): UniqueEntry => {
    const id = fields.join("+");
    return { name: labels.get(id) ?? id, id, fields };
  });
  return [...complete, ...(type.partialUnique ?? []).map((entry) => ({ ...entry, id: entry.name }))];
});

/** The fields on which it depends whether an object holds a value, and which. */
export const fieldsOfUnique = ({ fields, where = {} }: UniqueEntry): string[] => [
  ...new Set([...fields, ...Object.keys(where)]),
];

/** Equal for two conditions that differ only in the order of their fields and values. */
export const conditionText = (where: Condition = {}): string =>
  JSON.stringify(
    Object.entries(where)
      .map(([field, values]) =>
        JSON.stringify([field, [...new Set(values.map((each) => JSON.stringify(each)))].sort()]),
      )
      .sort(),
  );

/** Equal for two entries that give each object the same value, whatever their names. */
export const uniqueDefinition = ({ fields, where }: UniqueEntry): string =>
  `${fields.join("+")} ${conditionText(where)}`;
