/** Matches text patterns without backtracking: the time is the text's length times the number of parts. */
import type { CharacterClass, TextDecoding, TextPart, TextPattern } from "@redoubt/shared";

const NAMED_ENTITIES: ReadonlyMap<string, string> = new Map([
  ["lt", "<"],
  ["gt", ">"],
  ["amp", "&"],
  ["quot", '"'],
  ["apos", "'"],
]);

const decodePercent = (text: string): string =>
  text.includes("%")
    ? text.replace(/%([0-9a-f]{2})/gi, (_all, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)))
    : text;

function decodeEntity(all: string, name: string): string {
  if (!name.startsWith("#")) return NAMED_ENTITIES.get(name.toLowerCase()) ?? all;
  return String.fromCharCode(/^#x/i.test(name) ? Number.parseInt(name.slice(2), 16) : Number(name.slice(1)));
}

const FULL_WIDTH_OFFSET = 0xfee0;

const DECODERS: Readonly<Record<TextDecoding, (text: string) => string>> = {
  percent: decodePercent,
  "double-percent": decodePercent,
  html: (text) => (text.includes("&") ? text.replace(/&(#x[0-9a-f]{1,6}|#\d{1,7}|[a-z]{2,4});/gi, decodeEntity) : text),
  unicode: (text) =>
    text.replace(/[\uff01-\uff5e]|\\u([0-9a-f]{4})/gi, (all, digits: string | undefined) =>
      String.fromCharCode(digits ? Number.parseInt(digits, 16) : all.charCodeAt(0) - FULL_WIDTH_OFFSET),
    ),
  backslash: (text) => text.replaceAll("\\", "/"),
};

const ENCODED = /[%&\\\uff01-\uff5e]/;

export const decode = (text: string, decodings: readonly TextDecoding[]): string =>
  decodings.length > 0 && ENCODED.test(text) ? decodings.reduce((done, name) => DECODERS[name](done), text) : text;

/** Only ASCII, so that folding never changes a text's length. */
export const foldCase = (text: string): string => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

const CLASSES: Readonly<Record<Exclude<CharacterClass, "any">, RegExp>> = {
  digit: /\d/,
  lower: /[a-z]/,
  letter: /[A-Za-z]/,
  word: /[A-Za-z0-9]/,
  name: /[\w.]/,
  blank: /[ \t]/,
  // Punctuation that names, addresses and codes seldom have.
  symbol: /[!"#$%&()*;<=>?[\\\]^`{|}~]/,
  "non-word": /[^A-Za-z0-9]/,
};

const MEMBERS: ReadonlyMap<string, readonly boolean[]> = new Map(
  Object.entries(CLASSES).map(([name, test]) => [
    name,
    // The last entry stands for every character beyond ASCII.
    Array.from({ length: 129 }, (_, code) => test.test(String.fromCharCode(code))),
  ]),
);

/** Counts the work of matching, so that a caller can bound it. */
export interface Effort {
  spent: number;
}

export function matchesText(pattern: TextPattern, text: string, effort: Effort): boolean {
  if (matchesAsIs(pattern, text, effort)) return true;
  const decoded = decode(text, pattern.decodings ?? []);
  return decoded !== text && matchesAsIs(pattern, decoded, effort);
}

function matchesAsIs(
  { parts, atStart, atEnd, atWordStart, atWordEnd, ignoreCase, except }: TextPattern,
  given: string,
  effort: Effort,
): boolean {
  const fold = (text: string): string => (ignoreCase ? foldCase(text) : text);
  const text = fold(except ? given.replaceAll(except, "\u00e9") : given);
  effort.spent += text.length / 16;
  const isMissing = (part: TextPart): boolean =>
    "text" in part ? !text.includes(fold(part.text)) : text.length < (part.min ?? 0);
  if (parts.some(isMissing)) return false;
  effort.spent +=
    text.length * parts.reduce((sum, part) => sum + ("oneOf" in part ? part.oneOf.length / 16 : 0) + 1, 0);
  // The positions at which the parts so far can end.
  let ends: Uint8Array = new Uint8Array(text.length + 1).fill(1, 0, atStart ? 1 : undefined);
  if (atWordStart) for (let at = 1; at <= text.length; at++) if (isWordAt(text, at - 1)) ends[at] = 0;
  for (const part of parts) {
    const starts = ends;
    ends = new Uint8Array(starts.length);
    if ("characters" in part) markClass(text, starts, ends, part);
    else
      for (const literal of "text" in part ? [part.text] : part.oneOf)
        markLiteral(text, starts, ends, fold(literal), part.min);
  }
  if (atEnd) return ends[text.length] === 1;
  return atWordEnd ? ends.some((isEnd, at) => isEnd === 1 && !isWordAt(text, at)) : ends.includes(1);
}

const WORD_CODES = Array.from({ length: 128 }, (_, code) => /\w/.test(String.fromCharCode(code)));

const isWordAt = (text: string, at: number): boolean => at < text.length && WORD_CODES[text.charCodeAt(at)] === true;

export const isWordCharacter = (character = ""): boolean => isWordAt(character, 0);

function markLiteral(
  text: string,
  starts: Uint8Array,
  ends: Uint8Array,
  literal: string,
  min: number | undefined,
): void {
  const repeats = new Uint32Array(min === undefined ? 0 : starts.length);
  for (let at = text.indexOf(literal); at >= 0 && at < text.length; at = text.indexOf(literal, at + 1)) {
    const before = repeats[at] ?? 0;
    if (before === 0 && starts[at] === 0) continue;
    if (min !== undefined) repeats[at + literal.length] = before + 1;
    if (before + 1 >= (min ?? 1)) ends[at + literal.length] = 1;
  }
}

function markClass(
  text: string,
  starts: Uint8Array,
  ends: Uint8Array,
  part: Extract<TextPart, { characters: unknown }>,
): void {
  const members = MEMBERS.get(part.characters);
  // The earliest start from which every character so far is in the class.
  let earliest = -1;
  for (let at = 0; at <= text.length; at++) {
    if (earliest < 0 && starts[at] === 1) earliest = at;
    if (earliest >= 0 && at - earliest >= part.min) ends[at] = 1;
    if (members && at < text.length && !members[Math.min(128, text.charCodeAt(at))]) earliest = -1;
  }
}
