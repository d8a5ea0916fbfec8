/**
 * Learns from one confirmed attack (docs/LEARNING.md):
 *
 *   reproduce ──▶ reduce ──▶ find the guilty fields ──▶ generalise each ──▶ confirm with other callers
 *                                                                   └─────▶ guess, for the suspect lane
 */
import type { Condition, GuiltyField } from "@redoubt/shared";
import { describeCondition } from "../patterns/index.ts";
import { type Confirmed, confirm } from "./confirm.ts";
import { studyFields } from "./fields.ts";
import type { Finding, OperationFacts, Study } from "./findings.ts";
import { abridge, pointerOf } from "./json.ts";
import { Oracle, type Probing } from "./oracle.ts";
import { reduce } from "./reduce.ts";
import { Traffic, type VerifiedExample } from "./traffic.ts";

export interface Attack extends OperationFacts {
  readonly principal: string;
  readonly inputText: string;
  /** Verified requests of the same operation, with the longest-known callers first. */
  readonly verified: readonly VerifiedExample[];
}

export type Clause = readonly Condition[];

export interface Lesson {
  readonly reducedInput: string;
  readonly guilty: readonly GuiltyField[];
  /** Clauses that may reject. */
  readonly confirmed: readonly Confirmed[];
  /** Clauses for the suspect lane. An empty clause matches every input. */
  readonly suspected: readonly Clause[];
  /** The suspected clauses also match ordinary traffic. */
  readonly isBroad: boolean;
}

/** Verified requests that are needed before anything counts as rare among them. */
const SAMPLE_MIN = 5;
const SUSPECTED_MAX = 24;
const CLAUSE_CHARACTERS_MAX = 4_096;

/** Returns undefined if the attack does not fail any more. */
export function* learnFrom(attack: Attack): Probing<Lesson | undefined> {
  const { principal, objectsOf, declaredFields, storedFields } = attack;
  const oracle = new Oracle(principal);
  const original: unknown = JSON.parse(attack.inputText);
  if (!(yield* oracle.fails(original))) return undefined;
  const traffic = new Traffic(attack.verified, principal);
  const study: Study = {
    attacker: principal,
    oracle,
    traffic,
    objectsOf,
    declaredFields,
    storedFields,
    input: original,
    fresh: [],
  };
  const findings = yield* studyFields(study, yield* reduce(study));
  const confirmed = (yield* confirm(study, findings)).filter(({ clause }) => isSmall(clause));
  const known = new Set(confirmed.map(({ clause }) => JSON.stringify(clause)));
  const distinct = new Map(suspect(study, findings).map((clause) => [JSON.stringify(clause), clause]));
  const suspected = [...distinct].flatMap(([text, clause]) => (known.has(text) || !isSmall(clause) ? [] : [clause]));
  const kept = suspected.slice(0, SUSPECTED_MAX);
  return {
    reducedInput: JSON.stringify(abridge(study.input)),
    guilty: findings.map((finding) => ({ pointer: pointerOf(finding.place), reason: reasonOf(finding) })),
    confirmed,
    suspected: kept,
    isBroad: !traffic.isRare(kept),
  };
}

const isSmall = (clause: Clause): boolean => JSON.stringify(clause).length <= CLAUSE_CHARACTERS_MAX;

const broadestOf = ({ claims, guesses }: Finding): Condition | undefined => claims[0]?.condition ?? guesses[0]?.at(-1);

function reasonOf(finding: Finding): string {
  if (finding.isStateful) return "the failure depends on the stored data that this field selects";
  const condition = broadestOf(finding);
  return condition ? describeCondition(condition).slice(0, 500) : "the attack needs this value";
}

/**
 * The attack's own conditions and the narrowest guesses are suspected whatever verified traffic contains: an attacker
 * who gets matching requests verified must not be able to exempt the exploit. Anything broader must be rare there.
 */
function suspect({ traffic }: Study, findings: readonly Finding[]): Clause[] {
  const isRare = (condition: Condition): boolean =>
    traffic.others.length >= SAMPLE_MIN && traffic.isRare([[condition]]);
  const own = findings.flatMap((finding) => broadestOf(finding) ?? []);
  // One of several guilty fields is no sign of the attack by itself, unless it is rare.
  const guesses = findings
    .flatMap((finding) => finding.guesses)
    .flatMap((list) => list.find(isRare) ?? (findings.length === 1 ? list.slice(-1) : []));
  const hints = findings.flatMap((finding) => finding.hints ?? []).filter(isRare);
  return [own, ...[...guesses, ...hints].map((condition) => [condition])];
}
