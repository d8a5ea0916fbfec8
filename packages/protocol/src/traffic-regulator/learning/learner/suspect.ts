/** Chooses the clauses for the suspect lane. They must match the attack, and little else. */
import type { Condition } from "@redoubt/shared";
import { matchesClause, matchesText, type ParsedRequest, valuesAt } from "../patterns/index.ts";
import { broadestOf, type Clause, type Finding, type Study } from "./findings.ts";
import { entriesOf, type Place, pathOf } from "./json.ts";

/** Percentage of an operation's verified requests that the weak signature of one attack may match. @limit Learning */
const MATCHED_PERCENT_MAX = 3;
const FEW = MATCHED_PERCENT_MAX / 100;
/** A guess that has a narrower alternative must be rarer still. */
const RARE = 0.02;
/** Above this share, a guess says too little even about callers that have not sent such requests before. */
const GUESS_SHARE_MAX = 0.25;
/** Verified requests that are needed before anything counts as rare among them. */
const SAMPLE_MIN = 5;
/** With fewer verified requests than this, `PROSE` stands in for those that are still to come. */
const SAMPLE_FOR_TEXT = 100;
const PROSE = `Thanks, it's here (at last)! Is the "blue" one 20% off? See: a well-made box; 1/2 & more.\nAda`;
const LITERAL_MAX = 128;
const LITERALS_MAX = 8;

export interface Suspicion {
  readonly clauses: Clause[];
  /** Verified requests would match, had their callers not been excepted. */
  readonly isBroad: boolean;
}

const isProse = (condition: Condition): boolean =>
  condition.kind === "text" && matchesText(condition, PROSE, { spent: 0 });

const isOneMark = (condition: Condition): boolean =>
  condition.kind === "text" &&
  condition.parts.length === 1 &&
  condition.parts.every((part) => "text" in part && part.text.length === 1 && part.min === undefined);

export function suspect(study: Study, findings: readonly Finding[]): Suspicion {
  const { traffic } = study;
  const isWithin = (share: number) => (condition: Condition) =>
    !(traffic.others.length < SAMPLE_FOR_TEXT && isProse(condition)) && traffic.shareOf([[condition]]) <= share;
  const isSignificant = (condition: Condition): boolean =>
    isWithin(isProse(condition) || isOneMark(condition) ? FEW : GUESS_SHARE_MAX)(condition);
  const isRare = (condition: Condition): boolean => traffic.others.length >= SAMPLE_MIN && isWithin(RARE)(condition);
  // One of several guilty fields is no sign of the attack by itself, unless it is rare.
  const lastResort = (list: readonly Condition[]): Condition[] =>
    findings.length === 1 ? list.slice(-1).filter(isSignificant) : [];
  const guesses = findings.flatMap(({ guesses: lists }) =>
    lists.flatMap((list) => list.find(isRare) ?? lastResort(list)),
  );
  const hints = findings.flatMap((finding) => finding.hints ?? []).filter(isRare);
  const own = findings.flatMap((finding) => broadestOf(finding) ?? []);
  const clauses: Clause[] = [];
  let isBroad = false;
  for (const clause of [own, ...guesses.map((guess) => [guess])]) {
    if (clause.length > 0 && traffic.shareOf([...clauses, clause]) <= FEW) clauses.push(clause);
    else {
      // Dropping it would let accomplices exempt the exploit for everybody, by getting look-alikes verified.
      const known = traffic.regularCallersOf(clause, FEW) ?? traffic.regularCallersOf([], FEW);
      if (known) clauses.push([...clause, { kind: "unknown-caller", path: [], known }]);
      isBroad ||= known !== undefined && traffic.shareOf([clause]) > GUESS_SHARE_MAX;
    }
  }
  for (const hint of hints) if (traffic.shareOf([...clauses, [hint]]) <= FEW) clauses.push([hint]);
  return { clauses, isBroad };
}

/** The attack's own values in the guilty fields, for a lesson whose other clauses all miss it. */
export function literalClause(study: Study, findings: readonly Finding[], attack: ParsedRequest): Clause | undefined {
  const guilty = new Set(findings.flatMap(({ place }) => valuesAt(attack.input, pathOf(place))));
  const leaves = leavesOf(attack.input, []).filter(({ place }) => !study.isSecret(place));
  const named = leaves.filter(({ value }) => guilty.has(value));
  const clause = (named.length > 0 ? named : leaves).slice(0, LITERALS_MAX).map(({ place, value }): Condition => {
    const path = pathOf(place);
    return typeof value === "string" && value.length > LITERAL_MAX
      ? { kind: "text", path, parts: [{ text: value.slice(0, LITERAL_MAX) }], atStart: true }
      : { kind: "equals", path, value };
  });
  return clause.length > 0 && matchesClause(clause, attack) && study.traffic.shareOf([clause]) <= FEW
    ? clause
    : undefined;
}

type Leaf = { readonly place: Place; readonly value: string | number | boolean | null };

const leavesOf = (value: unknown, place: Place): Leaf[] =>
  typeof value === "object" && value !== null
    ? entriesOf(value).flatMap(([step, child]) => leavesOf(child, [...place, step]))
    : [{ place, value: value as Leaf["value"] }];
