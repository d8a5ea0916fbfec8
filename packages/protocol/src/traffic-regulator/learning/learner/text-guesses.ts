/** Weak conditions for the suspect lane, made from the pattern of a guilty string. They ignore case and encodings. */
import { type Condition, type FieldPath, type TextPart, textDecodings } from "@redoubt/shared";
import { decode } from "../patterns/index.ts";
import type { Finding } from "./findings.ts";

/** A part with at least this many repetitions is a run. */
export const RUN_MIN = 8;
/** Verified values that are needed before a single character that they lack counts as unusual. */
const SAMPLE_FOR_CHARACTERS = 20;
const MARKS_MAX = 3;
const GAP: TextPart = { characters: "any", min: 0 };

export function guessesFor(
  path: FieldPath,
  parts: readonly TextPart[],
  sampleSize: number,
): Required<Pick<Finding, "guesses" | "hints">> {
  const containing = (...inner: TextPart[]): Condition => ({
    kind: "text",
    path,
    parts: inner,
    ignoreCase: true,
    decodings: textDecodings,
  });
  const runs = parts.flatMap((part): Condition[][] => {
    if ((part.min ?? 0) < RUN_MIN) return [];
    const min = Math.ceil((part.min ?? 0) * 0.8);
    const isOfMarks = "text" in part && !/^[a-z0-9]+$/i.test(part.text);
    const run = containing(isOfMarks ? { text: part.text, min } : { characters: "name", min });
    return [[{ kind: "length", path, min }, run]];
  });
  const literals = parts.flatMap((part) =>
    "text" in part && part.min === undefined ? [decode(part.text, textDecodings)] : [],
  );
  const marks = literals.flatMap((text) => text.match(/[^a-z0-9 ]+/gi) ?? []).map((text) => text.slice(0, MARKS_MAX));
  const controls = parts.flatMap((part) => ("oneOf" in part && !/[a-z0-9 ]/i.test(part.oneOf.join("")) ? [part] : []));
  // The attack's punctuation in its order, whatever stands between.
  const skeleton = [...new Set(marks)]
    .slice(0, 2)
    .flatMap((text, index) => (index === 0 ? [{ text }] : [GAP, { text }]));
  const [first = ""] = marks;
  const prefixes = Array.from(first, (_, index) => first.slice(0, index + 1)).filter(
    (text) => text.length > 1 || sampleSize >= SAMPLE_FOR_CHARACTERS,
  );
  const outline = first.length >= MARKS_MAX ? [] : [containing(...skeleton)];
  const ladder =
    marks.length > 0
      ? [...prefixes.map((text) => containing({ text })), ...outline]
      : controls.map((part) => containing(part));
  const words = literals.flatMap((text) => text.match(/[a-z]{4,32}/gi) ?? []);
  return {
    guesses: [...runs, ...(runs.length === 0 && ladder.length > 0 ? [ladder] : [])],
    hints: [...new Set([...marks.slice(1).filter((text) => text.length > 1), ...words])]
      .slice(0, 6)
      .map((text) => containing({ text })),
  };
}
