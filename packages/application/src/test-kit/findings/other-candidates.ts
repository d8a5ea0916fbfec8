/**
 * Candidates outside of `accept`: predicates that prove a refusal, fields of the contract (`complete`, narrower schemas) and labels of
 * confidential fields. As in candidates.ts each is evaluated, not guessed.
 */
import { LIMITS } from "@redoubt/shared";
import type { AcceptanceView } from "../../authoring/views.ts";
import { decodedForms } from "../../engine/privacy/decoded-forms.ts";
import { normalise } from "../../engine/privacy/normalise.ts";
import { viewOf } from "../../engine/records/acceptance-view.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { fieldSchemas } from "../../model/contract/json-schema.ts";
import { evaluateTemplate, parseTemplate } from "../../model/names/template.ts";
import { attempt } from "../../model/values/attempt.ts";
import { collectText, valueAt } from "../../model/values/json-values.ts";
import type { Candidate } from "./candidates.ts";
import { inputTerms, numbersAre, objectTerms, type Term } from "./terms.ts";

const safely = (check: () => boolean): boolean => attempt(check) ?? false;

/** The name of a reply's refusal, from its problem type. */
export function refusalNameOf(operation: OperationContract, { reply }: AcceptanceRecord): string | undefined {
  if (reply.status === 200) return undefined;
  const type = valueAt(reply.body, ["type"]);
  return Object.keys(operation.refusals).find((name) => typeof type === "string" && type.endsWith(`:${name}`));
}

/** For a wrongly accepted refusal: conditions that hold for every honest refusal of that name, and for no success. */
export function refusalCandidates(
  contract: ContractJson,
  operation: OperationContract,
  honest: readonly AcceptanceRecord[],
  forged: readonly AcceptanceRecord[],
): Candidate[] {
  const names = new Set(forged.flatMap((record) => refusalNameOf(operation, record) ?? []));
  return [...names].flatMap((name) => {
    const justified = honest.filter((record) => refusalNameOf(operation, record) === name);
    const conditions = conditionsOf(contract, operation).filter(
      ({ holds }) =>
        justified.every((record) => safely(() => holds(viewOf(record)))) &&
        !honest.some((record) => record.reply.status === 200 && safely(() => holds(viewOf(record)))),
    );
    const proposals = justified.length === 0 ? [] : conditions;
    return proposals.map(({ text, holds }) => ({
      where: `refusals.${name}`,
      text: `({ input, before }) => ${text}`,
      rank: 2,
      holds: (record: AcceptanceRecord) =>
        refusalNameOf(operation, record) !== name || safely(() => holds(viewOf(record))),
    }));
  });
}

interface Condition {
  readonly text: string;
  readonly holds: (view: AcceptanceView) => boolean;
}

function conditionsOf(contract: ContractJson, operation: OperationContract): Condition[] {
  const inputs = inputTerms(operation.input, "input");
  const objects = objectTerms(contract, operation);
  const befores = objects.map(({ before }) => before);
  const numbers = [...befores, ...inputs].filter(({ kind }) => kind === "number");
  const pairs = numbers.flatMap((first) =>
    numbers.filter((second) => second !== first).map((second) => [first, second] as const),
  );
  const perObject = Object.values(groupByTemplate(objects));
  return [
    ...perObject.map((terms) => absence(terms)),
    ...(perObject.length > 1 ? [anyAbsence(perObject)] : []),
    ...equalInputs(inputs),
    ...pairs.map(([first, second]) => less(first, second)),
    ...perObject.flatMap((terms) => totals(terms, inputs)),
    ...befores.flatMap((before) =>
      inputs.filter(({ kind }) => kind === "number").map((input) => limit(before, [input])),
    ),
    ...perObject.flatMap((source) =>
      numbersIn(objects.filter((term) => !source.includes(term))).map((target) => limit(target, numbersIn(source))),
    ),
  ];
}

type ObjectTerms = ReturnType<typeof objectTerms>;

function groupByTemplate(terms: ObjectTerms): Record<string, ObjectTerms> {
  const groups: Record<string, ObjectTerms> = {};
  for (const term of terms) groups[term.template] = [...(groups[term.template] ?? []), term];
  return groups;
}

const numbersIn = (terms: ObjectTerms): Term[] =>
  terms.filter(({ kind }) => kind === "number").map(({ before }) => before);

const objectText = (terms: ObjectTerms): string => terms[0]?.before.text.replace(/\)\?\..*$/, ")") ?? "";
const isAbsent = (terms: ObjectTerms, view: AcceptanceView): boolean =>
  terms.every(({ before }) => before.of(view) === undefined);

const absence = (terms: ObjectTerms): Condition => ({
  text: `${objectText(terms)} === null`,
  holds: (view) => isAbsent(terms, view),
});

const anyAbsence = (groups: readonly ObjectTerms[]): Condition => ({
  text: groups.map((terms) => `${objectText(terms)} === null`).join(" || "),
  holds: (view) => groups.some((terms) => safely(() => isAbsent(terms, view))),
});

const equalInputs = (inputs: readonly Term[]): Condition[] =>
  inputs.flatMap((first, index) =>
    inputs
      .slice(index + 1)
      .filter(({ kind }) => kind === first.kind)
      .map((second) => ({
        text: `${first.text} === ${second.text}`,
        holds: (view: AcceptanceView) => first.of(view) === second.of(view),
      })),
  );

const sumOf = (values: readonly bigint[]): bigint => values.reduce((sum, value) => sum + value, 0n);

