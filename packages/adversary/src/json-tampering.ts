/** Tampers with JSON while keeping it well-formed and schema-valid: one number is increased by one. */

/** Undefined for invalid JSON, which an earlier behaviour may have produced. */
export function parseOrUndefined(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Adds `change` to the first number found (depth first); undefined when there is none. */
export const changeFirstNumber = (text: string, change: number): string | undefined =>
  replaceFirst(text, (value) => (typeof value === "number" ? value + change : undefined));

/** Appends `addition` to the first string found (depth first); undefined when there is none. */
export const extendFirstText = (text: string, addition: string): string | undefined =>
  replaceFirst(text, (value) => (typeof value === "string" ? `${value}${addition}` : undefined));

function replaceFirst(text: string, replacementOf: (value: unknown) => unknown): string | undefined {
  let isDone = false;
  const visit = (value: unknown): unknown => {
    if (isDone) return value;
    const replacement = replacementOf(value);
    isDone = replacement !== undefined;
    if (isDone) return replacement;
    if (Array.isArray(value)) return value.map(visit);
    if (value === null || typeof value !== "object") return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, visit(item)]));
  };
  const changed = visit(parseOrUndefined(text));
  return isDone ? JSON.stringify(changed) : undefined;
}

/** Every string of at least `lengthMin` characters in a JSON document. */
export function textsIn(text: string, lengthMin: number): string[] {
  const found: string[] = [];
  const visit = (value: unknown): void => {
    if (typeof value === "string" && value.length >= lengthMin) found.push(value);
    else if (value !== null && typeof value === "object") for (const item of Object.values(value)) visit(item);
  };
  visit(parseOrUndefined(text));
  return found;
}
