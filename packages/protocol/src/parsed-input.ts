/**
 * Parses a request's input once for rules, signatures and the access list, which ask one after the other. Callers share
 * the value and must not change it.
 */

let lastText: string | undefined;
let lastValue: unknown;

/** Throws if the text is not JSON. */
export function parsedInput(text: string): unknown {
  if (text !== lastText) {
    lastValue = JSON.parse(text);
    lastText = text;
  }
  return lastValue;
}
