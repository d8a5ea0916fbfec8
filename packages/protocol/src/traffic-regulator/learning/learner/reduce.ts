/** Removes the fields, array items and levels of nesting that an attack does not need. */
import { depthOf, lengthOf } from "../patterns/index.ts";
import type { Study } from "./findings.ts";
import { entriesOf, fromEntries, type Place, valueAt, withValue } from "./json.ts";
import type { Probing } from "./oracle.ts";
import { PARTS_MAX, shrink } from "./search.ts";

/** Nesting beyond this is studied as a whole. */
export const LEVELS_MAX = 8;
const FIELDS_MAX = 32;

/** Returns the places that are left: plain values, and containers whose size or depth is what matters. */
export function* reduce(study: Study): Probing<Place[]> {
  const places: Place[] = [];
  yield* reduceAt(study, [], places);
  return places;
}

function* reduceAt(study: Study, place: Place, places: Place[]): Probing<void> {
  if (places.length >= FIELDS_MAX) return;
  const value = valueAt(study.input, place);
  if (typeof value !== "object" || value === null) {
    places.push(place);
    return;
  }
  const kept = yield* shrink(entriesOf(value), function* (entries) {
    const input = withValue(study.input, place, fromEntries(value, entries));
    // A field with a default cannot be removed: handlers and signatures would still see it.
    return lengthOf(valueAt(study.normalInput(input), place)) <= entries.length && (yield* study.oracle.fails(input));
  });
  const smaller = fromEntries(value, kept);
  study.input = withValue(study.input, place, smaller);
  if (place.length > 0 && (yield* hoist(study, place))) yield* reduceAt(study, place, places);
  else if (kept.length === 0 || lengthOf(smaller) > PARTS_MAX || (place.length > 0 && depthOf(smaller) > LEVELS_MAX))
    places.push(place);
  else for (const [step] of entriesOf(smaller)) yield* reduceAt(study, [...place, step], places);
}

/** A value and its deepest child, that child's deepest child, and so on. */
export function spineOf(value: unknown): unknown[] {
  const spine: unknown[] = [];
  for (let inner = value; typeof inner === "object" && inner !== null;) {
    spine.push(inner);
    const children = entriesOf(inner).map(([, child]) => ({ child, depth: depthOf(child) }));
    inner = children.sort((one, other) => other.depth - one.depth)[0]?.child;
  }
  return spine;
}

/** Replaces a container that only wraps another with the inner one. */
function* hoist(study: Study, place: Place): Probing<boolean> {
  const value = valueAt(study.input, place);
  if (lengthOf(value) !== 1) return false;
  const spine = spineOf(value);
  const inner = spine.length > LEVELS_MAX ? spine.at(-3) : spine[1];
  const input = withValue(study.input, place, inner);
  if (inner === undefined || !(yield* study.oracle.fails(input))) return false;
  study.input = input;
  return true;
}
