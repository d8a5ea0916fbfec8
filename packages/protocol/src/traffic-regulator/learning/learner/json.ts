/** Edits of JSON values that return a copy. `__proto__` is an ordinary key here. */
import type { FieldPath } from "@redoubt/shared";
import { isObject } from "../patterns/index.ts";

/** The position of one value: keys and array indexes. */
export type Place = readonly (string | number)[];

export const entriesOf = (value: unknown): (readonly [string | number, unknown])[] =>
  Array.isArray(value) ? [...value.entries()] : isObject(value) ? Object.entries(value) : [];

export const fromEntries = (like: unknown, entries: readonly (readonly [string | number, unknown])[]): unknown =>
  Array.isArray(like) ? entries.map(([, item]) => item) : Object.fromEntries(entries);

function childOf(value: unknown, step: string | number): unknown {
  if (typeof step === "number") return Array.isArray(value) ? value[step] : undefined;
  return isObject(value) && Object.hasOwn(value, step) ? value[step] : undefined;
}

export const valueAt = (input: unknown, place: Place): unknown => place.reduce(childOf, input);

/** Replaces or adds the value at a place, or removes it if `value` is undefined. */
export function withValue(input: unknown, [step, ...rest]: Place, value: unknown): unknown {
  if (step === undefined) return value;
  const child = withValue(childOf(input, step), rest, value);
  const entries = [...new Map([...entriesOf(input), [step, child] as const])];
  return fromEntries(
    input,
    entries.filter(([, item]) => item !== undefined),
  );
}

/** Replaces the last key of a place with other keys, nested in each other. */
export function withKeys(input: unknown, place: Place, keys: readonly string[]): unknown {
  const [first = "", ...inner] = keys;
  const nested = inner.reduceRight((value, key) => Object.fromEntries([[key, value]]), valueAt(input, place));
  return withValue(withValue(input, place, undefined), [...place.slice(0, -1), first], nested);
}

/** Copies the value at a place from `source` into `target`, along with whatever `target` lacks on the way there. */
export function graft(target: unknown, source: unknown, [step, ...rest]: Place): unknown {
  if (step === undefined || (typeof step === "number" ? !Array.isArray(target) : !isObject(target))) return source;
  return withValue(
    target,
    [typeof step === "number" ? Math.min(step, entriesOf(target).length) : step],
    graft(childOf(target, step), childOf(source, step), rest),
  );
}

export const pathOf = (place: Place): FieldPath =>
  place.map((step) => (typeof step === "number" ? { any: "item" } : step));

export const pointerOf = (place: Place): string =>
  place.map((step) => `/${String(step).replaceAll("~", "~0").replaceAll("/", "~1")}`).join("");

const SHOWN_CHARACTERS = 256;
const SHOWN_ENTRIES = 16;

/** Shortens long strings and containers, for display. */
export function abridge(value: unknown): unknown {
  if (typeof value === "string" && value.length > SHOWN_CHARACTERS)
    return `${value.slice(0, SHOWN_CHARACTERS)}… (${value.length} characters)`;
  if (typeof value !== "object" || value === null) return value;
  const entries = entriesOf(value).slice(0, SHOWN_ENTRIES);
  return fromEntries(
    value,
    entries.map(([step, item]) => [step, abridge(item)]),
  );
}
