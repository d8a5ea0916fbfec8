/** Applies the leak check to those parts of a change that its execution server chose. */
import type { Secret } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { type ContractJson, objectContractOf, operationOf } from "../../model/contract/contract-json.ts";
import { PAYLOAD_TYPE } from "../../model/contract/outbox.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { memoized } from "../../model/values/memoized.ts";
import { splitAccountPart } from "../accounts/account-part.ts";
import type { AcceptanceRecord } from "../records/record.ts";
import {
  type ConfidentialOwners,
  checkConfidentiality,
  type FindConfidential,
  namedObjects,
} from "./confidentiality.ts";

/** Shorter constants could spell out a secret. */
const WORD_LENGTH_MIN = 3;
/** Any number of objects can hold the same text. */
const OWNERS_EXAMINED_MAX = 100;
const SECRETS_MAX = 256;

/**
 * @param record has passed its acceptance test
 * @param determined the objects whose new values that test dictated
 */
export function findLeak(
  contract: ContractJson,
  record: AcceptanceRecord,
  find: FindConfidential,
  determined: readonly string[] = [],
): CheckFailure | undefined {
  const operation = operationOf(contract, record.operation);
  const fixed = new Set(determined);
  // Built-in checks dictate all of Redoubt's own objects, except the payloads of the application's effects.
  const isChosen = (object: string): boolean =>
    !fixed.has(object) && (!isReserved(object) || (typeOfObject(object) === PAYLOAD_TYPE && !!operation?.effects));
  const writes = record.writes.filter(({ object }) => isChosen(object));
  const hasReply = isReplyChosen(contract, record);
  if (!hasReply && writes.length === 0) return undefined;
  const { body } = operation?.account ? splitAccountPart(record.reply.body) : record.reply;
  const chosen = { writes, reply: hasReply ? body : null, constants: constantsOf(contract) };
  const findSearched: FindConfidential = (text, isLeak) =>
    find(text, (hit) => searchedOwner(contract, hit.owners) !== undefined && isLeak(hit));
  return checkConfidentiality(namedObjects(contract, record), record, findSearched, chosen);
}

/** The strings that {@link findLeak} would report if the test dictated no value. It can run before the test. */
export function findSecrets(contract: ContractJson, record: AcceptanceRecord, find: FindConfidential): Secret[] {
  const secrets = new Map<string, Secret>();
  findLeak(contract, record, (searched, isLeak) =>
    find(searched, (hit) => {
      const { text } = hit;
      const owner = !secrets.has(text) && isLeak(hit) && searchedOwner(contract, hit.owners);
      if (owner) secrets.set(text, { text, object: owner[0], field: owner[1] });
      return secrets.size >= SECRETS_MAX;
    }),
  );
  return [...secrets.values()];
}

/** Searches only for results of {@link findSecrets}, whose owners the request does not name. */
export const findAmong =
  (secrets: readonly Secret[]): FindConfidential =>
  (searched, isLeak) =>
    secrets
      .filter(({ text }) => searched.includes(text))
      .map(({ text, object, field }) => ({
        text,
        owners: Object.assign([[object, field] as [string, string]], { has: () => false }),
      }))
      .find(isLeak);

/** Trusted code computes a derived reply, and a refusal has the contract's text. */
export const isReplyChosen = (contract: ContractJson, { operation, reply }: AcceptanceRecord): boolean =>
  reply.status === 200 && !isReserved(operation) && !operationOf(contract, operation)?.derived;

/** Servers index what any deployed version declared confidential. A version that makes a field sensitive ends the search. */
export function isSearchedFor(contract: ContractJson, object: string, field: string): boolean {
  const type = objectContractOf(contract, object);
  return !type?.sensitive?.includes(field) || type.confidential.some((each) => each.field === field);
}

function searchedOwner(
  contract: ContractJson,
  owners: ConfidentialOwners,
): [object: string, field: string] | undefined {
  let examined = 0;
  for (const [object, field] of owners) {
    if (isSearchedFor(contract, object, field)) return [object, field];
    if (++examined === OWNERS_EXAMINED_MAX) break;
  }
  return undefined;
}

/** The field names and the constants of all schemas, except the values that a confidential field lists. */
const constantsOf = memoized((contract: ContractJson): ReadonlySet<string> => {
  const [types, operations] = [Object.values(contract.objects), Object.values(contract.operations)];
  const words = new Set(
    wordsIn([types.map(({ schema }) => schema), operations.map(({ output }) => output), contract.effects]),
  );
  for (const { schema, confidential } of types)
    for (const { field } of confidential)
      for (const word of wordsIn(Object(schema.properties)[field])) words.delete(word);
  return words;
});

function wordsIn(schemas: unknown): string[] {
  if (typeof schemas !== "object" || schemas === null) return [];
  const schema = schemas as Readonly<Record<string, unknown>>;
  const own = [Object.keys(schema.properties ?? {}), schema.enum, schema.const, schema.default].flat();
  return [
    ...own.filter((word): word is string => typeof word === "string" && word.length >= WORD_LENGTH_MIN),
    ...Object.values(schema).flatMap(wordsIn),
  ];
}
