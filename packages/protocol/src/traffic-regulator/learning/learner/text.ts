/** Generalises a guilty string: to a length, or to the tokens that it needs, with their spacing, case and encodings. */
import { type Condition, type TextDecoding, type TextPart, type TextPattern, textDecodings } from "@redoubt/shared";
import { decode } from "../patterns/index.ts";
import { type Claim, examplesOf, type Field, type Finding, type Study } from "./findings.ts";
import { valueAt, withValue } from "./json.ts";
import { studySize } from "./numbers.ts";
import type { Probing } from "./oracle.ts";
import { PARTS_MAX, shrink } from "./search.ts";
import { guessesFor, RUN_MIN } from "./text-guesses.ts";
import {
  cycle,
  type FailsWith,
  type Generalised,
  generaliseChoice,
  generaliseEnding,
  generaliseGap,
  generaliseRun,
  generaliseWord,
  literal,
  type Piece,
  piecesOf,
} from "./text-pieces.ts";

const LONG_TEXT = 24;
const FILLERS = ["Some plain words, 42 of them. ", "abcdefghijklmnopqrstuvwxyz", "7391"];
const LITERAL_MAX = 128;
const BREAK_PIECES_MAX = 4;
const CHOICES_MAX = 4;
const TAGS = ["a", "b", "i", "u", "em", "strong", "img", "script", "svg"];
const WHITESPACE = [" ", "\t", "\n", "\r"];

export function* studyText(study: Study, field: Field): Probing<Finding> {
  const { place, path } = field;
  const ask = (text: string) => study.oracle.ask(withValue(study.input, place, text));
  let hasThrown = false;
  const fails: FailsWith = function* (text) {
    const answer = yield* ask(text);
    hasThrown ||= answer === "throws";
    return answer === "fails";
  };
  const sent = valueAt(study.input, place) as string;
  const fillers: string[] = [];
  for (const filler of sent.length < LONG_TEXT ? [] : FILLERS) {
    const answer = fillers.length < 2 ? yield* ask(cycle(filler, sent.length)) : "unknown";
    if (answer === "fails") fillers.push(filler);
    else if (answer !== "invalid") break;
  }
  const builds = fillers.map((filler) => (length: number) => cycle(filler, length));
  if (builds.length > 0) return yield* studySize(study, field, { kind: "length", size: sent.length }, builds);
  const text = yield* plainestOf(sent, fails);
  const needed = yield* shrink(piecesOf(text), (kept) => fails(joined(kept)));
  if (needed.length > PARTS_MAX) return unreduced(field, needed);
  // Now that the cause is isolated, a handler that throws is the same defect and not another one.
  const breaks: FailsWith = (each) => study.oracle.breaks(withValue(study.input, place, each));
  const pieces = hasThrown ? yield* shortestBreak(needed, breaks) : needed;
  const usual = study.traffic.valuesAt(path).filter((each) => typeof each === "string");
  const parts = yield* generalisePieces(pieces, usual, breaks);
  const plain = parts.map((each) => each.plain).join("");
  const loose = parts.map((each) => each.loose).join("");
  const { pattern, examples } = yield* generaliseSurroundings(merged(parts), loose, breaks);
  study.input = withValue(study.input, place, joined(needed));
  const condition: Condition = { kind: "text", path, ...pattern };
  const isSmall = pattern.parts.every((part) => !("text" in part) || part.text.length <= LITERAL_MAX);
  const asLiteral: Condition = { kind: "equals", path, value: plain };
  return {
    place,
    claims: [
      ...(isSmall && plain !== "" ? [{ condition, examples: examplesOf(study, place, examples) }] : []),
      ...(plain.length <= LITERAL_MAX && !pieces.some(({ kind }) => kind === "run")
        ? [{ condition: asLiteral, examples: examplesOf(study, place, [plain]) }]
        : []),
    ],
    siblings: otherEndings(study, field, pattern, parts),
    ...guessesFor(path, pattern.parts, usual.length),
  };
}

