/**
 * Learns from one confirmed attack (docs/security/learning.md):
 *
 *   reproduce ──▶ reduce ──▶ find the guilty fields ──▶ generalise each ──▶ confirm with other callers
 *                                                                   └─────▶ guess, for the suspect lane
 */
import { canonicalJson, type GuiltyField } from "@redoubt/shared";
import { describeCondition, matchesClause } from "../patterns/index.ts";
import { type Confirmed, confirm } from "./confirm.ts";
import { studyFields } from "./fields.ts";
import { broadestOf, type Clause, type Finding, type OperationFacts, type Study } from "./findings.ts";
import { abridge, type Place, pointerOf } from "./json.ts";
import { Oracle, type Probing } from "./oracle.ts";
import { reduce } from "./reduce.ts";
import { literalClause, suspect } from "./suspect.ts";
import { Traffic, type VerifiedExample } from "./traffic.ts";

export interface Attack extends OperationFacts {
  readonly principal: string;
  readonly inputText: string;
  /** Verified requests of the same operation, with the longest-known callers first. */
  readonly verified: readonly VerifiedExample[];
  /** The clauses of the operation's confirmed signatures. The lesson spends no probes on relatives that they match. */
  readonly known?: readonly Clause[];
}

export interface Lesson {
  readonly reducedInput: string;
  readonly guilty: readonly GuiltyField[];
  /** Clauses that may reject. */
  readonly confirmed: readonly Confirmed[];
  /** Clauses for the suspect lane. */
  readonly suspected: readonly Clause[];
  /** The suspected clauses also match ordinary requests of new callers. */
  readonly isBroad: boolean;
}

const SUSPECTED_MAX = 24;
const CLAUSE_CHARACTERS_MAX = 4_096;

/** Returns undefined if the attack does not fail any more. Each of the lesson's lists is empty or matches the attack. */
export function* learnFrom(attack: Attack): Probing<Lesson | undefined> {
  const study = studyOf(attack);
  const original = { principal: attack.principal, input: study.input };
  if (!(yield* study.oracle.fails(study.input))) return undefined;
  const places = (yield* reduce(study)).filter((place) => !study.isSecret(place));
  const findings = yield* studyFields(study, places);
  const proved = (yield* confirm(study, findings, original)).filter(({ clause }) => isSmall(clause));
  const isOfAttack = (clause: Clause): boolean => matchesClause(clause, original);
  const main = proved.find(({ clause }) => isOfAttack(clause));
  const confirmed = main ? proved : [];
  const { clauses, isBroad } = suspect(study, findings);
  const texts = new Set(confirmed.map(({ clause }) => JSON.stringify(clause)));
  const all = [...clauses, ...proved.map(({ clause }) => clause)].filter(isSmall);
  const distinct = new Map(all.map((clause) => [JSON.stringify(clause), clause]));
  const suspected = [...distinct].flatMap(([text, clause]) => (texts.has(text) ? [] : [clause]));
  const kept = suspected.slice(0, SUSPECTED_MAX);
  if (!kept.some(isOfAttack) && !(main && kept.length === 0)) {
    const missing = main?.clause ?? literalClause(study, findings, original);
    if (missing && isSmall(missing)) kept.unshift(missing);
  }
  return {
    reducedInput: JSON.stringify(abridge(study.input)),
    guilty: findings.map((finding) => ({ pointer: pointerOf(finding.place), reason: reasonOf(finding) })),
    confirmed,
    suspected: kept.some(isOfAttack) ? kept : [],
    isBroad,
  };
}

function studyOf({ principal, inputText, verified, known = [], ...facts }: Attack): Study {
  const { normalise = (text: string) => text, secretFields = [] } = facts;
  const nameOf = (place: Place): string =>
    place.map((step, index) => (typeof step === "number" ? "[]" : index === 0 ? step : `.${step}`)).join("");
  return {
    ...facts,
    attacker: principal,
    oracle: new Oracle(principal),
    traffic: new Traffic(verified, principal),
    known,
    isSecret: (place) => secretFields.includes(nameOf(place)),
    normalInput: (input) => JSON.parse(normalise(canonicalJson(input))),
    input: JSON.parse(normalise(inputText)),
    fresh: [],
  };
}

const isSmall = (clause: Clause): boolean => JSON.stringify(clause).length <= CLAUSE_CHARACTERS_MAX;

function reasonOf(finding: Finding): string {
  if (finding.isStateful) return "the failure depends on the stored data that this field selects";
  const condition = broadestOf(finding);
  return condition ? describeCondition(condition).slice(0, 500) : "the attack needs this value";
}
