/**
 * Parses a request's input once per process. The core asks for its access list at several steps, and the worker and the acceptance
 * test need the value too. Callers share the value and must not change it.
 */
import { parsedInput } from "@redoubt/protocol";

/** Below this length, only the latest value is kept. */
export const LARGE_INPUT_LENGTH = 4_096;
const KEPT_MAX = 2;

let kept: readonly { readonly text: string; readonly value: unknown }[] = [];

/** Undefined if the text is not JSON. */
export function parseInput(text: string): unknown {
  if (text.length < LARGE_INPUT_LENGTH) return parse(text);
  const known = kept.find((each) => each.text === text);
  if (known) return known.value;
  const value = parse(text);
  kept = [{ text, value }, ...kept].slice(0, KEPT_MAX);
  return value;
}

function parse(text: string): unknown {
  try {
    return parsedInput(text);
  } catch {
    return undefined;
  }
}
