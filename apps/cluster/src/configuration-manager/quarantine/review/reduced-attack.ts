/** Formats a payload and its reduced attack for a review, with the guilty fields marked and confidential ones masked. Pure. */
import { maskedTrigger } from "../signatures/signature-rows.ts";
import { MASK, pointerTo } from "./quarantine-payload.ts";
import type { ReducedAttack, ReducedSegment } from "./types.ts";

export interface Reduced {
  /** JSON text. */
  readonly reducedInput: string;
  readonly guilty: readonly { readonly pointer: string; readonly reason: string }[];
}

/** Indented JSON, split where a guilty field begins and ends. A mark covers the field's name and its value. */
export function markGuiltyFields(
  { reducedInput, guilty: found }: Reduced,
  confidential: ReadonlySet<string>,
): ReducedAttack {
  const guilty = found.map((each) => maskedTrigger(each, confidential));
  const segments: ReducedSegment[] = [];
  const add = (text: string, why: string | null): void => {
    const last = segments.at(-1);
    if (last?.why === why) last.text += text;
    else segments.push({ text, why });
  };
  const reasonsFor = (isMatch: (pointer: string) => boolean): string | null =>
    guilty.flatMap(({ pointer, reason }) => (isMatch(pointer) ? [reason] : [])).join("; ") || null;

  function write(name: string | undefined, value: unknown, at: string, indent: string, outer: string | null): void {
    const isMasked = name !== undefined && confidential.has(name);
    const why = reasonsFor((pointer) => pointer === at) ?? outer;
    if (name !== undefined) add(`${JSON.stringify(name)}: `, why);
    if (isMasked || typeof value !== "object" || value === null || Object.keys(value).length === 0) {
      add(JSON.stringify(isMasked ? MASK : value), why);
      return;
    }
    const isList = Array.isArray(value);
    for (const [index, [key, item]] of Object.entries(value).entries()) {
      add(`${index > 0 ? "," : isList ? "[" : "{"}\n${indent}  `, why);
      write(isList ? undefined : key, item, pointerTo(at, key), `${indent}  `, why);
    }
    add(`\n${indent}${isList ? "]" : "}"}`, why);
  }

  write(undefined, JSON.parse(reducedInput), "", "", null);
  return { segments, guilty };
}

type Trigger = Reduced["guilty"][number];

/** Of the compact JSON text. Indentation can multiply it. */
const FORMATTED_LENGTH_MAX = 64 * 1024;
const MARKS_MAX = 50;

const namesOf = (pointer: string): string[] =>
  pointer
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));

/** With `anyIndex`, an index in the path stands for every element of its list. */
function valuesAt(root: unknown, pointer: string, anyIndex: boolean): { pointer: string; value: unknown }[] {
  let found = [{ pointer: "", value: root }];
  for (const name of namesOf(pointer))
    found = found.flatMap(({ pointer: parent, value: outer }) =>
      Object.entries(typeof outer === "object" && outer !== null ? outer : {})
        .filter(([key]) => key === name || (anyIndex && Array.isArray(outer)))
        .map(([key, value]) => ({ pointer: pointerTo(parent, key), value })),
    );
  return found;
}

interface Shape {
  readonly items?: Shape;
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly required?: readonly string[];
}

/** Reduction cannot drop a field that the schema requires, so its mere presence says nothing. */
function isAlwaysPresent(schema: Shape | undefined, { pointer, reason }: Trigger): boolean {
  const names = namesOf(pointer);
  const parent = names.slice(0, -1).reduce((shape, name) => shape?.items ?? shape?.properties?.[name], schema);
  return reason.endsWith(" is present") && (parent?.required?.includes(names.at(-1) ?? "") ?? false);
}

/**
 * Reduction drops the elements of lists, so its indexes are not those of the payload. Where several elements have the
 * field, only those with the reduced attack's value count.
 */
export function locateGuilty({ reducedInput, guilty }: Reduced, input: unknown, schema?: object): Trigger[] {
  const reduced: unknown = JSON.parse(reducedInput);
  const telling = guilty.filter((each) => !isAlwaysPresent(schema, each));
  return (telling.length > 0 ? telling : guilty).flatMap(({ pointer, reason }) => {
    const wanted = JSON.stringify(valuesAt(reduced, pointer, false)[0]?.value);
    const found = valuesAt(input, pointer, true);
    const located = found.length === 1 ? found : found.filter(({ value }) => JSON.stringify(value) === wanted);
    return located.map((each) => ({ pointer: each.pointer, reason }));
  });
}

/** The fields that a rule's expression names as `input.a.b`, as JSON Pointers. */
export function fieldsRead(expression: string): string[] {
  const code = expression.replace(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/g, '""');
  // A name before a bracket is a method.
  const paths = [...code.matchAll(/(?<![\w.])input((?:\.\w+\b(?!\s*\())+)/g)];
  return [...new Set(paths.map(([, path = ""]) => path.replaceAll(".", "/")))];
}

/** @param input already masked; undefined if the payload is not JSON */
export function formatPayload(
  input: unknown,
  triggers: readonly Trigger[],
  confidential: ReadonlySet<string>,
): ReducedAttack | null {
  const text = input === undefined ? "" : JSON.stringify(input);
  if (text === "" || text.length > FORMATTED_LENGTH_MAX) return null;
  const guilty = triggers.slice(0, MARKS_MAX).filter(({ pointer }) => valuesAt(input, pointer, false).length > 0);
  return markGuiltyFields({ reducedInput: text, guilty }, confidential);
}
