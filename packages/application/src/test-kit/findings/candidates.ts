/**
 * Suggests combinators that would catch an accepted forgery. Candidates are derived from the contract's fields and from
 * what all honest cases of the operation have in common. Each is built with the real combinators and run, and is kept
 * if it passes every honest case and fails forged ones. The developer must decide whether a suggestion matches the
 * application's intent.
 */

import { conserves, must, onlyChanges, unchanged } from "../../authoring/combinators.ts";
import type { Check } from "../../authoring/define-acceptance.ts";
import { plainText } from "../../authoring/plain-text.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { viewOf } from "../../engine/records/acceptance-view.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { isAccepted } from "../../model/values/attempt.ts";
import { changedFields } from "../../model/values/json-values.ts";
import type { Suggestion } from "../cases/types.ts";
import { labelCandidates, refusalCandidates, schemaCandidates } from "./other-candidates.ts";
import { equalities, inputTerms, objectTerms, type Term, termValue } from "./terms.ts";
import { wordings } from "./wordings.ts";

/** A suggested check with its predicate. Simpler ones have a lower `rank`. */
export interface Candidate {
  readonly where: string;
  readonly text: string;
  readonly rank: number;
  /** True when the record passes the check. */
  readonly holds: (record: AcceptanceRecord) => boolean;
}

const SUGGESTIONS_MAX = 3;
/** What fewer different requests, or values of a field, have in common is likely to be a coincidence. */
const VARIETY_MIN = 5;

const isVaried = (values: readonly unknown[]): boolean =>
  new Set(values.map((value) => JSON.stringify(value))).size >= VARIETY_MIN;

/** A function that names, for accepted forgeries of one kind, the candidates that would have caught them. */
export type Suggest = (forged: readonly AcceptanceRecord[]) => Suggestion[];

/** Prepares the candidates of one operation from its honest records. */
export function suggesterOf(
  contract: ContractJson,
  operation: OperationContract,
  honest: readonly AcceptanceRecord[],
): Suggest {
  const successes = honest.filter(({ reply }) => reply.status === 200);
  const inferred = isVaried(successes.map(({ input, writes }) => [input, writes.map(({ before }) => before)]))
    ? [...acceptCandidates(contract, operation, successes), ...schemaCandidates(operation, successes)]
    : [];
  const valid = inferred.filter(({ holds }) => successes.every(holds));
  return (tried) => {
    const refusals = refusalCandidates(contract, operation, honest, tried);
    const labels = labelCandidates(contract, operation, tried);
    return [...valid, ...refusals, ...labels]
      .map((candidate) => ({ ...candidate, catches: tried.filter((record) => !candidate.holds(record)).length }))
      .filter(({ catches }) => catches > 0)
      .sort(
        (first, second) =>
          second.catches - first.catches || first.rank - second.rank || first.text.length - second.text.length,
      )
      .filter(({ text }, index, all) => all.findIndex((other) => other.text === text) === index)
      .slice(0, SUGGESTIONS_MAX)
      .map(({ where, text, catches }) => ({ where, text, catches }));
  };
}

/** The check does not apply to refusals, or to records on which it cannot be evaluated. */
const asCandidate = (text: string, rank: number, check: Check<AcceptanceView>): Candidate => ({
  where: "accept",
  text,
  rank,
  holds: (record) => record.reply.status !== 200 || isAccepted(() => check(viewOf(record))),
});

function acceptCandidates(
  contract: ContractJson,
  operation: OperationContract,
  successes: readonly AcceptanceRecord[],
): Candidate[] {
  const terms = objectTerms(contract, operation);
  const inputs = inputTerms(operation.input, "input");
  const views = successes.map((record) => viewOf(record));
  const varies = (term: Term): boolean => isVaried(views.map((view) => termValue(term, view)));
  const varied = terms.filter(({ before, after }) => varies(before) || varies(after));
  // A derived reply is only ever wrong because the state is.
  const replies = operation.derived ? [] : inputTerms(operation.output, "reply").filter(varies);
  return [
    ...(operation.derived ? [] : [asCandidate("plainText()", 2, plainText())]),
    ...changeCandidates(operation, successes),
    ...conservationCandidates(contract, operation, inputs),
    ...[...equalities(operation, replies, varied, inputs), ...wordings(replies, terms, inputs, successes)].map(
      ({ text, rank, holds }) => asCandidate(text, rank, must("candidate", holds)),
    ),
  ];
}

function changeCandidates(operation: OperationContract, successes: readonly AcceptanceRecord[]): Candidate[] {
  const allowed: Record<string, readonly string[] | "all"> = {};
  for (const { object, mode } of operation.access) {
    if (mode === "read") continue;
    const type = object.split("/")[0];
    const fields = new Set<string>();
    let isWhole = mode === "create";
    for (const { writes } of successes)
      for (const { object: name, before, after } of writes) {
        if (name.split("/")[0] !== type) continue;
        const changed = changedFields(before, after);
        if (changed) for (const field of changed) fields.add(field);
        else isWhole = true;
      }
    allowed[object] = isWhole ? "all" : [...fields];
  }
  const nothing = [asCandidate("unchanged()", 0, unchanged())];
  // Rows that a lookup or query finds have no template.
  if (Object.keys(allowed).length === 0 || Object.keys(allowed).some((object) => object.endsWith("*"))) return nothing;
  return [...nothing, asCandidate(`onlyChanges(${literal(allowed)})`, 1, onlyChanges(allowed))];
}

const literal = (allowed: Readonly<Record<string, readonly string[] | "all">>): string =>
  `{ ${Object.entries(allowed)
    .map(([template, fields]) => `"${template}": ${JSON.stringify(fields).replaceAll(",", ", ")}`)
    .join(", ")} }`;

type Fields = Readonly<Record<string, number>>;

function conservationCandidates(
  contract: ContractJson,
  operation: OperationContract,
  inputs: readonly Term[],
): Candidate[] {
  const types = new Set(operation.access.map(({ object }) => object.split("/")[0] ?? ""));
  const amounts = [
    { text: "", by: undefined },
    ...inputs
      .filter(({ kind }) => kind === "number")
      .flatMap(({ text, of }) => [
        { text: `, ({ input }) => ${text}`, by: (view: AcceptanceView) => Number(of(view)) },
        { text: `, ({ input }) => -${text}`, by: (view: AcceptanceView) => -Number(of(view)) },
      ]),
  ];
  return [...types].flatMap((type) => {
    const fields = numericFields(contract, type);
    const sets = fields.length > 1 ? [fields, ...fields.map((field) => [field])] : [fields];
    return sets
      .filter((set) => set.length > 0)
      .flatMap((set) =>
        amounts.map(({ text, by }) =>
          asCandidate(
            `conserves("${type}", ({ ${set.join(", ")} }) => ${set.length > 1 ? `[${set.join(", ")}]` : set[0]}${text})`,
            2,
            conserves(type, (value: Fields) => set.map((field) => Number(value[field] ?? 0)), by),
          ),
        ),
      );
  });
}

function numericFields(contract: ContractJson, type: string): string[] {
  const properties = Object.hasOwn(contract.objects, type) ? contract.objects[type]?.schema.properties : undefined;
  return Object.entries((properties ?? {}) as Record<string, { type?: unknown }>)
    .filter(([, { type: kind }]) => kind === "integer" || kind === "number")
    .map(([name]) => name);
}