/** The first pieces, if they derail the handler whatever follows them, as a quote does that ends a string. */
function* shortestBreak(pieces: readonly Piece[], breaks: FailsWith): Probing<readonly Piece[]> {
  for (let count = 1; count < Math.min(pieces.length, BREAK_PIECES_MAX + 1); count++)
    if (yield* breaks(`${joined(pieces.slice(0, count))}text, 1`)) return pieces.slice(0, count);
  return pieces;
}

const joined = (pieces: readonly Piece[]): string => pieces.map(({ text }) => text).join("");

/** A long run that fails at the end of the text may also fail before a symbol, and the other way round. */
function otherEndings(
  study: Study,
  { place, path }: Field,
  pattern: TextPattern,
  all: readonly Generalised[],
): Claim[] {
  const last = all.findLastIndex(({ part }) => (part.min ?? 0) >= RUN_MIN);
  if (last < 0) return [];
  const head = all.slice(0, last + 1);
  const text = head.map(({ loose }) => loose).join("");
  const condition = {
    ...pattern,
    kind: "text" as const,
    path,
    parts: [...(pattern.parts[0] === NAME ? [NAME] : []), ...merged(head)],
  };
  const symbol: TextPart = { characters: "symbol", min: 1 };
  return [
    { condition: { ...condition, atEnd: true }, examples: examplesOf(study, place, [text]) },
    {
      condition: { ...condition, parts: [...condition.parts, symbol], atEnd: false },
      examples: examplesOf(study, place, [`${text}!`, `${text}=some@text.example`]),
    },
    {
      condition: { ...condition, parts: [...condition.parts, { characters: "non-word", min: 1 }], atEnd: true },
      examples: examplesOf(study, place, [`${text}@`, `${text}. `]),
    },
  ];
}

/** The text without the encodings that the attack does not need. */
function* plainestOf(sent: string, fails: FailsWith): Probing<string> {
  for (const decodings of [textDecodings, ["percent"] as const]) {
    const decoded = decode(sent, decodings);
    if (decoded !== sent && (yield* fails(decoded))) return decoded;
  }
  return sent;
}

/** Too many pieces are needed to tell which ones matter. That supports only a guess. */
function unreduced({ place, path }: Field, pieces: readonly Piece[]): Finding {
  const parts = merged(pieces.slice(0, PARTS_MAX).map(({ text }) => literal(text.slice(0, 8))));
  const min = Math.ceil(pieces.reduce((sum, { text }) => sum + text.length, 0) / 2);
  return { place, claims: [], guesses: [[{ kind: "length", path, min }]], hints: guessesFor(path, parts, 0).hints };
}

/** Each piece is probed with the earlier ones already loosened, so that the loosest text as a whole is known to fail. */
function* generalisePieces(
  pieces: readonly Piece[],
  usual: readonly string[],
  fails: FailsWith,
): Probing<Generalised[]> {
  const done: Generalised[] = [];
  const textOf = (middle: string, from: number): string =>
    [...done.map(({ loose }) => loose), middle, ...pieces.slice(from).map(({ text }) => text)].join("");
  for (const [index, piece] of pieces.entries()) {
    const previous = pieces[index - 1];
    if (previous && (previous.number + 1 < piece.number || (previous.kind === "word") !== (piece.kind === "word"))) {
      const gap = yield* generaliseGap((filling) => fails(textOf(filling, index)));
      if (gap) done.push(gap);
    }
    // In markup, a slash after a tag's name counts as a blank.
    const separators = pieces[index - 2]?.text === "<" ? [...WHITESPACE, "/"] : WHITESPACE;
    const failsWith: FailsWith = (replacement) => fails(textOf(replacement, index + 1));
    if (piece.kind === "run") done.push(yield* generaliseRun(piece, failsWith));
    else if (piece.kind === "word")
      done.push(yield* generaliseWord(piece, wordsAfter(previous?.text, usual), failsWith));
    else if (separators.includes(piece.text)) done.push(yield* generaliseChoice(piece.text, separators, failsWith));
    else done.push(previous?.kind === "run" ? yield* generaliseEnding(piece, failsWith) : literal(piece.text));
  }
  return done;
}

