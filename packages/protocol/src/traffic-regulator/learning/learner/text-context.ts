/** Finds out what may stand around the guilty part of a text, and whether its case and encoding matter. */
import { type TextDecoding, type TextPart, type TextPattern, textDecodings } from "@redoubt/shared";
import type { Probing } from "./oracle.ts";
import { RUN_MIN } from "./text-guesses.ts";
import type { FailsWith } from "./text-pieces.ts";

/** A pattern, and failing texts that match it. */
export interface Form {
  readonly pattern: TextPattern;
  readonly examples: readonly string[];
}

/** One way in which a text may go on, on one side of the guilty part. */
interface Edge {
  readonly kind: "open" | "word" | "anchored";
  /** One of these must stand next to the guilty part. */
  readonly separators?: readonly string[];
  /** The text beside the guilty part in a probe that failed. */
  readonly filler: string;
}

export const NAME: TextPart = { characters: "name", min: 0 };
const SEPARATORS = [" ", "\t", "\n", ">", "/", "(", ";"];

/** @param neighbour the character on this side in the attack, if any */
function* edgesOf(fillerOf: (separator: string) => string, neighbour: string, fails: FailsWith): Probing<Edge[]> {
  if (yield* fails(fillerOf(""))) return [{ kind: "open", filler: fillerOf("") }];
  const isSeparable = yield* fails(fillerOf(" "));
  if (isSeparable && (yield* fails(fillerOf(",")))) return [{ kind: "word", filler: fillerOf(" ") }];
  const separators: string[] = [];
  for (const separator of new Set([neighbour, ...(isSeparable ? SEPARATORS : [])]))
    if (separator !== "" && (yield* fails(fillerOf(separator)))) separators.push(separator);
  const [first] = separators;
  const anchored: Edge = { kind: "anchored", filler: "" };
  return first === undefined ? [anchored] : [anchored, { kind: "open", separators, filler: fillerOf(first) }];
}

const encodeMarks = (text: string, encode: (code: number) => string): string =>
  text.replace(/[!-/:-@[-`{-~]/g, (mark) => encode(mark.charCodeAt(0)));

const ENCODERS: Readonly<Record<TextDecoding, (text: string) => string>> = {
  percent: (text) => encodeMarks(text, (code) => `%${code.toString(16)}`),
  "double-percent": (text) => encodeMarks(text, (code) => `%25${code.toString(16)}`),
  html: (text) => encodeMarks(text, (code) => `&#${code};`),
  unicode: (text) => encodeMarks(text, (code) => String.fromCharCode(code + 0xfee0)),
  backslash: (text) => text.replaceAll("/", "\\"),
};

export const swapCase = (text: string): string =>
  text.replace(/[a-z]/gi, (letter) => (letter < "a" ? letter.toLowerCase() : letter.toUpperCase()));

/** @param neighbours the characters before and after the guilty part in the attack */
export function* generaliseContext(
  parts: readonly TextPart[],
  core: string,
  neighbours: readonly [string, string],
  fails: FailsWith,
): Probing<Form[]> {
  const ends = yield* edgesOf(
    (separator) => `${separator}text, 1`,
    neighbours[1],
    (filler) => fails(core + filler),
  );
  const ended = core + (ends[0]?.filler ?? "");
  const starts = yield* edgesOf(
    (separator) => `1, text${separator}`,
    neighbours[0],
    (filler) => fails(filler + ended),
  );
  const spelling = yield* generaliseSpelling(parts, core, fails);
  const isRunAtStart = starts[0]?.kind === "anchored" && (parts[0]?.min ?? 0) >= RUN_MIN;
  const name = isRunAtStart && (yield* fails(`some.name${ended}`)) ? [NAME] : [];
  const partsOf = ({ separators }: Edge): TextPart[] => (separators ? [{ oneOf: separators }] : []);
  return starts.flatMap((start) =>
    ends.map((end) => ({
      pattern: {
        parts: [...(start.kind === "anchored" ? name : partsOf(start)), ...parts, ...partsOf(end)],
        atStart: start.kind === "anchored",
        atEnd: end.kind === "anchored",
        ...(start.kind === "word" ? { atWordStart: true } : {}),
        ...(end.kind === "word" ? { atWordEnd: true } : {}),
        ...spelling,
      },
      examples: [start.filler + core + end.filler, ...(start.separators || end.separators ? [] : [core])],
    })),
  );
}

function* generaliseSpelling(
  parts: readonly TextPart[],
  core: string,
  fails: FailsWith,
): Probing<Pick<TextPattern, "ignoreCase" | "decodings" | "except">> {
  const literals = parts.map((part) => ("text" in part ? part.text : "oneOf" in part ? part.oneOf[0] : "")).join("");
  const ignoreCase = /[a-z]/i.test(literals) && (yield* fails(swapCase(core)));
  const decodings: TextDecoding[] = [];
  for (const decoding of textDecodings) {
    const encode = ENCODERS[decoding];
    if (encode(literals) === literals || (decoding === "double-percent" && !decodings.includes("percent"))) continue;
    if (yield* fails(encode(core))) decodings.push(decoding);
  }
  const except = yield* findException(parts, core, fails);
  return { ignoreCase, decodings, ...(except ? { except } : {}) };
}

/** Applications that mishandle a character often handle its usual pairing: a line ending, or a doubled escape. */
function* findException([first]: readonly TextPart[], core: string, fails: FailsWith): Probing<string | undefined> {
  const mark = core.charAt(0);
  if (!first || first.min !== undefined || !/[\r\n\\'"]/.test(mark)) return undefined;
  const pair = /[\r\n]/.test(mark) ? "\r\n" : mark + mark;
  return core.startsWith(pair) || (yield* fails(pair + core.slice(1))) ? undefined : pair;
}
