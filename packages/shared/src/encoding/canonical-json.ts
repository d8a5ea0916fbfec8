/**
 * Canonical JSON: keys sorted by code unit, no whitespace. Values are always hashed, stored and compared in this form.
 * `__proto__` is an ordinary key.
 */
export function canonicalJson(value: unknown): string {
  if (typeof value === "string") return quoted(value);
  if (value === null || typeof value !== "object") return JSON.stringify(value) ?? "null";
  if (Array.isArray(value)) return hasNoKeys(value) ? JSON.stringify(value) : `[${value.map(canonicalJson).join(",")}]`;
  let text = "";
  for (const { key, first, later } of fieldsOf(value)) {
    const item = (value as Readonly<Record<string, unknown>>)[key];
    if (item !== undefined) text += (text === "" ? first : later) + canonicalJson(item);
  }
  return text === "" ? "{}" : `${text}}`;
}

/** A key, and what precedes its value as the first field and as a later one. */
interface Field {
  readonly key: string;
  readonly first: string;
  readonly later: string;
}

const FEW_KEYS = 32;
const SHAPES_MAX = 256;
/** Most objects have the keys of an earlier one, in the same order. Shapes are found by their first and last key. */
const shapes: ({ readonly keys: readonly string[]; readonly fields: readonly Field[] } | undefined)[] = Array.from({
  length: SHAPES_MAX,
});

const hashOf = (key = ""): number => key.length * 31 + key.charCodeAt(0) * 7 + key.charCodeAt(key.length - 1);

/** In the order of their keys. */
function fieldsOf(value: object): readonly Field[] {
  const keys = Object.keys(value);
  const slot = (hashOf(keys[0]) * 17 + hashOf(keys[keys.length - 1]) * 3 + keys.length) & (SHAPES_MAX - 1);
  const known = shapes[slot];
  if (known?.keys.length === keys.length && known.keys.every((key, at) => key === keys[at])) return known.fields;
  const fields = keys.toSorted().map((key) => {
    const name = `${quoted(key)}:`;
    return { key, first: `{${name}`, later: `,${name}` };
  });
  if (keys.length <= FEW_KEYS && keys.every((key) => key.length <= SHORT_TEXT)) shapes[slot] = { keys, fields };
  return fields;
}

const NEEDS_NO_ESCAPE = /^[ !#-[\]-~]*$/;
const SHORT_TEXT = 128;

/** Most strings need no escape, and testing that is cheaper than a call of `JSON.stringify`. */
const quoted = (text: string): string =>
  text.length <= SHORT_TEXT && NEEDS_NO_ESCAPE.test(text) ? `"${text}"` : JSON.stringify(text);

/** True for arrays of scalars, and arrays of those, such as the entries of an index page. */
const hasNoKeys = (items: readonly unknown[]): boolean =>
  items.every((item) => isScalar(item) || (Array.isArray(item) && item.every(isScalar)));

const isScalar = (value: unknown): boolean => value === null || typeof value !== "object";

/** The value as a reader of its canonical JSON sees it, with sorted keys. */
export function inCanonicalOrder(value: unknown): unknown {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return value;
  // Adding zero turns -0 into 0.
  if (Number.isFinite(value)) return (value as number) + 0;
  if (typeof value !== "object" || Object.hasOwn(value, "__proto__")) return JSON.parse(canonicalJson(value));
  if (Array.isArray(value)) return [...value].map(inCanonicalOrder);
  const copy: Record<string, unknown> = {};
  for (const { key } of fieldsOf(value)) {
    const item = (value as Readonly<Record<string, unknown>>)[key];
    if (item !== undefined) copy[key] = inCanonicalOrder(item);
  }
  return copy;
}
