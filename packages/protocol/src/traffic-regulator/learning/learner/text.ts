/** Generalises a guilty string: to a length, or to the tokens that it needs, with their spacing, case and encodings. */
import { type TextPart, type TextPattern, textDecodings } from "@redoubt/shared";
import { decode, matchesClause, matchesText } from "../patterns/index.ts";
import { type Claim, examplesOf, type Field, type Finding, type Study } from "./findings.ts";
import { valueAt, withValue } from "./json.ts";
import { wordsLike } from "./keywords.ts";
import { studySize } from "./numbers.ts";
import { isBroken, type Probing } from "./oracle.ts";
import { PARTS_MAX, shrink } from "./search.ts";
import { guessesFor, RUN_MIN } from "./text-guesses.ts";
import {
  cycle,
  type FailsWith,
  type Generalised,
  generaliseChoice,
  generaliseSuffix,
  generaliseGap,
  generaliseRun,
  generaliseWord,
  literal,
  type Piece,
  piecesOf,
} from "./text-pieces.ts";
import { findRelatives } from "./text-relatives.ts";
import { type Form, generaliseContext, NAME } from "./text-context.ts";

const LONG_TEXT = 24;
const FILLERS = ["Some plain words, 42 of them. ", "abcdefghijklmnopqrstuvwxyz", "7391"];
const LITERAL_MAX = 128;
const BREAK_PIECES_MAX = 4;
const CHOICES_MAX = 4;
const VERBATIM_MAX = 1_024;
const WHITESPACE = [" ", "\t", "\n", "\r"];

export function* studyText(study: Study, field: Field): Probing<Finding> {
  const { place } = field;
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
  const all = piecesOf(yield* plainestOf(sent, fails));
  const needed = yield* shrink(all, (kept) => fails(joined(kept)));
  if (needed.length > PARTS_MAX) return unreduced(field, needed);
  const probes = probesOf(study, field);
  const pieces = hasThrown ? yield* shortestBreak(needed, probes.breaks) : needed;
  const finding = yield* studyPieces(study, field, { sent, all, pieces });
  study.input = withValue(study.input, place, joined(needed));
  return finding;
}

/** Once the cause is isolated, a handler that throws is the same defect and not another one. */
function probesOf(study: Study, { place }: Field) {
  const breaks: FailsWith = (text) => study.oracle.breaks(withValue(study.input, place, text));
  const askAboutRelative = (text: string) => study.oracle.askAboutRelative(withValue(study.input, place, text));
  return { breaks, askAboutRelative };
}

interface Reduced {
  readonly sent: string;
  /** The pieces of the attack, without the encodings that it does not need. */
  readonly all: readonly Piece[];
  /** Those that it needs. */
  readonly pieces: readonly Piece[];
}

function* studyPieces(study: Study, field: Field, reduced: Reduced): Probing<Finding> {
  const { place, path } = field;
  const { sent, all, pieces } = reduced;
  const { breaks, askAboutRelative } = probesOf(study, field);
  const usual = study.traffic.valuesAt(path).filter((each) => typeof each === "string");
  const parts = yield* generalisePieces(yield* splitEventNames(pieces, breaks), usual, probesOf(study, field));
  const plain = parts.map((each) => each.plain).join("");
  const loose = parts.map((each) => each.loose).join("");
  const found = yield* generaliseContext(merged(parts), loose, neighboursOf(all, pieces), breaks);
  const isOfAttack = ({ pattern }: Form): boolean => matchesText(pattern, sent, { spent: 0 });
  const forms = [...found.filter(isOfAttack), ...found.filter((form) => !isOfAttack(form))].filter(
    ({ pattern }) =>
      plain !== "" && pattern.parts.every((part) => !("text" in part) || part.text.length <= LITERAL_MAX),
  );
  const quoted = forms.some(isOfAttack) ? [] : (yield* quote(reduced, breaks)).filter(isOfAttack);
  const hasRun = pieces.some(({ kind }) => kind === "run");
  const isKnown = (text: string): boolean => {
    const request = { principal: study.attacker, input: withValue(study.input, place, text) };
    return study.known.some((clause) => matchesClause(clause, request));
  };
  const search = { attack: joined(all), forms, usual, isKnown, ask: askAboutRelative };
  const relatives = hasRun ? [] : yield* findRelatives(search);
  const claimOf = ({ pattern, examples }: Form): Claim => ({
    condition: { kind: "text", path, ...pattern },
    examples: examplesOf(study, place, examples),
  });
  const exactly = (value: string): Claim => ({
    condition: { kind: "equals", path, value },
    examples: examplesOf(study, place, [value]),
  });
  const pattern = found[0]?.pattern ?? { parts: [] };
  const { guesses, hints } = guessesFor(path, pattern.parts, usual.length);
  return {
    place,
    claims: [...forms.slice(0, 1).map(claimOf), ...(plain.length <= LITERAL_MAX && !hasRun ? [exactly(plain)] : [])],
    ...(sent.length <= VERBATIM_MAX ? { verbatim: exactly(sent) } : {}),
    siblings: [
      ...[...quoted, ...forms.slice(1)].map(claimOf),
      ...otherSuffixes(study, field, pattern, parts),
      ...relatives.map(claimOf),
    ],
    guesses,
    hints: [...[...quoted, ...forms.slice(1), ...relatives].map((form) => claimOf(form).condition), ...hints],
  };
}

