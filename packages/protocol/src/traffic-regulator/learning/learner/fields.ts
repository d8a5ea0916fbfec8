/** Finds out which of the remaining fields are guilty, by giving each an ordinary value, and studies those. */
import { type Condition, canonicalJson, type FieldPath } from "@redoubt/shared";
import { callerName, isName, isObject, lengthOf, namesCaller, typeOf } from "../patterns/index.ts";
import { examplesOf, type Field, type Finding, type Study } from "./findings.ts";
import { graft, type Place, pathOf, valueAt, withValue } from "./json.ts";
import { presenceOf, studyKeys, withUnusualKeys } from "./keys.ts";
import { studyContainer, studyNumber } from "./numbers.ts";
import type { Answer, Probing } from "./oracle.ts";
import { withNeighbours } from "./siblings.ts";
import { studyText } from "./text.ts";

const PLAIN_NAME = /^[\w~-][\w.~-]{0,63}$/;

export function* studyFields(study: Study, places: readonly Place[]): Probing<Finding[]> {
  const findings: Finding[] = [];
  const doubtful: (() => Probing<Finding>)[] = [];
  const harmless = new Map<Finding, unknown>();
  const pair = yield* studyEqualFields(study, places);
  if (pair) findings.push(pair.finding);
  for (const place of places.filter((each) => !pair?.places.includes(each))) {
    const own = yield* studyOwnField(study, place);
    if (own) {
      if (own !== "innocent") findings.push(own);
      continue;
    }
    const value = valueAt(study.input, place);
    const unusual = yield* studyKeys(study, place);
    const field = unusual ?? { place, path: pathOf(place) };
    const { answer, replacement } = yield* crossCheck(study, field, yield* replace(study, field));
    const isSelector = selectsObject(study, place, replacement);
    let finding: Finding | undefined;
    if (answer === "fails") {
      if (unusual) finding = presenceOf(study, unusual, [replacement, value]);
      else study.input = withValue(study.input, place, replacement);
    } else if (isSelector) {
      if (answer === "passes" || answer === "unknown") finding = { ...equalTo(study, field), isStateful: true };
    } else if (answer === "refused" && isOrdinary(study, field.path, value))
      doubtful.push(() => studyValue(study, field, replacement));
    else if (answer !== "invalid" || unusual) finding = yield* studyValue(study, field, replacement);
    if (finding) findings.push(unusual ? withUnusualKeys(study, finding, unusual) : finding);
    if (finding && !unusual && !isSelector) harmless.set(finding, replacement);
  }
  const [only, ...others] = findings;
  if (only && others.length === 0) return [yield* withNeighbours(study, only, harmless.get(only))];
  // A refusal says little about a field. Such fields count only if nothing else explains the failure.
  if (findings.length === 0) for (const studyIt of doubtful) findings.push(yield* studyIt());
  return findings.length > 0 ? findings : yield* studyMissingFields(study);
}

function isOrdinary({ traffic }: Study, path: FieldPath, value: unknown): boolean {
  const usual = traffic.valuesAt(path);
  if (typeof value !== "number") return usual.includes(value);
  const numbers = usual.filter((each) => typeof each === "number");
  return Number.isInteger(value) && numbers.some((each) => each <= value) && numbers.some((each) => each >= value);
}

/** True for a plain name or number that decides which stored objects the request gets. */
function selectsObject(study: Study, place: Place, replacement: unknown): boolean {
  const value = valueAt(study.input, place);
  if (!isName(value) || !PLAIN_NAME.test(String(value)) || (typeof value === "number" && value < 0)) return false;
  const objectsOf = (input: unknown): string => study.objectsOf(canonicalJson(input));
  return objectsOf(study.input) !== objectsOf(withValue(study.input, place, replacement));
}

const BLAND = { null: [null], boolean: [false, true], number: [1, 2], string: ["a", "1"], array: [[]], object: [{}] };

