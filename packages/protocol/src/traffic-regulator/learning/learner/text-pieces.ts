/** Splits a text into the pieces that the learner removes and replaces, and finds the pattern that each stands for. */
import type { CharacterClass, TextPart } from "@redoubt/shared";
import type { Probing } from "./oracle.ts";
import { bisect } from "./search.ts";

export interface Piece {
  /** A `run` is a unit that is repeated many times, or a very long word. */
  readonly kind: "word" | "mark" | "run";
  readonly text: string;
  readonly unit: string;
  /** Its number in the original text. */
  readonly number: number;
}

const REPEATED = /(.{1,8}?)\1{11,}/gs;
const TOKEN = /%[0-9a-f]{2}|[a-z0-9]+|./gis;
const WORD = /^[a-z0-9]+$/i;
const LONG_WORD = 20;

export function piecesOf(text: string): Piece[] {
  const pieces: Piece[] = [];
  const addTokens = (part: string): void => {
    for (const [token] of part.matchAll(TOKEN)) {
      const kind = token.length >= LONG_WORD ? "run" : /^[a-z0-9]/i.test(token) ? "word" : "mark";
      pieces.push({ kind, text: token, unit: token.charAt(0), number: pieces.length });
    }
  };
  let done = 0;
  for (const { 0: run, 1: unit = "", index } of text.matchAll(REPEATED)) {
    // It is a part of a long word.
    if (
      run.length >= LONG_WORD / 2 &&
      WORD.test(run) &&
      /[a-z0-9]/i.test(text.charAt(index - 1) + text.charAt(index + run.length))
    )
      continue;
    addTokens(text.slice(done, index));
    pieces.push({ kind: "run", text: run, unit, number: pieces.length });
    done = index + run.length;
  }
  addTokens(text.slice(done));
  return pieces;
}

export const cycle = (text: string, length: number): string =>
  text.repeat(Math.ceil(length / Math.max(1, text.length))).slice(0, length);

/** A part of the pattern, and a text that satisfies it as loosely as the probes allow. */
export interface Generalised {
  readonly part: TextPart;
  readonly loose: string;
  /** The least of the attack's own text. */
  readonly plain: string;
}

/** Whether the attack still fails with this text in place of the piece. */
export type FailsWith = (replacement: string) => Probing<boolean>;

export const literal = (text: string): Generalised => ({ part: { text }, loose: text, plain: text });

const SAMPLES: Readonly<Partial<Record<CharacterClass, string>>> = {
  any: "k, 4.B-",
  name: "qZ7.x_K2",
  word: "qZ7xK2",
  lower: "qzxkvjw",
  digit: "7391",
};

/** The classes that contain a word, narrowest first. */
function classesOf(word: string): CharacterClass[] {
  if (!WORD.test(word)) return [];
  const own = /^\d+$/.test(word) ? ["digit" as const] : /^[a-z]+$/.test(word) ? ["lower" as const] : [];
  return [...own, "word", "name", "any"];
}

/** A literal that any of the other texts can replace. */
export function* generaliseChoice(text: string, others: readonly string[], fails: FailsWith): Probing<Generalised> {
  const oneOf = [text];
  for (const other of others) if (!oneOf.includes(other) && (yield* fails(other))) oneOf.push(other);
  return oneOf.length === 1 ? literal(text) : { part: { oneOf }, loose: text, plain: text };
}

/** A class of characters that can replace the word, or else the word itself. */
export function* generaliseWord({ text }: Piece, fails: FailsWith): Probing<Generalised> {
  let found = literal(text);
  for (const characters of classesOf(text)) {
    const loose = SAMPLES[characters] ?? "";
    if (!(yield* fails(loose))) break;
    found = { part: { characters, min: 1 }, loose, plain: text };
  }
  const { part, loose } = found;
  if (!("characters" in part)) return found;
  // The samples start with a letter, as a tag's name must.
  const isNameOnly = /^[a-z]/i.test(text) && part.characters !== "lower" && !(yield* fails(`7${loose}`));
  if (isNameOnly && (yield* fails("Q"))) return { part: { characters: "letter", min: 1 }, loose: "Q", plain: text };
  // A word may matter only by its length.
  const isAnyLength = text.length === 1 || (yield* fails(loose.charAt(0)));
  return isAnyLength ? found : { ...found, part: { ...part, min: Math.min(text.length, loose.length) } };
}

export function* generaliseRun({ text, unit }: Piece, fails: FailsWith): Probing<Generalised> {
  const take = (count: number): string => text.slice(0, count * unit.length);
  const sent = text.length / unit.length;
  const least = yield* bisect({ good: 0, bad: sent }, (each) => fails(take(each)), 6);
  // Where the failure is a timeout, the limit moves from run to run.
  const count = Math.min(sent, Math.ceil(least * 1.1));
  const plain = take(count);
  const isRepeated = plain === unit.repeat(count);
  let found: Generalised = isRepeated ? { part: { text: unit, min: count }, loose: plain, plain } : literal(plain);
  for (const characters of classesOf(plain).filter((each) => each !== "any" && each !== "name")) {
    const loose = cycle(SAMPLES[characters] ?? "", plain.length);
    if (!(yield* fails(loose))) break;
    found = { part: { characters, min: plain.length }, loose, plain };
  }
  return found;
}

/** The character that ends a run often matters only by not belonging to it. */
export function* generaliseSuffix({ text }: Piece, fails: FailsWith): Probing<Generalised> {
  const others = ["!", "#", "="].filter((symbol) => symbol !== text).slice(0, 2);
  if (!/^[!"#$%&()*;<=>?[\\\]^`{|}~]$/.test(text)) return literal(text);
  for (const symbol of others) if (!(yield* fails(symbol))) return literal(text);
  return { part: { characters: "symbol", min: 1 }, loose: others[0] ?? text, plain: text };
}

/** What may stand between two pieces; undefined if they must be adjacent. */
export function* generaliseGap(fails: FailsWith): Probing<Generalised | undefined> {
  if (!(yield* fails(" "))) return undefined;
  const loose = SAMPLES.any ?? "";
  return (yield* fails(loose))
    ? { part: { characters: "any", min: 0 }, loose, plain: "" }
    : { part: { characters: "blank", min: 0 }, loose: " ", plain: "" };
}
