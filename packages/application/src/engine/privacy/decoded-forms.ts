/**
 * Produces the normalised forms in which one string may hide another: as is, reversed, and decoded (up to twice) from
 * percent escapes, hex, base64 at any alignment, base32, character references and character codes. The plain string is
 * also tried with ROT13 and with every second letter. The cost is linear in its length.
 */
import { trimOldest } from "@redoubt/shared";
import { CONFIDENTIAL_LENGTH_MIN, normalise } from "./normalise.ts";

const BASE64_RUN = /[A-Za-z0-9+/_-]{8,}/g;
const HEX_RUN = /(?:[0-9a-fA-F]{2}[\s:,-]?){6,}/g;
const CODES_RUN = /(?:^|\n)(?:\d{2,3}\n){5,}\d{2,3}(?=\n|$)/g;

const BASE32_RUN = /\b(?:[A-Z2-7]{10,}|[a-z2-7]{10,})={0,6}/g;
const REFERENCE = /&#|\\u[0-9a-fA-F]{4}/;
const REFERENCES = /&#x([0-9a-fA-F]{1,6});?|&#(\d{1,7});?|\\u([0-9a-fA-F]{4})/g;

/** Nested encodings are decoded to this depth; deeper nesting costs the attacker as much space as it hides. */
const DEPTH_MAX = 2;
/** The minimum share of readable characters for decoded data to count as text. */
const READABLE_SHARE = 0.9;

/** Normalised forms of a JSON value's strings and numbers (`values`) and of its keys. */
export function decodedForms(values: readonly string[], keys: readonly string[]): string[] {
  const forms = [normalise(keys.join(""))];
  collectForms(values.join("\n"), 0, forms);
  return forms.filter((form) => form.length >= CONFIDENTIAL_LENGTH_MIN);
}

function collectForms(raw: string, depth: number, forms: string[]): void {
  const plain = normalise(raw);
  forms.push(plain, reversed(plain));
  if (depth === 0) forms.push(rotated(plain), everySecond(plain, 0), everySecond(plain, 1));
  if (depth === DEPTH_MAX) return;
  for (const decoded of decodings(raw)) collectDecoded(decoded, depth, forms);
  for (const run of new Set(raw.match(BASE64_RUN))) for (const form of base64Forms(run, depth)) forms.push(form);
}

function collectDecoded(decoded: string, depth: number, forms: string[]): void {
  if (isReadable(decoded)) collectForms(decoded, depth + 1, forms);
  else forms.push(normalise(decoded));
}

function* decodings(raw: string): Generator<string> {
  if (raw.includes("%")) yield percentDecoded(raw);
  if (REFERENCE.test(raw))
    yield raw.replace(REFERENCES, (_, hex?: string, code?: string, unit?: string) => character(hex ?? unit, code));
  for (const run of raw.match(HEX_RUN) ?? []) yield hexDecoded(run);
  for (const run of raw.match(BASE32_RUN) ?? []) yield base32Decoded(run);
  for (const run of raw.match(CODES_RUN) ?? []) yield codesDecoded(run);
}

const REPLACEMENT_CHARACTER = 0xfffd;

/** Most speculative decoding yields garbage, which is not worth scanning. */
function isReadable(text: string): boolean {
  const strangeMax = text.length * (1 - READABLE_SHARE);
  for (let at = 0, strange = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    const isControl = code < 0x20 || (code >= 0x7f && code <= 0x9f);
    if ((isControl || code === REPLACEMENT_CHARACTER) && ++strange > strangeMax) return false;
  }
  return true;
}

const A = 97;
/** An argument count that is safe in any function call. */
const CODES_AT_ONCE = 8_192;

function textOfCodes(codes: number[]): string {
  if (codes.length <= CODES_AT_ONCE) return String.fromCharCode.apply(undefined, codes);
  let text = "";
  for (let at = 0; at < codes.length; at += CODES_AT_ONCE) text += textOfCodes(codes.slice(at, at + CODES_AT_ONCE));
  return text;
}

