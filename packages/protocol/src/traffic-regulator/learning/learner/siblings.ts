/**
 * Hypotheses about other forms of the same attack: the same value in a neighbouring field, and other names in place of
 * an unusual key. They are only proposals. Each is probed before it becomes part of a signature.
 */
import type { Condition, FieldPath } from "@redoubt/shared";
import { typeOf } from "../patterns/index.ts";
import type { Claim, Finding, Study } from "./findings.ts";
import { entriesOf, graft, type Place, pathOf, valueAt, withValue } from "./json.ts";
import type { Probing } from "./oracle.ts";

const NEIGHBOURS_MAX = 5;
const STORED_FIELDS_MAX = 10;
const EXAMPLES_SEARCHED = 256;

/** One place for each distinct field of this type in verified requests, with a request that has it. */
function fieldsOfType({ traffic }: Study, type: string): { readonly place: Place; readonly input: unknown }[] {
  const found = new Map<string, { place: Place; input: unknown; count: number }>();
  const visit = (input: unknown, value: unknown, place: Place): void => {
    const name = JSON.stringify(pathOf(place));
    if (typeOf(value) === type) found.set(name, { place, input, count: (found.get(name)?.count ?? 0) + 1 });
    for (const [step, child] of entriesOf(value).slice(0, Array.isArray(value) ? 1 : 32))
      if (place.length < 4) visit(input, child, [...place, step]);
  };
  for (const { input } of traffic.others.slice(0, EXAMPLES_SEARCHED)) visit(input, input, []);
  return [...found.values()].sort((one, other) => other.count - one.count);
}

/** A defect in a shared routine affects every field that passes through it. `harmless` disarms the guilty field. */
export function* withNeighbours(study: Study, finding: Finding, harmless: unknown): Probing<Finding> {
  const { place, claims, siblings = [], guesses } = finding;
  const value = valueAt(study.input, place);
  if (harmless === undefined || (typeof value !== "string" && typeof value !== "number")) return finding;
  const disarmed = withValue(study.input, place, harmless);
  const others = fieldsOfType(study, typeOf(value)).filter(
    (other) => !study.isSecret(other.place) && JSON.stringify(pathOf(other.place)) !== JSON.stringify(pathOf(place)),
  );
  const moreSiblings: Claim[] = [];
  const moreGuesses: Condition[][] = [];
  for (const other of others.slice(0, NEIGHBOURS_MAX)) {
    const put = (target: unknown, moved: unknown): unknown =>
      graft(target, withValue(other.input, other.place, moved), other.place);
    if (!(yield* study.oracle.breaks(put(disarmed, value)))) continue;
    const path = pathOf(other.place);
    for (const { condition, examples } of [...claims.slice(0, 1), ...siblings])
      moreSiblings.push({
        condition: { ...condition, path },
        examples: examples.map((example) => (target) => put(target, valueAt(example(study.input, undefined), place))),
      });
    moreGuesses.push(...guesses.map((list) => list.map((condition) => ({ ...condition, path }))));
  }
  return { ...finding, siblings: [...siblings, ...moreSiblings], guesses: [...guesses, ...moreGuesses] };
}

/** The operators of MongoDB-style queries, each with an operand that most values satisfy. */
const QUERY_OPERATORS: readonly (readonly [string, unknown])[] = [
  ["$ne", ""],
  ["$gt", ""],
  ["$gte", ""],
  ["$lt", "~"],
  ["$lte", "~"],
  ["$nin", []],
  ["$regex", ".*"],
  ["$exists", true],
  ["$not", { $eq: "" }],
  ["$or", [{ $ne: "" }]],
];

/** Other names for the unusual key at `place`: query operators for one, and else the fields of stored objects. */
export function otherKeys(study: Study, place: Place): Claim[] {
  const parent = place.slice(0, -1);
  const key = String(place.at(-1));
  const without = withValue(study.input, place, undefined);
  const claimOf = (name: string, values: readonly unknown[], test: (path: FieldPath) => Condition): Claim => ({
    condition: test([...pathOf(parent), name]),
    examples: values.map(
      (value) => (target) => graft(target, withValue(without, [...parent, name], value), [...parent, name]),
    ),
  });
  if (key.startsWith("$"))
    return QUERY_OPERATORS.map(([name, operand]) => claimOf(name, [operand], (path) => ({ kind: "present", path })));
  const unused = study.storedFields.filter(({ name }) => !study.declaredFields.includes(name));
  if (!unused.some(({ name }) => name === key)) return [];
  // Zero and false are often the defaults, and setting those does no harm.
  return unused.slice(0, STORED_FIELDS_MAX).map(({ name, type }) => {
    if (type === "boolean") return claimOf(name, [true], (path) => ({ kind: "equals", path, value: true }));
    if (type === "string") return claimOf(name, ["a", "other"], (path) => ({ kind: "type", path, type }));
    return claimOf(name, [1, 1_000_000], (path) => ({ kind: "range", path, min: 1 }));
  });
}