/** A name like this one that nobody has taken. A mail address stays one. */
export const freshValue = (value: unknown): unknown =>
  typeof value === "number" ? value + 1_000_003 : String(value).replace(/@|$/, "x7$&");

/** Tries ordinary values until one gives a clear answer. */
function* replace(study: Study, { place, path }: Field): Probing<{ answer: Answer; replacement: unknown }> {
  const value = valueAt(study.input, place);
  const isOther = (each: unknown): boolean => lengthOf(each) < 256 && canonicalJson(each) !== canonicalJson(value);
  const usual = [...new Set(study.traffic.valuesAt(path).slice(0, 64).filter(isOther))];
  const sameType = usual.filter((each) => typeOf(each) === typeOf(value));
  const bland = (value === null ? ["a", 1] : BLAND[typeOf(value)]).filter(isOther);
  let best: { answer: Answer; replacement: unknown } = { answer: "invalid", replacement: undefined };
  let runs = 0;
  for (const replacement of [...(sameType.length > 0 ? sameType : usual).slice(0, 2), ...bland]) {
    const answer = yield* study.oracle.ask(withValue(study.input, place, replacement));
    if (answer === "fails" || answer === "passes") return { answer, replacement };
    if (answer !== "invalid" && best.answer === "invalid") best = { answer, replacement };
    if (answer !== "invalid" && ++runs === 2) break;
  }
  // An operation that creates an object refuses the names in verified traffic, because they are taken.
  const replacement = freshValue(value);
  if (best.answer !== "refused") return best;
  // A unique field, such as a user's mail address, names no object. Only another caller's value can clear it.
  const fresh = selectsObject(study, place, replacement) ? replacement : isName(usual[0]) && freshValue(usual[0]);
  if (fresh === false) return best;
  const answer = yield* study.oracle.ask(withValue(study.input, place, fresh));
  if (answer === "fails") study.fresh.push(place);
  return answer === "fails" || (answer === "passes" && fresh !== replacement) ? { answer, replacement: fresh } : best;
}

/**
 * Accomplices can get look-alikes of the exploit verified, such as a negative amount on the one account that allows it.
 * So one value from verified traffic neither clears a field nor ties the attack to one stored object.
 */
function* crossCheck(
  study: Study,
  { place, path }: Field,
  first: { answer: Answer; replacement: unknown },
): Probing<{ answer: Answer; replacement: unknown }> {
  const value = valueAt(study.input, place);
  const type = typeOf(value);
  if ((type !== "number" && type !== "string") || typeof first.replacement !== type) return first;
  const isSelector = selectsObject(study, place, first.replacement);
  const [doubted, opposite] = isSelector ? ["passes", "fails"] : ["fails", "passes"];
  // A value that is not from traffic needs no second opinion.
  const usual = study.traffic.valuesAt(path);
  if (!usual.includes(first.replacement)) return first;
  const others: readonly unknown[] = isSelector ? usual : BLAND[type];
  const replacement = others.find((each) => typeof each === type && each !== value && each !== first.replacement);
  if (first.answer !== doubted || replacement === undefined) return first;
  const answer = yield* study.oracle.ask(withValue(study.input, place, replacement));
  return answer === opposite ? { answer, replacement } : first;
}

function* studyValue(study: Study, field: Field, harmless: unknown): Probing<Finding> {
  const { place, path } = field;
  const value = valueAt(study.input, place);
  const type = typeOf(value);
  const usual = study.traffic.valuesAt(path);
  const isOddType = usual.length > 0 && usual.every((each) => typeOf(each) !== type);
  const ofType: Condition = { kind: "type", path, type };
  let isAnyValue = isOddType;
  for (const bland of BLAND[type]) isAnyValue &&= yield* study.oracle.fails(withValue(study.input, place, bland));
  if (isAnyValue || (typeof value === "object" && lengthOf(value) <= 0))
    return {
      place,
      claims: [{ condition: ofType, examples: examplesOf(study, place, [value, ...BLAND[type]]) }],
      guesses: [],
    };
  const finding = yield* studyByType(study, field, harmless);
  return isOddType ? { ...finding, guesses: [[ofType], ...finding.guesses] } : finding;
}

