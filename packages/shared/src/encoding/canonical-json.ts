/**
 * Canonical JSON: keys sorted by code unit, no whitespace. Values are always hashed, stored and compared in this form.
 * `__proto__` is an ordinary key.
 */
export function canonicalJson(value: unknown): string {
  if (typeof value === "string") return quoted(value);
  if (value === null || typeof value !== "object") return JSON.stringify(value) ?? "null";
  if (Array.isArray(value)) return hasNoKeys(value) ? JSON.stringify(value) : `[${value.map(canonicalJson).join(",")}]`;
  let text = "";
  for (const key of sortedKeys(value)) {
    const item = (value as Readonly<Record<string, unknown>>)[key];
    if (item !== undefined) text += `${text === "" ? "{" : ","}${quoted(key)}:${canonicalJson(item)}`;
  }
  return text === "" ? "{}" : `${text}}`;
}

const FEW_KEYS = 16;

/** For few keys, insertion sort is several times faster than `sort`. */
function sortedKeys(value: object): string[] {
  const keys = Object.keys(value);
  if (keys.length > FEW_KEYS) return keys.sort();
  for (let next = 1; next < keys.length; next++) {
    const key = keys[next] as string;
    let at = next;
    for (; at > 0 && (keys[at - 1] as string) > key; at--) keys[at] = keys[at - 1] as string;
    keys[at] = key;
  }
  return keys;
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
  for (const key of sortedKeys(value)) {
    const item = (value as Readonly<Record<string, unknown>>)[key];
    if (item !== undefined) copy[key] = inCanonicalOrder(item);
  }
  return copy;
}
