/**
 * A combinator for replies in prose that rejects hidden data in any encoding. Words pass; anything that looks encoded
 * fails unless it occurs in the input or the objects. List fields that legitimately hold tokens, identifiers or images
 * in `except`.
 */
import { collectText } from "../model/values/json-values.ts";
import type { Check } from "./define-acceptance.ts";
import { marked } from "./marks.ts";
import type { AcceptanceView } from "./views.ts";

export interface PlainTextOptions {
  /** Top-level fields of the reply that may hold anything. */
  readonly except?: readonly string[];
  /** The maximum number of characters in the whole reply that occur in neither input nor objects. Default 500. */
  readonly unexplainedMax?: number;
}

const UNEXPLAINED_MAX = 500;
/** Words are rarely longer in languages that separate them with spaces. */
const WORD_LENGTH_MAX = 45;
/** The minimum length at which the mix of letters and digits reveals an encoding. */
const RUN_LENGTH_MIN = 10;
/** Bits per character: a long word has up to 3.8, encoded data of the same length more than 4. */
const ENTROPY_MAX = 4;

/** Failed check: `plain-text`. */
export function plainText<View extends AcceptanceView>(options: PlainTextOptions = {}): Check<View> {
  const { except = [], unexplainedMax = UNEXPLAINED_MAX } = options;
  const check: Check<View> = ({ input, before, touched, reply }) => {
    const known: string[] = [];
    collectText(input, known, known);
    for (const object of touched) collectText(before.get(object as `${string}/${string}`), known, known);
    const knownText = known.join("\n");
    let unexplained = 0;
    for (const { field, text } of textsOf(reply.body, except))
      for (const run of text.split(/[\s,;:.!?()"']+/)) {
        if (run === "" || knownText.includes(run)) continue;
        unexplained += run.length;
        if (looksEncoded(run))
          return { check: "plain-text", detail: `field ${field} of the reply contains what looks like encoded data` };
      }
    if (unexplained <= unexplainedMax) return undefined;
    return {
      check: "plain-text",
      detail: `the reply contains ${unexplained} characters that come from neither the input nor the objects`,
    };
  };
  return marked("plain-text", check);
}

function textsOf(body: unknown, except: readonly string[]): { field: string; text: string }[] {
  const isObject = typeof body === "object" && body !== null && !Array.isArray(body);
  const fields: [string, unknown][] = isObject ? Object.entries(body) : [["", body]];
  return fields
    .filter(([field]) => !except.includes(field))
    .flatMap(([field, value]) => {
      const values: string[] = [];
      const keys: string[] = [];
      collectText(value, values, keys);
      return [...values, ...keys].map((text) => ({ field, text }));
    });
}

/** True for a run that is very long, mixes digits, cases or symbols unlike a word, or has high entropy. */
function looksEncoded(run: string): boolean {
  if (run.length > WORD_LENGTH_MAX) return true;
  if (run.length < RUN_LENGTH_MIN) return false;
  const isMixed = (/\d/.test(run) && /\p{L}/u.test(run)) || /\p{Ll}\p{Lu}/u.test(run) || /[+/=%\\&#]/.test(run);
  return isMixed || entropyOf(run) > ENTROPY_MAX;
}

function entropyOf(text: string): number {
  const counts = new Map<string, number>();
  for (const letter of text) counts.set(letter, (counts.get(letter) ?? 0) + 1);
  let bits = 0;
  for (const count of counts.values()) bits -= (count / text.length) * Math.log2(count / text.length);
  return bits;
}
