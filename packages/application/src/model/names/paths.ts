/** Follows the paths in templates (`{slug}`, `{page[].author}`) through values, and makes object names of what they lead to. */
import { memoized } from "../values/memoized.ts";
import { escapeKey } from "./names.ts";
import type { PathStep, Template } from "./template.ts";

/** The values at the end of a path; undefined when a field is absent. Items of an array that lack a field are left out. */
export function valuesAt(value: unknown, steps: readonly PathStep[]): unknown[] | undefined {
  const found: unknown[] = [];
  return collect(value, steps, 0, found) ? found : undefined;
}

function collect(value: unknown, steps: readonly PathStep[], at: number, found: unknown[]): boolean {
  const step = steps[at];
  if (!step) return found.push(value) > 0;
  if (typeof value !== "object" || value === null || !Object.hasOwn(value, step.name)) return false;
  const next = (value as Readonly<Record<string, unknown>>)[step.name];
  if (!step.each) return collect(next, steps, at + 1, found);
  if (!Array.isArray(next)) return false;
  for (const item of next) collect(item, steps, at + 1, found);
  return true;
}

export const fieldsOf = memoized((template: Template): readonly (readonly PathStep[])[] =>
  template.parts.filter((part) => part.kind === "field").map((part) => part.steps),
);

const isKeyValue = (value: unknown): value is string | number => typeof value === "string" || typeof value === "number";

export function keysOf(values: readonly unknown[]): string[] {
  if (values.length === 1) return isKeyValue(values[0]) ? [escapeKey(values[0])] : [];
  const keys = values.filter(isKeyValue).map(escapeKey);
  return keys.length > 1 ? [...new Set(keys)] : keys;
}

/** Every name that a template gives, with one list of values for each of its fields; undefined when there are too many. */
export const namesFrom = (
  template: Template,
  values: readonly (readonly unknown[])[],
  countMax: number,
): string[] | undefined => joinedNames(template, values.map(keysOf), countMax);

const isSingle = (keys: readonly string[]): boolean => keys.length === 1;

/** The same for values that are escaped already. */
export function joinedNames(
  template: Template,
  keys: readonly (readonly string[])[],
  countMax: number,
): string[] | undefined {
  let field = 0;
  if (countMax > 0 && keys.every(isSingle)) {
    let name = "";
    for (const part of template.parts) name += part.kind === "text" ? part.text : keys[field++]?.[0];
    return [name];
  }
  let names = [""];
  for (const part of template.parts) {
    const texts = part.kind === "text" ? [part.text] : (keys[field++] ?? []);
    if (names.length * texts.length > countMax) return undefined;
    const longer: string[] = [];
    for (const name of names) for (const text of texts) longer.push(name + text);
    names = longer;
  }
  return names;
}
