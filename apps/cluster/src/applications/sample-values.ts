/** Makes up an unremarkable value for a field of an input. */
import type { JsonSchema } from "@redoubt/application/internal";

const BY_FORMAT: Readonly<Record<string, (nonce: string) => string>> = {
  email: (nonce) => `sample${nonce}@example.org`,
  uri: (nonce) => `https://example.org/${nonce}`,
  uuid: (nonce) => `${nonce.padEnd(8, "0").slice(0, 8)}-0000-4000-8000-000000000000`,
  date: () => "2024-05-15",
  time: () => "12:00:00",
  "date-time": () => "2024-05-15T12:00:00Z",
  duration: () => "P1D",
  ipv4: () => "192.0.2.1",
  ipv6: () => "2001:db8::1",
};

/** Returns `value` itself if nothing else is known to fit. `nonce`: hexadecimal digits, which make a text unique. */
export function sampleValue(schema: JsonSchema, value: unknown, nonce: string): unknown {
  if (schema.default !== undefined && schema.default !== null) return schema.default;
  if (Array.isArray(schema.enum)) return schema.enum[0];
  switch (schema.type) {
    case "string":
      return sampleText(schema, nonce) ?? value;
    case "integer":
    case "number":
      return sampleNumber(schema);
    case "boolean":
      return false;
    case "object":
      return {};
    default:
      return schema.type === undefined ? `sample${nonce}` : value;
  }
}

function sampleText({ format, pattern, minLength, maxLength }: JsonSchema, nonce: string): string | undefined {
  const formatted = typeof format === "string" && Object.hasOwn(BY_FORMAT, format) ? BY_FORMAT[format] : undefined;
  if (formatted) return formatted(nonce);
  const [min, max] = [Number(minLength ?? 1), Number(maxLength ?? Number.POSITIVE_INFINITY)];
  const fitted = (text: string): string => text.slice(0, max).padEnd(min, text);
  if (typeof pattern !== "string") return fitted(`sample${nonce}`);
  const texts = [`sample${nonce}`, "sampletexts", "SAMPLETEXTS", "12345678901"].flatMap((text) =>
    Array.from(text, (_, cut) => fitted(text.slice(0, text.length - cut))),
  );
  try {
    const expression = new RegExp(pattern, "u");
    return texts.find((text) => expression.test(text));
  } catch {
    // A pattern that was written without the flag may be invalid with it.
    return undefined;
  }
}

/** The allowed number that is closest to 1. */
function sampleNumber({ minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf }: JsonSchema): number {
  const step = Number(multipleOf ?? 1);
  const lowest = Math.max(Number(minimum ?? -Infinity), Number(exclusiveMinimum ?? -Infinity) + step);
  const highest = Math.min(Number(maximum ?? Infinity), Number(exclusiveMaximum ?? Infinity) - step);
  return Math.min(highest, Math.max(lowest, step));
}
