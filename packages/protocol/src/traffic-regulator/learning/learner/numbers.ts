/** Generalises a guilty number to a range, and a guilty size to a lower bound. */
import type { Condition } from "@redoubt/shared";
import { depthOf, lengthOf } from "../patterns/index.ts";
import { type Claim, examplesOf, type Field, type Finding, type Study } from "./findings.ts";
import { entriesOf, fromEntries, valueAt, withValue } from "./json.ts";
import type { Probing } from "./oracle.ts";
import { LEVELS_MAX, spineOf } from "./reduce.ts";
import { bisect } from "./search.ts";

/** A threshold can move with stored data, such as a price. These are the fallbacks if it does not hold for others. */
const MARGINS = [1, 8, 1_024];

/** `harmless` is a value with which the attack does not fail. */
export function* studyNumber(study: Study, field: Field, harmless: number): Probing<Finding> {
  const { place, path } = field;
  const fails = (value: number) => study.oracle.fails(withValue(study.input, place, value));
  const value = valueAt(study.input, place) as number;
  if (!Number.isInteger(value) && !(yield* fails(Math.sign(value) * Math.ceil(Math.abs(value))))) {
    const examples = [Math.trunc(value) + Math.sign(value) / 2, value];
    const side = value > 0 ? { min: 0 } : { max: 0 };
    const fraction: Condition = { kind: "range", path, ...side, isFraction: true };
    if (yield* fails(Math.floor(harmless) + 0.25))
      return { place, claims: [{ condition: fraction, examples: examplesOf(study, place, examples) }], guesses: [] };
  }
  const sign = value < harmless ? -1 : 1;
  const usual = study.traffic.valuesAt(path).flatMap((each) => (typeof each === "number" ? [sign * each] : []));
  const largest = usual.reduce((most, each) => (each < sign * value ? Math.max(most, each) : most), sign * harmless);
  const { near, far } = yield* findRange(study, field, sign, largest, sign * value);
  const rangeOf = (from: number, to: number | undefined, side = sign): Condition => {
    const [inner, outer] = side > 0 ? ["min", "max"] : ["max", "min"];
    return { kind: "range", path, [inner]: side * from + 0, ...(to === undefined ? {} : { [outer]: side * to + 0 }) };
  };
  const claimOf = (from: number, side = sign): Claim => ({
    condition: rangeOf(from, far, side),
    examples: examplesOf(study, place, [side * from + 0]),
  });
  const bounds = [...new Set(near > 1 ? MARGINS.map((margin) => near * margin) : [near])];
  const isMirrored = near > 1 && near > largest && (yield* fails(-value)) && (yield* fails(-sign * near));
  const below =
    near > 1 && largest > 0 ? [near > 4 * largest ? Math.ceil(Math.sqrt(near * largest)) : largest + 1] : [];
  return {
    place,
    claims: bounds.filter((from) => from <= (far ?? Number.MAX_VALUE)).map((from) => claimOf(from)),
    siblings: isMirrored ? [claimOf(near, -sign)] : [],
    guesses: [[...below, near].slice(0, 1).map((from) => rangeOf(from, undefined))],
  };
}

/** Works on the number times `sign`, so that failing values are the larger ones. No `far` end: the range is open. */
function* findRange(
  study: Study,
  { place }: Field,
  sign: number,
  harmless: number,
  attack: number,
): Probing<{ readonly near: number; readonly far: number | undefined }> {
  const ask = (value: number) => study.oracle.ask(withValue(study.input, place, sign * value + 0));
  const fails = function* (value: number): Probing<boolean> {
    return (yield* ask(value)) === "fails";
  };
  let [good, bad] = [harmless, attack];
  for (const landmark of [1, 0]) {
    if (landmark <= good || landmark >= bad) continue;
    if (yield* fails(landmark)) bad = landmark;
    else good = landmark;
  }
  let near = yield* bisect({ good, bad }, fails);
  if (near > 0.01 && near <= 1 && good <= 0 && (yield* fails(0.01))) near = 0.01;
  const beyond = [Number.MAX_SAFE_INTEGER, 2 ** 31 - 1, attack * 1_024, attack * 16, attack * 2, attack + 1];
  for (const extreme of beyond.filter((each) => each > attack).sort((one, other) => other - one)) {
    const answer = yield* ask(extreme);
    if (answer === "invalid") continue;
    const middle = Math.min(extreme, Math.ceil(attack + Math.sqrt(extreme - attack)));
    if (answer === "fails" && (yield* fails(middle))) break;
    let far = attack;
    for (const next of [attack + 1, attack * 4, attack * 16, attack * 256].filter((each) => each > attack)) {
      if (next >= extreme || !(yield* fails(next))) break;
      far = Math.max(far, next);
    }
    return { near, far };
  }
  return { near, far: undefined };
}

/** Finds the size from which values fail. `builds` make differently filled values of a size; the first must fail at `size`. */
export function* studySize(
  study: Study,
  { place, path }: Field,
  { kind, size }: { readonly kind: "length" | "depth"; readonly size: number },
  builds: readonly ((size: number) => unknown)[],
): Probing<Finding> {
  const [build = () => undefined] = builds;
  const measure = kind === "length" ? lengthOf : depthOf;
  const largest = study.traffic.valuesAt(path).reduce<number>((most, each) => Math.max(most, measure(each)), 1);
  const min = yield* bisect({ good: largest < size ? largest : 0, bad: size }, (each) =>
    study.oracle.fails(withValue(study.input, place, build(each))),
  );
  const claimOf = (from: number): Claim => ({
    condition: { kind, path, min: from },
    examples: examplesOf(
      study,
      place,
      builds.map((each) => each(from)),
    ),
  });
  const below = [Math.ceil(Math.sqrt(largest * min)), largest + 1].filter((each) => each > largest && each < min);
  return {
    place,
    claims: [...new Set([min, size])].map(claimOf),
    guesses: [[...below, min].map((from) => ({ kind, path, min: from }))],
  };
}

/** A container that could not be made small or shallow. */
export function* studyContainer(study: Study, field: Field): Probing<Finding> {
  const value = valueAt(study.input, field.place);
  const spine = spineOf(value);
  if (spine.length > LEVELS_MAX)
    return yield* studySize(study, field, { kind: "depth", size: spine.length }, [(depth) => spine.at(-depth)]);
  const entries = entriesOf(value);
  const builds = [
    (length: number) => fromEntries(value, entries.slice(0, length)),
    (length: number) => fromEntries(value, entries.slice(-length)),
  ];
  return yield* studySize(study, field, { kind: "length", size: entries.length }, builds);
}
