/** Generalises the names on the way to a field that verified traffic never has: which matter, and at what depth. */
import type { Condition, FieldPath, PathStep } from "@redoubt/shared";
import { isObject } from "../patterns/index.ts";
import { type Claim, examplesOf, type Field, type Finding, type Study } from "./findings.ts";
import { graft, type Place, pathOf, valueAt, withKeys, withValue } from "./json.ts";
import type { Probing } from "./oracle.ts";
import { otherKeys } from "./siblings.ts";

const OTHER_KEY = "x1";
const KNOWN_MAX = 64;
const KEY_LENGTH_MAX = 64;
/** The two ways to reach an object's prototype in JavaScript. */
const PROTOTYPE_KEYS: readonly (readonly string[])[] = [["__proto__"], ["constructor", "prototype"]];

export interface UnusualField extends Field {
  /** The index of the first step that verified traffic does not have. */
  readonly from: number;
  /** Other forms of the attack that fail too, with the path that covers each. */
  readonly nested?: { readonly input: unknown; readonly place: Place };
  readonly respelled?: { readonly input: unknown; readonly place: Place; readonly path: FieldPath };
}

/** Returns undefined for a field that is ordinary, or that the contract requires. */
export function* studyKeys(study: Study, place: Place): Probing<UnusualField | undefined> {
  const { oracle, traffic, input } = study;
  let from = place.findIndex((_, index) => !traffic.has(pathOf(place.slice(0, index + 1))));
  while (
    from >= 0 &&
    from < place.length &&
    (yield* oracle.ask(withValue(input, place.slice(0, from + 1), undefined))) === "invalid"
  )
    from++;
  if (from < 0 || from >= place.length) return undefined;
  const path: PathStep[] = [...pathOf(place)];
  for (let index = from; index < place.length; index++)
    if (
      typeof place[index] === "string" &&
      (yield* oracle.fails(withKeys(input, place.slice(0, index + 1), [OTHER_KEY])))
    )
      path[index] = { any: "key" };
  const first = path.findIndex((step, index) => index >= from && typeof step === "string");
  if (first < 0) return { place, path, from };
  const key = String(place[first]);
  const wrapped = withKeys(input, place.slice(0, first + 1), [OTHER_KEY, "x2", key]);
  const isAnyDepth = yield* oracle.fails(wrapped);
  const nested = { input: wrapped, place: [...place.slice(0, first), OTHER_KEY] };
  const respelled = yield* respell(study, { place, path }, first);
  const widen = (each: FieldPath): FieldPath => (isAnyDepth ? each.toSpliced(first, 0, { any: "objects" }) : each);
  return {
    place,
    path: widen(path),
    from,
    ...(isAnyDepth ? { nested } : {}),
    ...(respelled ? { respelled: { ...respelled, path: widen(respelled.path) } } : {}),
  };
}

function* respell(study: Study, { place, path }: Field, first: number): Probing<UnusualField["respelled"]> {
  const used = PROTOTYPE_KEYS.find((keys) => keys.every((key, index) => place[first + index] === key));
  const other = PROTOTYPE_KEYS.find((keys) => keys !== used);
  if (!used || !other) return undefined;
  const outer = place.slice(0, first + 1);
  const unwrapped = withValue(study.input, outer, valueAt(study.input, place.slice(0, first + used.length)));
  const input = withKeys(unwrapped, outer, other);
  if (!(yield* study.oracle.fails(input))) return undefined;
  return { input, place: [...place.slice(0, first), ...other], path: path.toSpliced(first, used.length, ...other) };
}

/** The finding for an unusual field whose value does not matter. */
export function presenceOf(study: Study, { place, path, from }: UnusualField, values: readonly unknown[]): Finding {
  const examples = examplesOf(study, place, values);
  const unknown = unknownFieldAt(study, place.slice(0, from));
  const isAnyName = path.length === from + 1 && typeof place[from] === "string" && typeof path[from] !== "string";
  if (!isAnyName || !unknown)
    return { place, claims: [{ condition: { kind: "present", path }, examples }], guesses: [] };
  const renamed = withKeys(study.input, place, ["another"]);
  const anyName: Claim = {
    condition: unknown.condition,
    examples: [(target) => graft(target, renamed, [...place.slice(0, -1), "another"]), ...examples],
  };
  const thisName: Claim = { condition: { kind: "present", path: pathOf(place) }, examples };
  return { place, claims: unknown.isDeclared ? [anyName, thisName] : [thisName], guesses: [] };
}

/** `isDeclared`: the schema lists every name that is in use, so a name that it does not list is no ordinary field. */
function unknownFieldAt(
  { traffic, declaredFields }: Study,
  parent: Place,
): { readonly condition: Condition; readonly isDeclared: boolean } | undefined {
  const path = pathOf(parent);
  const used = new Set(traffic.valuesAt(path).flatMap((value) => (isObject(value) ? Object.keys(value) : [])));
  const isDeclared = [...used].every((key) => declaredFields.includes(key));
  const known = [...new Set([...used, ...(isDeclared ? declaredFields : [])])].sort();
  if (used.size === 0 || known.length > KNOWN_MAX || known.some((key) => key.length > KEY_LENGTH_MAX)) return undefined;
  return { condition: { kind: "unknown-field", path, known }, isDeclared };
}

/** Adds what the probes of the names have shown to the finding about the field's value. */
export function withUnusualKeys(study: Study, finding: Finding, field: UnusualField): Finding {
  const { place, path, from, nested, respelled } = field;
  const [broadest] = finding.claims;
  const claims = finding.claims.map(({ condition, examples }) => ({
    condition,
    examples: nested ? [(target: unknown) => graft(target, nested.input, nested.place), ...examples] : examples,
  }));
  const siblings = [...(finding.siblings ?? []), ...otherKeys(study, place.slice(0, from + 1))];
  if (respelled && broadest)
    siblings.push({
      condition: { ...broadest.condition, path: respelled.path },
      examples: [(target) => graft(target, respelled.input, respelled.place)],
    });
  const name = path.slice(from).find((step) => typeof step === "string");
  const isPrototype = PROTOTYPE_KEYS.some(([key]) => key === name);
  const names = isPrototype ? PROTOTYPE_KEYS : name === undefined ? [] : [[name]];
  const anywhere = names.map((keys): Condition => ({ kind: "present", path: [{ any: "depth" }, ...keys] }));
  const unknown = typeof place[from] === "string" ? unknownFieldAt(study, place.slice(0, from)) : undefined;
  // Where any name will do and the value is guilty, new names are no sign of an attack.
  const isNameSignificant =
    name !== undefined || broadest?.condition.kind === "present" || broadest?.condition.kind === "unknown-field";
  const unlisted = unknown && isNameSignificant && (unknown.isDeclared || !isPrototype) ? [unknown.condition] : [];
  return { ...finding, claims, siblings, hints: [...(finding.hints ?? []), ...anywhere, ...unlisted] };
}
