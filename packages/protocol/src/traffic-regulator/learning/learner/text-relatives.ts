/** Finds other tokens that trigger the same defect wherever they stand: well-known ones, and the attack's other words. */
import type { TextPart, TextPattern } from "@redoubt/shared";
import { isWordCharacter, matchesText } from "../patterns/index.ts";
import { type Token, tokensLike } from "./keywords.ts";
import type { Answer, Probing } from "./oracle.ts";
import { type Form, swapCase } from "./text-context.ts";

/** Tokens that one probe can rule out together. */
const GROUP_SIZE = 8;
const OWN_WORDS_MAX = 16;

export interface RelativesSearch {
  readonly attack: string;
  /** What has been found so far. Relatives are assumed to allow the encodings of the first. */
  readonly forms: readonly Form[];
  /** Values in verified traffic. A token that one of them contains is harmless. */
  readonly usual: readonly string[];
  /** True for a text that a confirmed signature matches already. */
  readonly isKnown: (text: string) => boolean;
  readonly ask: (text: string) => Probing<Answer>;
}

const sampleOf = (token: Token): string =>
  typeof token === "string" ? token : token.map((each) => (typeof each === "string" ? each : each.sample)).join("");

/** A comma follows, because a blank and a word could complete the exploit. */
const inProse = (tokens: readonly Token[]): string => `1, text ${tokens.map(sampleOf).join(", ")}, 1`;

function patternOf(token: Token): TextPattern {
  const sample = sampleOf(token);
  const parts = (typeof token === "string" ? [token] : token).map(
    (each): TextPart => (typeof each === "string" ? { text: each } : each.part),
  );
  return { parts, atWordStart: isWordCharacter(sample.at(0)), atWordEnd: isWordCharacter(sample.at(-1)) };
}

const matches = (pattern: TextPattern, text: string): boolean => matchesText(pattern, text, { spent: 0 });

export function* findRelatives({ attack, forms, usual, isKnown, ask }: RelativesSearch): Probing<Form[]> {
  const ownWords = (attack.match(/\b[a-z_]{4,32}\b/gi) ?? []).slice(0, OWN_WORDS_MAX);
  const patterns = forms.map(({ pattern }) => pattern);
  const found: Token[] = [];
  const isOpen = (token: Token): boolean => {
    const text = inProse([token]);
    return !isKnown(text) && !patterns.some((pattern) => matches(pattern, text));
  };
  const isHarmless = (token: Token): boolean => {
    const pattern = patternOf(token);
    return usual.some((text) => matches(pattern, text));
  };
  const candidates = [...new Set([...tokensLike(attack), ...ownWords])];
  for (let at = 0; at < candidates.length; at += GROUP_SIZE) {
    const group = candidates.slice(at, at + GROUP_SIZE).filter((token) => isOpen(token) && !isHarmless(token));
    const answer = group.length > 1 ? yield* ask(inProse(group)) : undefined;
    if (answer === "passes" || answer === "unknown") continue;
    for (const token of group) {
      if (!isOpen(token) || (yield* ask(inProse([token]))) !== "fails") continue;
      found.push(token);
      patterns.push(patternOf(token));
    }
  }
  const lettered = found.find((token) => typeof token === "string" && /[a-z]/i.test(token));
  const ignoreCase =
    lettered === undefined ? patterns[0]?.ignoreCase === true : (yield* ask(swapCase(inProse([lettered])))) === "fails";
  return formsOf(found, { ignoreCase, decodings: patterns[0]?.decodings ?? [] });
}

/** Literals with the same kind of edges share a form, because each form costs probes to confirm. */
function formsOf(tokens: readonly Token[], spelling: Pick<TextPattern, "ignoreCase" | "decodings">): Form[] {
  const groups = new Map<string, Token[]>();
  for (const token of tokens) {
    const { parts, ...edges } = patternOf(token);
    const key = JSON.stringify(typeof token === "string" ? edges : parts);
    groups.set(key, [...(groups.get(key) ?? []), token]);
  }
  return [...groups.values()].map((group) => {
    const [first = "", last = ""] = [group.at(0), group.at(-1)];
    const pattern = { ...patternOf(first), ...spelling };
    const glued = `${pattern.atWordStart ? "" : "text"}${sampleOf(last)}${pattern.atWordEnd ? "" : "text"}`;
    return {
      pattern: group.length > 1 ? { ...pattern, parts: [{ oneOf: group.map(sampleOf) }] } : pattern,
      examples: [sampleOf(first), spelling.ignoreCase ? swapCase(glued) : glued],
    };
  });
}
