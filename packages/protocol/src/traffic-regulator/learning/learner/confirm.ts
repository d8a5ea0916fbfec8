/**
 * Decides what may reject. The attacker chose the attack's caller and may have prepared the data that it touches, so a
 * failure as the attacker proves little. A clause is confirmed only if the verified requests of other callers fail too,
 * as those callers, once they are changed just enough to match it.
 */
import { type Condition, isEndUser } from "@redoubt/shared";
import { matchesClause, type ParsedRequest } from "../patterns/index.ts";
import { freshValue } from "./fields.ts";
import type { Claim, Finding, Study } from "./findings.ts";
import { valueAt, withValue } from "./json.ts";
import { isBroken, type Probing } from "./oracle.ts";

/** Other clients for which a signature's probes must fail before it rejects anything. @limit Learning */
export const WITNESSES_MIN = 2;
const WITNESSES_WANTED = 3;
const WITNESSES_TRIED_MAX = 8;

export interface Confirmed {
  readonly clause: readonly Condition[];
  /** Enough of the witnesses are clients with a key. End users could all be the attacker. */
  readonly isByClients: boolean;
}

export function* confirm(study: Study, findings: readonly Finding[], attack: ParsedRequest): Probing<Confirmed[]> {
  const guilty = findings.filter(({ isStateful }) => !isStateful);
  // Conditions on two fields of a list's items could be met by different items, which no probe has tried.
  const inLists = guilty.filter(({ place }) => place.some((step) => typeof step === "number"));
  if (guilty.length === 0 || inLists.length > 1 || guilty.some(({ claims }) => claims.length === 0)) return [];
  const confirmed: Confirmed[] = [];
  const levels = Math.max(...guilty.map(({ claims }) => claims.length));
  for (let level = 0; level < levels && confirmed.length === 0; level++) {
    const claims = guilty.flatMap((finding) => finding.claims[level] ?? finding.claims.slice(-1));
    const main = yield* confirmClause(study, claims, WITNESSES_WANTED);
    if (main) confirmed.push(main);
  }
  const broadest = guilty.flatMap(({ claims }) => claims.slice(0, 1));
  for (const [index, { siblings = [] }] of guilty.entries())
    for (const sibling of siblings) {
      const claims = broadest.with(index, sibling);
      const text = JSON.stringify(claims.map(({ condition }) => condition));
      if (confirmed.some(({ clause }) => JSON.stringify(clause) === text)) continue;
      const other = yield* confirmClause(study, claims, WITNESSES_MIN);
      if (other) confirmed.push(other);
    }
  if (confirmed.some(({ clause }) => matchesClause(clause, attack)) || !guilty.some(({ verbatim }) => verbatim))
    return confirmed;
  const asSent = guilty.flatMap(({ verbatim, claims }) => verbatim ?? claims.slice(0, 1));
  const last = yield* confirmClause(study, asSent, WITNESSES_MIN);
  return last ? [...confirmed, last] : confirmed;
}

function* confirmClause(study: Study, claims: readonly Claim[], count: number): Probing<Confirmed | undefined> {
  const clause = claims.map(({ condition }) => condition);
  if (study.traffic.contradicts(clause)) return undefined;
  const witnesses = study.traffic.witnesses().slice(0, WITNESSES_TRIED_MAX);
  const wanted = Math.max(count, new Set(witnesses.map(({ roles }) => roles)).size);
  const failed: string[] = [];
  for (const [index, { principal, input: verified }] of witnesses.entries()) {
    const other = witnesses[(index + 1) % witnesses.length]?.input;
    const changed = claims.reduce(
      (input, { examples }) => examples[failed.length % examples.length]?.(input, other),
      verified,
    );
    const input = study.fresh.reduce((done, place) => withFreshName(done, place), changed);
    if (!matchesClause(clause, { principal, input: study.normalInput(input) })) continue;
    const answer = yield* study.oracle.askAs(principal, input);
    if (answer === "passes" || answer === "unknown") return undefined;
    if (answer === "refused" && failed.length === 0 && index >= count - 1) return undefined;
    if (!isBroken(answer)) continue;
    // A request that fails even unchanged shows nothing about the change.
    const unchanged = yield* study.oracle.askAs(principal, verified);
    if ((unchanged === "passes" || unchanged === "refused") && failed.push(principal) >= wanted) break;
  }
  if (failed.length < WITNESSES_MIN) return undefined;
  return { clause, isByClients: failed.filter((principal) => !isEndUser(principal)).length >= WITNESSES_MIN };
}

function withFreshName(input: unknown, place: Finding["place"]): unknown {
  const taken = valueAt(input, place);
  return taken === undefined ? input : withValue(input, place, freshValue(taken));
}
