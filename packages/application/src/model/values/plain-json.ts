/** Copies a value through JSON, and throws if it cannot be serialised. */
export function plainJson(value: unknown, what: string): unknown {
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch (error) {
    throw new TypeError(`${what} must be a JSON value: ${error instanceof Error ? error.message : String(error)}`);
  }
  if (text === undefined) throw new TypeError(`${what} must be a JSON value, but is ${typeof value}`);
  return JSON.parse(text) as unknown;
}

/** Whether {@link plainJson} would return an equal value. Checking is several times cheaper than copying. */
export function isPlainJson(value: unknown, depthMax = 32): boolean {
  if (typeof value !== "object")
    return typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
  if (value === null) return true;
  if (depthMax === 0) return false;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) if (!isPlainJson(value[at], depthMax - 1)) return false;
    return !("toJSON" in value);
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const key in value) if (!isPlainJson((value as Record<string, unknown>)[key], depthMax - 1)) return false;
  return true;
}
