/**
 * Masks what a receiver's error quotes of an effect's payload. A payload holds copies of values under any name and inside
 * sentences, and receivers cut, escape and regroup them. So every word and number that comes from the payload is masked.
 */
import { MASK } from "./masked-fields.ts";

const WORDS = /[\p{L}\p{M}\p{N}]+/gu;
/** Digits in groups, as in a phone number or a date. */
const NUMBERS = /\d(?:[ ()./-]{0,2}\d){3,}/g;
const NEIGHBOURS = new RegExp(`${MASK}(?:[ @._+%\\\\-]{0,2}${MASK})+`, "g");
/** A number is masked if it has this many digits in a row in common with the payload, and a word likewise. */
const DIGITS_IN_COMMON = 4;
const LETTERS_IN_COMMON = 5;
/** A receiver may cut a word. */
const PART_LENGTH_MIN = 4;
/** A name in these scripts has few characters, and no spaces around it. */
const UNSPACED = /[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Hangul}\p{Script=Thai}]/u;
/** A shorter word is masked only if it is a whole value. */
const WORD_LENGTH_MIN = 3;

function textsIn(value: unknown): string[] {
  if (typeof value === "object") return Object.values(value ?? {}).flatMap(textsIn);
  return typeof value === "string" || typeof value === "number" ? [String(value)] : [];
}

function spellingsOf(text: string): string[] {
  const escaped = text.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
  if (escaped === text) return [text];
  return [text, escaped, text.replace(/\p{Surrogate}/gu, "").replace(/[^ -~]+/g, encodeURIComponent)];
}

const sharesRun = (text: string, length: number, source: string): boolean =>
  Array.from({ length: text.length - length + 1 }).some((_, at) => source.includes(text.slice(at, at + length)));

export function maskQuotes(text: string, payload: unknown): string {
  const values = textsIn(payload)
    .flatMap(spellingsOf)
    .map((each) => each.toLowerCase());
  const source = values.join("\n");
  const digits = values.map((each) => each.replace(/\D/g, "")).join("\n");
  const words = new Set([...values, ...(source.match(WORDS) ?? []).filter(({ length }) => length >= WORD_LENGTH_MIN)]);
  const isQuoted = (word: string): boolean =>
    words.has(word) ||
    (word.length >= PART_LENGTH_MIN && source.includes(word)) ||
    sharesRun(word, UNSPACED.test(word) ? 2 : LETTERS_IN_COMMON, source);
  return text
    .replace(NUMBERS, (number) => (sharesRun(number.replace(/\D/g, ""), DIGITS_IN_COMMON, digits) ? MASK : number))
    .replace(WORDS, (word) => (isQuoted(word.toLowerCase()) ? MASK : word))
    .replace(NEIGHBOURS, MASK);
}
