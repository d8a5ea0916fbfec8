/** Checks the names and conditions of `unique` entries, and chooses the entry for a `find`. */
import { fail, ok, type Result } from "@redoubt/shared";
import type { AccessDefinition, ObjectDefinition, UniqueDefinition } from "../../authoring/define-contract.ts";
import { conditionOf } from "../../engine/indexes/index-entries.ts";
import { parseExpression } from "../../engine/scope/plan.ts";
import type { AccessTemplate, FilterValue, ObjectContract } from "../../model/contract/contract-json.ts";
import {
  conditionText,
  type UniqueDeclarations,
  uniqueEntriesOf,
  type UniqueEntry,
} from "../../model/contract/unique-entries.ts";
import { CONSTRAINT_NAME } from "../../model/names/names.ts";

type Filters = NonNullable<AccessDefinition["where"]>;

export function compileUnique(object: ObjectDefinition, report: (message: string) => void): UniqueDeclarations {
  const entries = (object.unique ?? []).map((each): UniqueDefinition => ("fields" in each ? each : { fields: each }));
  checkNames(entries, ["key", ...Object.keys(object.noOverlap ?? {})], report);
  const unique = entries.filter((each) => !isPartial(each));
  const labels = unique.flatMap(({ fields, name }) => (name === undefined ? [] : [[fields.join("+"), name]]));
  const partialUnique = entries
    .filter(isPartial)
    .map((each) => ({ name: nameOf(each), fields: each.fields, where: conditionOf(each.where) }));
  return {
    ...(unique.length > 0 && { unique: unique.map(({ fields }) => fields) }),
    ...(labels.length > 0 && { uniqueLabels: Object.fromEntries(labels) }),
    ...(partialUnique.length > 0 && { partialUnique }),
  };
}

const isPartial = ({ where = {} }: UniqueDefinition): boolean => Object.keys(where).length > 0;

const nameOf = ({ fields, name = fields.join("+") }: UniqueDefinition): string => name;

/** An entry without a condition is stored under its fields, so that name is taken too. */
const namesOf = (entry: UniqueDefinition): string[] =>
  isPartial(entry) ? [nameOf(entry)] : [nameOf(entry), entry.fields.join("+")];

function checkNames(
  entries: readonly UniqueDefinition[],
  taken: readonly string[],
  report: (message: string) => void,
): void {
  for (const [at, entry] of entries.entries()) {
    const { name } = entry;
    if (name === undefined && !isPartial(entry)) continue;
    const others = entries.filter((_, other) => other !== at).flatMap(namesOf);
    if (name !== undefined && !CONSTRAINT_NAME.test(name))
      report(`the name "${name}" must be at most 64 letters, digits and dashes, and begin with a letter`);
    else if (taken.includes(nameOf(entry)) || others.includes(nameOf(entry)))
      report(`"${nameOf(entry)}" also names another constraint of this type; give the entry a name of its own`);
    else if (namesOf(entry).some((each) => others.includes(each)))
      report(`${name}: another entry without a where has the same fields`);
  }
}

const isConstant = (value: unknown): boolean => "constant" in parseExpression(value);

/**
 * An entry with a condition knows only the objects that meet it. It therefore serves only a lookup that repeats the
 * condition, which then needs no filter at run time.
 */
function serves({ fields, where = {} }: UniqueEntry, filters: Filters): boolean {
  const given = Object.entries(filters);
  const rest = Object.fromEntries(given.filter(([field]) => !fields.includes(field)));
  const own = Object.entries(where).filter(([field]) => fields.includes(field));
  const others = Object.entries(where).filter(([field]) => !fields.includes(field));
  return (
    fields.every((field) => Object.hasOwn(filters, field) && !Array.isArray(filters[field])) &&
    own.every(([field, values]) => isConstant(filters[field]) && values.some((each) => each === filters[field])) &&
    Object.values(rest).every(isConstant) &&
    conditionText(conditionOf(rest)) === conditionText(Object.fromEntries(others))
  );
}

export function compileFind(type: ObjectContract, filters: Filters): Result<Required<AccessTemplate>["find"], string> {
  const entries = uniqueEntriesOf(type);
  const entry = entries.find((each) => serves(each, filters));
  if (entry) {
    const own = Object.entries(filters).filter(([field]) => entry.fields.includes(field));
    const where = Object.fromEntries(own) as Record<string, FilterValue>;
    return ok({ where, ...(entry.where && { partial: entry.id }) });
  }
  const near = entries.find(({ fields, where }) => where && fields.every((field) => Object.hasOwn(filters, field)));
  if (near?.where) {
    const condition = Object.entries(near.where).map(
      ([field, values]) =>
        `${field}: ${JSON.stringify(values.length === 1 || near.fields.includes(field) ? values[0] : values)}`,
    );
    return fail(
      `the unique entry "${near.name}" of ${type.type} covers only some objects, so find must repeat its condition and have no other filter: { ${condition.join(", ")} }. To look for others, use a query`,
    );
  }
  return fail(
    listProblem(filters) ??
      `find needs unique: [${JSON.stringify(Object.keys(filters))}] on the object type ${type.type}`,
  );
}

export function listProblem(filters: Filters): string | undefined {
  const field = Object.keys(filters).find((each) => Array.isArray(filters[each]));
  return (
    field &&
    `where: "${field}" must be a path in braces or one constant; a list can only repeat the where of a unique entry in a find`
  );
}

export const withoutLists = (filters: Filters): Record<string, FilterValue> =>
  Object.fromEntries(
    Object.entries(filters).filter((entry): entry is [string, FilterValue] => !Array.isArray(entry[1])),
  );
