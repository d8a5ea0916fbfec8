/** Reduces the two values that a failed check compared to the first field in which they differ. */
import type { Mismatch } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { jsonEqual, ownField } from "../../model/values/json-values.ts";

const SHOWN_MAX = 160;
const CONTEXT = 40;

const hasFields = (value: unknown): value is object => typeof value === "object" && value !== null;

export function mismatchOf({ object, path = [], expected, actual }: NonNullable<CheckFailure["compared"]>): Mismatch {
  if (hasFields(expected) && hasFields(actual))
    for (const name of [...Object.keys(expected), ...Object.keys(actual)]) {
      const inner = { expected: ownField(expected, name), actual: ownField(actual, name) };
      if (!jsonEqual(inner.expected, inner.actual)) return mismatchOf({ object, path: [...path, name], ...inner });
    }
  const [left, right] = [textOf(expected), textOf(actual)];
  let same = 0;
  while (same < left.length && left[same] === right[same]) same++;
  const from = same < SHOWN_MAX - CONTEXT ? 0 : same - CONTEXT;
  return { object, path: [...path], expected: excerpt(left, from), actual: excerpt(right, from) };
}

/** Never quotes the fields of a value, so its path alone says whether it is confidential. */
function textOf(value: unknown): string {
  if (hasFields(value)) return Array.isArray(value) ? "a list" : "an object";
  return typeof value === "string" ? JSON.stringify(value) : value === undefined ? "absent" : String(value);
}

const excerpt = (text: string, from: number): string =>
  `${from > 0 ? "…" : ""}${text.slice(from, from + SHOWN_MAX)}${text.length > from + SHOWN_MAX ? "…" : ""}`;