function neighboursOf(all: readonly Piece[], pieces: readonly Piece[]): [string, string] {
  const [before, after] = [all[(pieces[0]?.number ?? 0) - 1], all[(pieces.at(-1)?.number ?? all.length) + 1]];
  return [before?.text.at(-1) ?? "", after?.text.at(0) ?? ""];
}

/** For an attack that its own reduced form does not match: the stretch of it that has the needed pieces. */
function* quote({ all, pieces }: Reduced, fails: FailsWith): Probing<Form[]> {
  const stretch = all.slice(pieces[0]?.number, (pieces.at(-1)?.number ?? 0) + 1);
  const text = joined(stretch);
  if (text === "" || text === joined(pieces) || text.length > LITERAL_MAX || !(yield* fails(text))) return [];
  return yield* generaliseContext([{ text }], text, neighboursOf(all, stretch), fails);
}

/** Splits a word such as `onerror` if any other name may follow its `on`. */
function* splitEventNames(pieces: readonly Piece[], fails: FailsWith): Probing<readonly Piece[]> {
  const index = pieces.findIndex(({ text }) => /^on[a-z]{3,}$/i.test(text));
  const piece = pieces[index];
  if (!piece) return pieces;
  const prefix: Piece = { ...piece, kind: "mark", text: piece.text.slice(0, 2) };
  const withName = (text: string): Piece[] => pieces.toSpliced(index, 1, prefix, { ...piece, text });
  return (yield* fails(joined(withName("qzxk")))) ? withName(piece.text.slice(2)) : pieces;
}

/** The first pieces, if they derail the handler whatever follows them, as a quote does that ends a string. */
function* shortestBreak(pieces: readonly Piece[], breaks: FailsWith): Probing<readonly Piece[]> {
  for (let count = 1; count < Math.min(pieces.length, BREAK_PIECES_MAX + 1); count++)
    if (yield* breaks(`${joined(pieces.slice(0, count))}text, 1`)) return pieces.slice(0, count);
  return pieces;
}

const joined = (pieces: readonly Piece[]): string => pieces.map(({ text }) => text).join("");

/** A long run that fails at the end of the text may also fail before a symbol, and the other way round. */
function otherSuffixes(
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
  { breaks: fails, askAboutRelative }: ReturnType<typeof probesOf>,
): Probing<Generalised[]> {
  const done: Generalised[] = [];
  // Only one word gets alternatives, because no probe would try their combinations.
  let hasChoice = pieces.length === 1;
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
    else if (piece.kind === "word") {
      let word = yield* generaliseWord(piece, failsWith);
      if ("text" in word.part && !hasChoice) {
        const others = [...wordsAfter(previous?.text, usual), ...wordsLike(piece.text, previous?.text)];
        word = yield* generaliseChoice(piece.text, others, function* (other) {
          return isBroken(yield* askAboutRelative(textOf(other, index + 1)));
        });
        hasChoice = "oneOf" in word.part;
      }
      done.push(word);
    } else if (separators.includes(piece.text)) done.push(yield* generaliseChoice(piece.text, separators, failsWith));
    else done.push(previous?.kind === "run" ? yield* generaliseSuffix(piece, failsWith) : literal(piece.text));
  }
  return done;
}

/** The words that most often follow a mark in verified requests. */
function wordsAfter(mark: string | undefined, texts: readonly string[]): string[] {
  if (mark === undefined || /^[a-z0-9 ]/i.test(mark)) return [];
  const counts = new Map<string, number>();
  for (const text of texts)
    for (const rest of text.split(mark, 16).slice(1)) {
      const word = /^[a-z]{1,16}\b/i.exec(rest)?.[0].toLowerCase();
      if (word) counts.set(word, (counts.get(word) ?? 0) + 1);
    }
  return [...counts]
    .sort((one, other) => other[1] - one[1])
    .slice(0, CHOICES_MAX)
    .map(([word]) => word);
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
