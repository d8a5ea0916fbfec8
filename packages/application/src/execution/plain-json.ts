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
