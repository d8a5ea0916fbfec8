/**
 * The payload of a quarantined request for the inert viewer. Its size is bounded, and sensitive and confidential
 * fields are masked unless the caller gave a reason.
 */
import { MASK } from "@redoubt/application/internal";
import type { QuarantinePayload } from "./types.ts";

const BYTES_MAX = 256 * 1024;
const DEPTH_MAX = 32;

export { MASK };

/** @param names of the fields to mask */
export function maskPayload(
  names: ReadonlySet<string>,
  requestId: string,
  text: string,
  unmask: boolean,
): Omit<QuarantinePayload, "reduced" | "formatted"> {
  const masked = new Set<string>();
  const shown = unmask ? text : maskText(text, names, masked);
  const bytes = Buffer.from(shown);
  return {
    requestId,
    contentType: "application/json",
    sizeBytes: Buffer.byteLength(text),
    bytesBase64: bytes.subarray(0, BYTES_MAX).toString("base64"),
    truncated: bytes.length > BYTES_MAX,
    maskedFields: [...masked],
    matched: [],
  };
}

/** Undefined if the payload is not JSON. */
export function maskedInput(names: ReadonlySet<string>, text: string): unknown {
  const shown = maskText(text, names, new Set());
  return shown === MASK ? undefined : JSON.parse(shown);
}

/** Appends a name to a JSON Pointer (RFC 6901). */
export const pointerTo = (parent: string, name: string): string =>
  `${parent}/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`;

function maskText(text: string, names: ReadonlySet<string>, masked: Set<string>): string {
  try {
    return JSON.stringify(maskValue(JSON.parse(text), names, masked, "", 0));
  } catch {
    // Invalid JSON cannot be masked field by field, so it is hidden entirely unless a reason is given.
    masked.add("whole payload");
    return MASK;
  }
}

function maskValue(
  value: unknown,
  names: ReadonlySet<string>,
  masked: Set<string>,
  path: string,
  depth: number,
): unknown {
  if (depth > DEPTH_MAX) return "…";
  if (Array.isArray(value))
    return value.map((item, index) => maskValue(item, names, masked, `${path}/${index}`, depth + 1));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => {
      if (!names.has(name)) return [name, maskValue(item, names, masked, `${path}/${name}`, depth + 1)];
      masked.add(`${path}/${name}`);
      return [name, MASK];
    }),
  );
}