function rotated(text: string): string {
  const codes = new Array<number>(text.length);
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    codes[at] = code >= A && code < A + 26 ? ((code - A + 13) % 26) + A : code;
  }
  return textOfCodes(codes);
}

function everySecond(text: string, first: 0 | 1): string {
  const codes: number[] = [];
  for (let at = first; at < text.length; at += 2) codes.push(text.charCodeAt(at));
  return textOfCodes(codes);
}

function character(hex: string | undefined, code: string | undefined): string {
  const point = hex === undefined ? Number(code) : Number.parseInt(hex, 16);
  return point <= 0x10ffff ? String.fromCodePoint(point) : "";
}

/** Keeps surrogate pairs in order. */
function reversed(text: string): string {
  const codes = new Array<number>(text.length);
  for (let at = 0, to = text.length - 1; at < text.length; at++) {
    const first = at;
    if ((text.codePointAt(at) as number) > 0xffff) codes[to--] = text.charCodeAt(++at);
    codes[to--] = text.charCodeAt(first);
  }
  return textOfCodes(codes);
}

const percentDecoded = (text: string): string =>
  text.replace(/(?:%[0-9a-fA-F]{2})+/g, (run) => hexDecoded(run.replaceAll("%", "")));

const hexDecoded = (run: string): string =>
  textOf((run.match(/[0-9a-fA-F]{2}/g) ?? []).map((digits) => Number.parseInt(digits, 16)));

const codesDecoded = (run: string): string => textOf(run.trim().split("\n").map(Number));

const utf8Decoder = new TextDecoder("utf-8");
const textOf = (bytes: readonly number[]): string => utf8Decoder.decode(new Uint8Array(bytes));

/** A cache: any eight-letter word may be base64, and field names recur in every change. */
const formsOfWords = new Map<string, readonly string[]>();
const WORD = /^[A-Za-z_-]{8,32}$/;
const WORDS_MAX = 512;

/** Decodes a run at all four alignments, because a prefix shifts the secret. */
function base64Forms(run: string, depth: number): readonly string[] {
  const known = depth === 0 ? formsOfWords.get(run) : undefined;
  if (known) return known;
  const forms: string[] = [];
  for (let skip = 0; skip < 4; skip++) collectDecoded(base64Decoded(run.slice(skip)), depth, forms);
  if (depth === 0 && WORD.test(run)) {
    // Copy the string: a substring keeps its parent string in memory.
    formsOfWords.set([...run].join(""), forms);
    trimOldest(formsOfWords, WORDS_MAX);
  }
  return forms;
}

/** Maps a character code to the digit's position in its alphabet. */
function valuesOf(...alphabets: readonly string[]): Uint8Array {
  const values = new Uint8Array(128);
  for (const digits of alphabets)
    for (let value = 0; value < digits.length; value++) values[digits.charCodeAt(value)] = value;
  return values;
}

const UPPER = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
const LOWER = UPPER.toLowerCase();
const BASE32_VALUES = valuesOf(`${UPPER}234567`, `${LOWER}234567`);
const BASE64_VALUES = valuesOf(`${UPPER}${LOWER}0123456789+/`, `${UPPER}${LOWER}0123456789-_`);

const base32Decoded = (run: string): string => digitsDecoded(run.replace(/=+$/, ""), BASE32_VALUES, 5);
const base64Decoded = (run: string): string => digitsDecoded(run, BASE64_VALUES, 6);

function digitsDecoded(run: string, values: Uint8Array, bitsPerDigit: number): string {
  const bytes = new Uint8Array((run.length * bitsPerDigit) >> 3);
  for (let at = 0, to = 0, bits = 0, count = 0; at < run.length; at++) {
    bits = ((bits << bitsPerDigit) | (values[run.charCodeAt(at)] as number)) & 0x3fff;
    count += bitsPerDigit;
    if (count < 8) continue;
    count -= 8;
    bytes[to++] = bits >> count;
  }
  return utf8Decoder.decode(bytes);
}
