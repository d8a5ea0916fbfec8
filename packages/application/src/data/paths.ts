/** Follows the paths in templates (`{slug}`, `{page[].author}`) through values, and makes object names of what they lead to. */
import type { PathStep, Template } from "../contract/template.ts";
import { escapeKey } from "./names.ts";

/** The values at the end of a path; undefined when a field is absent. Items of an array that lack a field are left out. */
export function valuesAt(value: unknown, steps: readonly PathStep[]): unknown[] | undefined {
  const [step, ...rest] = steps;
  if (!step) return [value];
  if (typeof value !== "object" || value === null || !Object.hasOwn(value, step.name)) return undefined;
  const next = (value as Readonly<Record<string, unknown>>)[step.name];
  if (!step.each) return valuesAt(next, rest);
  return Array.isArray(next) ? next.flatMap((item) => valuesAt(item, rest) ?? []) : undefined;
}

export const fieldsOf = (template: Template): (readonly PathStep[])[] =>
  template.parts.flatMap((part) => (part.kind === "field" ? [part.steps] : []));

const isKeyValue = (value: unknown): value is string | number => typeof value === "string" || typeof value === "number";

/** Every name that a template gives, with one list of values for each of its fields; undefined when there are too many. */
export function namesFrom(
  template: Template,
  values: readonly (readonly unknown[])[],
  countMax: number,
): string[] | undefined {
  let names = [""];
  let field = 0;
  for (const part of template.parts) {
    const texts = part.kind === "text" ? [part.text] : [...new Set(values[field++]?.filter(isKeyValue).map(escapeKey))];
    if (names.length * texts.length > countMax) return undefined;
    names = names.flatMap((name) => texts.map((text) => name + text));
  }
  return names;
}
