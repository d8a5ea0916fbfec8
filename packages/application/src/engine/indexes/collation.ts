/**
 * How queries compare values. Index pages are sorted by the stored spelling of a value, cut to a prefix, which is only close
 * to the order of the values. A collation gives that order, and says how far the two can differ.
 */
import type { CollationName, JsonSchema, Scalar } from "../../model/contract/contract-json.ts";
import { alternativesOf } from "../../model/contract/json-schema.ts";
import { mayBeCut } from "./index-entries.ts";

/** Follows every sort key that begins with what it is appended to. */
export const TOP = "\uffff\uffff";

interface Collation {
  /** A string that `<` compares as the values compare. */
  keyOf(value: string): string;
  /** No value that is stored between `low` and `high` has a smaller key. */
  least(low: string, high: string): string;
  /** No value that is stored between `low` and `high` has a greater key. */
  greatest(low: string, high: string): string;
}

function commonLength(left: string, right: string): number {
  let length = 0;
  while (length < left.length && left[length] === right[length]) length++;
  return length;
}

const SURROGATE = /[\ud800-\udfff]/;
const ABOVE_SURROGATES = /[\ue000-\uffff]/;

/** Moves surrogates behind all other code units, which turns UTF-16 order into code point order. */
const textKey = (value: string): string =>
  value.replace(/[\ud800-\uffff]/g, (unit) => {
    const code = unit.charCodeAt(0);
    return String.fromCharCode(code < 0xe000 ? code + 0x2000 : code - 0x800);
  });

/** The first position from `start` on that matches; -1 if there is none. */
function searchFrom(text: string, start: number, pattern: RegExp): number {
  const found = text.slice(start).search(pattern);
  return found < 0 ? -1 : start + found;
}

const TEXT: Collation = {
  keyOf: textKey,
  least(low, high) {
    const common = commonLength(low, high);
    const at = searchFrom(low, high.charCodeAt(common) >= 0xe000 ? common : common + 1, SURROGATE);
    return textKey(at < 0 ? low : `${low.slice(0, at)}\ue000`);
  },
  greatest(low, high) {
    const common = commonLength(low, high);
    const at = searchFrom(high, low.charCodeAt(common) >= 0xe000 ? common + 1 : common, ABOVE_SURROGATES);
    if (at >= 0) return textKey(high.slice(0, at)) + TOP;
    return textKey(high) + (mayBeCut(high) ? TOP : "");
  },
};

const DATE = /^\d{4}-\d\d-\d\d$/;
const WITH_OFFSET = /^(\d{4}-\d\d-\d\dT\d\d:\d\d)([\d:.]*)([+-]\d\d:\d\d)$/;
const MINUTE_LENGTH = "2000-01-01T00:00".length;
const DAY_MS = 86_400_000;

/** In UTC. Years after 9999 follow all others. */
const minuteOf = (time: number): string => new Date(time).toISOString().slice(0, -8).replace("+", "~");

/** The time in UTC, without the zeros at its end. A time without a zone counts as UTC, and a date as its midnight. */
function timeKey(value: string): string {
  if (DATE.test(value)) return `${value}T`;
  let text = value;
  if (value.endsWith("Z")) text = value.slice(0, -1);
  else {
    const [, minute = "", seconds = "", offset = ""] = WITH_OFFSET.exec(value) ?? [];
    const time = Date.parse(minute + offset);
    if (!Number.isNaN(time)) text = minuteOf(time) + seconds;
  }
  let end = text.length;
  while (end > 0 && "0:.".includes(text.charAt(end - 1))) end--;
  return text.slice(0, end);
}

/** `10:00:05Z` is stored after `10:00:05.1Z`, although it is earlier. */
const TIME: Collation = {
  keyOf: timeKey,
  least(low, high) {
    const common = commonLength(low, high);
    const minutes = low.includes(":") ? low.indexOf(":") + 3 : low.length;
    return timeKey(low.slice(0, Math.max(minutes, high[common] === "Z" ? common : common + 1)));
  },
  greatest: (_low, high) => high.replace(/Z$/, "") + TOP,
};

function shifted(value: string, byMs: number): string | undefined {
  const time = Date.parse(DATE.test(value) ? value : `${value.slice(0, MINUTE_LENGTH)}Z`);
  return Number.isNaN(time) ? undefined : timeKey(minuteOf(time + byMs));
}

/** An offset is less than a day. */
const ZONED_TIME: Collation = {
  keyOf: timeKey,
  least: (low) => shifted(low, -DAY_MS) ?? "",
  greatest: (_low, high) => shifted(high, DAY_MS) ?? TOP,
};

const COLLATIONS: Readonly<Record<CollationName, Collation>> = { plain: TEXT, time: TIME, "zoned-time": ZONED_TIME };

export const sortKey = (name: CollationName, value: Scalar): Scalar =>
  typeof value === "string" ? COLLATIONS[name].keyOf(value) : value;

/** Bounds of the sort keys of all values that are stored from `low` to `high`. Undefined: that side is open. */
export function keySpan(
  name: CollationName,
  low: Scalar | undefined,
  high: Scalar | undefined,
): readonly [least: Scalar, greatest: Scalar] {
  const collation = COLLATIONS[name];
  const least = typeof low === "string" ? collation.least(low, typeof high === "string" ? high : TOP) : (low ?? null);
  if (typeof high !== "string") return [least, high === undefined ? TOP : high];
  return [least, collation.greatest(typeof low === "string" ? low : "", high)];
}

/** Hours and minutes in zod's patterns. Its `format` is absent for several kinds of time. */
const CLOCK = String.raw`(?:[01]\d|2[0-3]):[0-5]\d`;

const timePatternsOf = (schema: JsonSchema): string[] =>
  [schema, ...(Array.isArray(schema.allOf) ? (schema.allOf as JsonSchema[]) : [])]
    .map(({ pattern }) => String(pattern))
    .filter((pattern) => pattern.includes(CLOCK));

const valueSchemasOf = (schema: JsonSchema): JsonSchema[] =>
  alternativesOf(schema).filter(({ type }) => type !== "null");

export function collationOf(schema: JsonSchema): CollationName {
  const schemas = valueSchemasOf(schema);
  if (!schemas.every((each) => each.format === "date" || timePatternsOf(each).length > 0)) return "plain";
  return schemas.flatMap(timePatternsOf).some((pattern) => pattern.includes("[+-]")) ? "zoned-time" : "time";
}

/** Whether the schema is a time that can be written in more than one way. */
export function hasSeveralSpellings(schema: JsonSchema): boolean {
  if (collationOf(schema) === "plain") return false;
  const schemas = valueSchemasOf(schema);
  const isLoose = (pattern: string): boolean => pattern.includes(String.raw`\d+`) || pattern.split(CLOCK).length > 2;
  return schemas.length > 1 || schemas.flatMap(timePatternsOf).some(isLoose);
}
