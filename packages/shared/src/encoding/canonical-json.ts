/**
 * Canonical JSON: keys sorted by code unit, no whitespace. Values are always hashed, stored and compared in this form.
 * `__proto__` is an ordinary key.
 */
export function canonicalJson(value: unknown): string {
  if (value === null || typeof value !== "object") return JSON.stringify(value) ?? "null";
  if (Array.isArray(value)) return hasNoKeys(value) ? JSON.stringify(value) : `[${value.map(canonicalJson).join(",")}]`;
  const keys = Object.keys(value);
  if (keys.length === 0) return "{}";
  const fields: string[] = [];
  for (const key of keys.length === 1 ? keys : keys.sort()) {
    const item = (value as Readonly<Record<string, unknown>>)[key];
    if (item !== undefined) fields.push(`${JSON.stringify(key)}:${canonicalJson(item)}`);
  }
  return `{${fields.join(",")}}`;
}

/** True for arrays of scalars, and arrays of those, such as the entries of an index page. */
const hasNoKeys = (items: readonly unknown[]): boolean =>
  items.every((item) => isScalar(item) || (Array.isArray(item) && item.every(isScalar)));

const isScalar = (value: unknown): boolean => value === null || typeof value !== "object";

/** The value as a reader of its canonical JSON sees it, with sorted keys. */
export const inCanonicalOrder = (value: unknown): unknown => JSON.parse(canonicalJson(value)) as unknown;
