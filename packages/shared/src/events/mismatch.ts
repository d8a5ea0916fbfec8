/**
 * The first value that differs from what a check expects. Every role sees the details of failed requests, so only a dry
 * run appends it to its verdict's detail, and the manager masks it.
 */
import { z } from "zod";

const SEPARATOR = "\nmismatch: ";

const mismatchSchema = z.object({
  /** An object's name, or "reply". */
  object: z.string(),
  path: z.array(z.string()),
  expected: z.string(),
  actual: z.string(),
});
export type Mismatch = z.infer<typeof mismatchSchema>;

export const withMismatch = (detail: string, mismatch: Mismatch): string =>
  `${detail}${SEPARATOR}${JSON.stringify(mismatch)}`;

/** A mismatch that is truncated or invalid is dropped. */
export function splitMismatch(text: string): { readonly detail: string; readonly mismatch?: Mismatch } {
  const [detail = "", json = ""] = text.split(SEPARATOR);
  try {
    return { detail, mismatch: mismatchSchema.parse(JSON.parse(json)) };
  } catch {
    return { detail };
  }
}
