/** Compares and walks untrusted JSON values. Only own properties count, so `__proto__` is an ordinary key. */
export type JsonObject = Readonly<Record<string, unknown>>;

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Deep equality of two JSON values; the order of keys does not count. */
export function jsonEqual(first: unknown, second: unknown): boolean {
  if (first === second) return true;
  if (Array.isArray(first) && Array.isArray(second)) {
    if (first.length !== second.length) return false;
    for (let at = 0; at < first.length; at++) if (!jsonEqual(first[at], second[at])) return false;
    return true;
  }
  if (!isObject(first) || !isObject(second)) return false;
  const keys = Object.keys(first);
  if (keys.length !== Object.keys(second).length) return false;
  for (const key of keys) if (!Object.hasOwn(second, key) || !jsonEqual(first[key], second[key])) return false;
  return true;
}

/** Names of the top-level fields in which two objects differ; undefined when one of them is no JSON object. */
export function changedFields(before: unknown, after: unknown): string[] | undefined {
  if (!isObject(before) || !isObject(after)) return jsonEqual(before, after) ? [] : undefined;
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names].filter(
    (name) => !(Object.hasOwn(before, name) && Object.hasOwn(after, name) && jsonEqual(before[name], after[name])),
  );
}

export const ownField = (value: unknown, name: string): unknown =>
  typeof value === "object" && value !== null && Object.hasOwn(value, name) ? (value as JsonObject)[name] : undefined;

/** The value at a path of fields and positions; undefined if there is none. */
export const valueAt = (value: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce((outer: unknown, step) => ownField(outer, String(step)), value);

/** Collects every string and number of a JSON value into `values` and every key into `keys`. */
export function collectText(value: unknown, values: string[], keys: string[]): void {
  if (typeof value === "string") values.push(value);
  else if (typeof value === "number") values.push(String(value));
  else if (Array.isArray(value)) for (const item of value) collectText(item, values, keys);
  else if (isObject(value))
    for (const key of Object.keys(value)) {
      keys.push(key);
      collectText(value[key], values, keys);
    }
}

/**
 * For the application's functions: cached values are frozen, and a function may change its argument. Unlike a copy through
 * JSON, it shares the strings.
 */
export function copyOf(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  const copy: Record<string, unknown> = { ...value };
  for (const key of Object.keys(copy)) if (typeof copy[key] === "object") copy[key] = copyOf(copy[key]);
  return copy;
}
