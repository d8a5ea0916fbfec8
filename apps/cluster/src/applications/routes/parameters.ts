/**
 * Turns the strings of a path and a query string into the values that an input's schema asks for. A string that cannot be
 * converted is passed on unchanged, so that the schema reports it like any other wrong value. Pure.
 */
import { alternativesOf, itemsOf, type JsonSchema, typesOf } from "@redoubt/application/internal";
import type { FieldProblem } from "@redoubt/protocol";
import { parseStrictJson } from "../../adapters/http/strict-json.ts";
import { tryOr } from "../../adapters/try-or.ts";

export interface Parameter {
  readonly name: string;
  readonly isArray: boolean;
  readonly isRequired: boolean;
  /** JSON types of the value, or of the array's items. */
  readonly types: ReadonlySet<string>;
  /** Strings that the schema lists: they stay strings even when they look like numbers. */
  readonly literals: ReadonlySet<unknown>;
  /** It allows strings besides those. */
  readonly isFreeText: boolean;
}

export function parameterFor(name: string, schema: JsonSchema, isRequired: boolean): Parameter {
  const items = itemsOf(schema);
  const alternatives = alternativesOf(items ?? schema);
  const literals = alternatives.flatMap((each) => (each.enum as unknown[]) ?? [each.const]);
  return {
    name,
    isArray: items !== undefined,
    isRequired,
    types: typesOf(items ?? schema),
    literals: new Set(literals),
    isFreeText: alternatives.some((each) => typesOf(each).has("string") && !("enum" in each || "const" in each)),
  };
}

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ["true", true],
  ["false", false],
  ["1", true],
  ["0", false],
]);

function convert({ types, literals, isFreeText }: Parameter, text: string): unknown {
  if (literals.has(text)) return text;
  if ((types.has("integer") || types.has("number")) && /^-?\d[\d.eE+-]*$/.test(text)) {
    const parsed = parseStrictJson(text.replace(/^(-?)0+(?=\d)/, "$1"));
    if (parsed.ok) return parsed.value;
  }
  if (types.has("boolean") && BOOLEANS.has(text.toLowerCase())) return BOOLEANS.get(text.toLowerCase());
  return text === "null" && types.has("null") && !isFreeText ? null : text;
}

function decode(encoded: string): string | undefined {
  return tryOr(() => decodeURIComponent(encoded), undefined);
}

/** The values found so far, and what is wrong with them. No problem repeats a client's string: it may be a secret. */
export class ParameterValues {
  readonly values: Record<string, unknown> = {};
  readonly problems: FieldProblem[] = [];
  /** The query parameters that were given an empty value. */
  readonly empty: string[] = [];

  readSegment(parameter: Parameter, encoded: string): void {
    this.values[parameter.name] = this.#read(parameter, encoded);
  }

  /** Removes what it reads from `given`. */
  readQuery(parameters: readonly Parameter[], given: QueryString): void {
    for (const parameter of parameters) {
      const { name, isArray, isRequired, types, isFreeText } = parameter;
      const names = isArray ? [name, `${name}[]`, ...indexedNames(name, given)] : [name];
      const all = names.flatMap((each) => given.get(each) ?? []);
      for (const each of names) given.delete(each);
      // Forms and URL templates send an empty value for a field that is not set.
      const keepsEmpty = isRequired && !isArray && isFreeText;
      const texts = all.map((text) => text ?? (types.has("boolean") ? "true" : ""));
      if (texts.includes("")) this.empty.push(name);
      const values = texts.filter((text) => text !== "" || keepsEmpty).map((text) => this.#read(parameter, text));
      if (!isArray && values.length > 1)
        this.problems.push({ field: `/${name}`, expected: "one value", got: `${values.length} values` });
      else if (values.length > 0) this.values[name] = isArray ? values : values[0];
    }
  }

  #read(parameter: Parameter, encoded: string): unknown {
    const text = decode(encoded);
    if (text !== undefined) return convert(parameter, text);
    const field = `/${parameter.name}`;
    if (!this.problems.some((each) => each.field === field))
      this.problems.push({ field, expected: "percent-encoded UTF-8", got: "a malformed % sequence" });
    return undefined;
  }
}

/** `tag[0]`, `tag[1]` …, in the order of their numbers. */
function indexedNames(name: string, given: QueryString): string[] {
  const numberIn = (each: string): number => Number(each.slice(name.length + 1, -1));
  return [...given.keys()]
    .filter((each) => each.startsWith(name) && /^\[\d{1,9}\]$/.test(each.slice(name.length)))
    .sort((left, right) => numberIn(left) - numberIn(right));
}

/** Values by name, still percent-encoded; undefined for a name without `=`. */
export type QueryString = Map<string, (string | undefined)[]>;

export function splitQuery(query: string): QueryString {
  const given: QueryString = new Map();
  if (query === "") return given;
  for (const pair of query.replaceAll("+", " ").split("&")) {
    const equals = pair.indexOf("=");
    const name = decode(equals < 0 ? pair : pair.slice(0, equals));
    if (name === undefined) continue;
    const values = given.get(name) ?? [];
    values.push(equals < 0 ? undefined : pair.slice(equals + 1));
    given.set(name, values);
  }
  return given;
}