function* studyByType(study: Study, field: Field, harmless: unknown): Probing<Finding> {
  const value = valueAt(study.input, field.place);
  if (typeof value === "string") return yield* studyText(study, field);
  if (typeof value === "object") return yield* studyContainer(study, field);
  if (typeof value === "number" && typeof harmless === "number") return yield* studyNumber(study, field, harmless);
  return equalTo(study, field);
}

function equalTo(study: Study, { place, path }: Field): Finding {
  const value = valueAt(study.input, place) as string | number | boolean;
  const condition: Condition = { kind: "equals", path, value };
  return { place, claims: [{ condition, examples: examplesOf(study, place, [value]) }], guesses: [] };
}

/** For a field in which callers name themselves. Undefined for any other. */
function* studyOwnField(study: Study, place: Place): Probing<Finding | "innocent" | undefined> {
  const path = pathOf(place);
  const value = valueAt(study.input, place);
  const own = study.traffic.ownField(path);
  if (!own || !isName(value)) return undefined;
  const name = String(own.value).replace(callerName(own.principal), () => callerName(study.attacker));
  const input = withValue(study.input, place, typeof own.value === "number" ? Number(name) : name);
  if (namesCaller(value, study.attacker, own.isPart))
    return value === valueAt(input, place) || PLAIN_NAME.test(String(value)) ? "innocent" : undefined;
  if (yield* study.oracle.fails(input)) {
    study.input = input;
    return "innocent";
  }
  // The other caller's whole request, so that its other fields fit the name.
  const claim = {
    condition: { kind: "other-caller", path, isPart: own.isPart } as const,
    examples: [(_own: unknown, other: unknown) => other],
  };
  return { place, claims: [claim], guesses: [] };
}

/** Two fields that must be equal, such as both ends of a transfer, or two items of a list. */
function* studyEqualFields(
  study: Study,
  places: readonly Place[],
): Probing<{ readonly finding: Finding; readonly places: readonly Place[] } | undefined> {
  const pairs = places.flatMap((one, index) =>
    places
      .slice(index + 1)
      .filter((other) => isName(valueAt(study.input, one)) && valueAt(study.input, one) === valueAt(study.input, other))
      .map((other) => [one, other] as const),
  );
  for (const [one, other] of pairs.slice(0, 3)) {
    const { answer, replacement } = yield* replace(study, { place: other, path: pathOf(other) });
    if (answer !== "passes" || (yield* study.oracle.fails(withValue(study.input, one, replacement)))) continue;
    const both = withValue(withValue(study.input, one, replacement), other, replacement);
    if ((yield* study.oracle.ask(both)) === "passes") continue;
    const { input } = study;
    const example = (target: unknown): unknown => {
      const source = withValue(input, other, valueAt(target, one) ?? valueAt(input, one));
      return graft(valueAt(target, one) === undefined ? graft(target, input, one) : target, source, other);
    };
    const condition: Condition = { kind: "same", path: pathOf(one), other: pathOf(other) };
    return {
      finding: { place: other, claims: [{ condition, examples: [example] }], guesses: [] },
      places: [one, other],
    };
  }
  return undefined;
}

/** The attack may consist of leaving out a field that others send. */
function* studyMissingFields(study: Study): Probing<Finding[]> {
  const [{ input: usual } = { input: undefined }] = study.traffic.witnesses();
  const missing = Object.keys(isObject(usual) ? usual : {}).filter((key) => valueAt(study.input, [key]) === undefined);
  for (const key of missing.slice(0, 4)) {
    if ((yield* study.oracle.ask(graft(study.input, usual, [key]))) !== "passes") continue;
    const example = (target: unknown): unknown => withValue(target, [key], undefined);
    return [{ place: [], claims: [{ condition: { kind: "absent", path: [key] }, examples: [example] }], guesses: [] }];
  }
  return [];
}