/** The words that most often follow a mark in verified requests, and common tags after `<`. */
function wordsAfter(mark: string | undefined, texts: readonly string[]): string[] {
  if (mark === undefined || /^[a-z0-9 ]/i.test(mark)) return [];
  const counts = new Map<string, number>();
  for (const text of texts)
    for (const rest of text.split(mark, 16).slice(1)) {
      const word = /^[a-z]{1,16}\b/i.exec(rest)?.[0].toLowerCase();
      if (word) counts.set(word, (counts.get(word) ?? 0) + 1);
    }
  const frequent = [...counts]
    .sort((one, other) => other[1] - one[1])
    .slice(0, CHOICES_MAX)
    .map(([word]) => word);
  return [...new Set([...frequent, ...(mark === "<" ? TAGS : [])])];
}

/** Joins adjacent literals. */
function merged(all: readonly Generalised[]): TextPart[] {
  const parts: TextPart[] = [];
  const isLiteral = (part: TextPart | undefined): part is { text: string } =>
    part !== undefined && "text" in part && part.min === undefined;
  for (const { part } of all) {
    const last = parts.at(-1);
    if (isLiteral(last) && isLiteral(part)) parts[parts.length - 1] = { text: last.text + part.text };
    else parts.push(part);
  }
  return parts;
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

const swapCase = (text: string): string =>
  text.replace(/[a-z]/gi, (letter) => (letter < "a" ? letter.toLowerCase() : letter.toUpperCase()));

/** Finds out whether the position in the text, the case and the encoding matter. */
function* generaliseSurroundings(
  parts: readonly TextPart[],
  core: string,
  fails: FailsWith,
): Probing<{ readonly pattern: TextPattern; readonly examples: readonly string[] }> {
  const atEnd = !(yield* fails(`${core}text, 1`));
  const ended = atEnd ? core : `${core}text, 1`;
  const atStart = !(yield* fails(`1, text${ended}`));
  const examples = [atStart ? ended : `1, text${ended}`, core];
  const literals = parts.map((part) => ("text" in part ? part.text : "oneOf" in part ? part.oneOf[0] : "")).join("");
  const ignoreCase = /[a-z]/i.test(literals) && (yield* fails(swapCase(core)));
  const decodings: TextDecoding[] = [];
  for (const decoding of textDecodings) {
    const encode = ENCODERS[decoding];
    if (encode(literals) === literals || (decoding === "double-percent" && !decodings.includes("percent"))) continue;
    if (yield* fails(encode(core))) decodings.push(decoding);
  }
  const except = yield* findException(parts, core, fails);
  const isAfterName = atStart && (parts[0]?.min ?? 0) >= RUN_MIN && (yield* fails(`some.name${ended}`));
  const all = isAfterName ? [NAME, ...parts] : parts;
  return { pattern: { parts: all, atStart, atEnd, ignoreCase, decodings, ...(except ? { except } : {}) }, examples };
}

const NAME: TextPart = { characters: "name", min: 0 };

/** Applications that mishandle a character often handle its usual pairing: a line ending, or a doubled escape. */
function* findException([first]: readonly TextPart[], core: string, fails: FailsWith): Probing<string | undefined> {
  const mark = core.charAt(0);
  if (!first || first.min !== undefined || !/[\r\n\\'"]/.test(mark)) return undefined;
  const pair = /[\r\n]/.test(mark) ? "\r\n" : mark + mark;
  return core.startsWith(pair) || (yield* fails(pair + core.slice(1))) ? undefined : pair;
}