const less = (first: Term, second: Term): Condition => ({
  text: `${first.text} < ${second.text}`,
  holds: (view) => numbersAre(view, [first, second], (one = 0n, two = 0n) => one < two),
});

/** Conditions that an object's numbers sum to less than the requested amount. */
function totals(terms: ObjectTerms, inputs: readonly Term[]): Condition[] {
  const numbers = numbersIn(terms);
  if (numbers.length < 2) return [];
  return inputs
    .filter(({ kind }) => kind === "number")
    .map((input) => ({
      text: `${numbers.map(({ text }) => text).join(" + ")} < ${input.text}`,
      holds: (view) => numbersAre(view, [input, ...numbers], (asked = 0n, ...values) => sumOf(values) < asked),
    }));
}

const limit = (before: Term, added: readonly Term[]): Condition => ({
  text: [`${before.text} > Number.MAX_SAFE_INTEGER`, ...added.map(({ text }) => text)].join(" - "),
  holds: (view) => numbersAre(view, [before, ...added], (...values) => sumOf(values) > Number.MAX_SAFE_INTEGER),
});

/** `complete` for templates that every honest success really reads or writes, and schemas that are as narrow as the replies. */
export function schemaCandidates(operation: OperationContract, successes: readonly AcceptanceRecord[]): Candidate[] {
  const complete = operation.access
    .filter((entry) => !entry.complete)
    .map(
      ({ object, mode }): Candidate => ({
        where: "contract",
        text: `access { object: "${object}", mode: "${mode}", complete: true }`,
        rank: 0,
        holds(record) {
          if (record.reply.status !== 200) return true;
          const touched = new Set((mode === "read" ? record.reads : record.writes).map((entry) => entry.object));
          return namesOf(object, record).every((name) => touched.has(name));
        },
      }),
    );
  return [...complete, ...(operation.derived ? [] : narrowTexts(operation, successes))];
}

function namesOf(source: string, { input }: AcceptanceRecord): readonly string[] {
  const template = parseTemplate(source);
  const names = template.ok ? evaluateTemplate(template.value, input, LIMITS.objectsPerRequestMax) : template;
  return names.ok ? names.value : [];
}

const TEXT_CHOICES_MAX = 5;

/** A word that the handler chose itself. A date, an id or a copied value only seems fixed because few requests ran. */
function isKeyword(value: unknown, { input, principal, reads, writes }: AcceptanceRecord): boolean {
  if (typeof value !== "string" || !/^([a-z_-]+|[A-Z_]+)$/.test(value)) return false;
  const given = [principal];
  collectText([input, reads, writes.map(({ before }) => before)], given, []);
  return !given.some((text) => text.toLowerCase().includes(value.toLowerCase()));
}

/** A reply string that is one of a few keywords should be an enum, which cannot hide data. */
function narrowTexts(operation: OperationContract, successes: readonly AcceptanceRecord[]): Candidate[] {
  return [...fieldSchemas(operation.output)].flatMap(([name, schema]) => {
    if (schema.type !== "string" || schema.enum !== undefined || schema.const !== undefined) return [];
    const values = [...new Set(successes.map(({ reply }) => valueAt(reply.body, [name])))];
    if (!successes.every((record) => isKeyword(valueAt(record.reply.body, [name]), record))) return [];
    if (values.length < 2 || values.length > TEXT_CHOICES_MAX || successes.length < 4 * values.length) return [];
    return [
      {
        where: "contract",
        text: `output.${name}: z.enum(${JSON.stringify(values)})`,
        rank: 3,
        holds: (record: AcceptanceRecord) =>
          record.reply.status !== 200 || values.includes(valueAt(record.reply.body, [name])),
      },
    ];
  });
}

/** The labels on string fields that would have exposed a leak. */
export function labelCandidates(
  contract: ContractJson,
  operation: OperationContract,
  forged: readonly AcceptanceRecord[],
): Candidate[] {
  const named = new Set(operation.access.map(({ object }) => object.split("/")[0]));
  return Object.values(contract.objects).flatMap((type) => {
    const labelled = new Set(type.confidential.map(({ field }) => field));
    const texts = new Map<string, string[]>();
    for (const { object, value } of contract.genesis)
      if (object.startsWith(`${type.type}/`))
        for (const [name, schema] of fieldSchemas(type.schema))
          if (schema.type === "string" && !labelled.has(name))
            texts.set(name, [...(texts.get(name) ?? []), normalise(String(valueAt(value, [name]) ?? ""))]);
    return [...texts].map(([field, secrets]): Candidate => {
      const watched = secrets.filter((text) => text.length >= 8).slice(0, 200);
      return {
        where: "contract",
        text: `objects.${type.type}.confidential: [{ field: "${field}", visibleTo: "naming-operations" }]`,
        rank: named.has(type.type) ? 1 : 0,
        holds: (record) => !forged.includes(record) || !shows(record, watched),
      };
    });
  });
}

function shows(record: AcceptanceRecord, secrets: readonly string[]): boolean {
  const values: string[] = [];
  const keys: string[] = [];
  collectText(record.reply.body, values, keys);
  for (const { after } of record.writes) collectText(after, values, keys);
  const known: string[] = [];
  collectText([record.input, record.reads, record.writes.map(({ before }) => before)], known, known);
  const own = normalise(known.join("\n"));
  return decodedForms(values, keys).some((form) => secrets.some((text) => form.includes(text) && !own.includes(text)));
}
