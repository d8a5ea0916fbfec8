/**
 * The leak check (drills A12, A13): neither the reply nor a written version may contain a confidential string of an
 * object that the operation did not name. Writes are checked too, or a compromised server could launder a secret
 * through an accomplice's object. The client's own input, and the previous contents of the objects it named, are not
 * leaks. A string is detected regardless of case, spaces and punctuation, and when it is split across fields, reversed,
 * percent-, hex- or base64-encoded, or written as character codes. Other encodings are not detected.
 */
import { isManagerOperation } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { type ContractJson, operationOf } from "../../model/contract/contract-json.ts";
import { isIndexObject } from "../../model/names/names.ts";
import { changedFields, collectText } from "../../model/values/json-values.ts";
import type { AcceptanceRecord } from "../records/record.ts";
import { evaluateAccess, type ObjectAccess } from "../scope/access.ts";
import { decodedForms } from "./decoded-forms.ts";
import { normalise } from "./normalise.ts";

/** Each object that contains a string, with the field that contains it. There may be too many to list. */
export interface ConfidentialOwners extends Iterable<[object: string, field: string]> {
  has(object: string): boolean;
}

/** A confidential string that was found, with every object that contains it. */
export interface ConfidentialHit {
  /** Normalised. */
  readonly text: string;
  readonly owners: ConfidentialOwners;
}

/** Searches a normalised string (see {@link normalise}) for the first confidential one for which `isLeak` is true. */
export type FindConfidential = (
  normalised: string,
  isLeak: (hit: ConfidentialHit) => boolean,
) => ConfidentialHit | undefined;

/** The objects that a request may see. A scoped request that passed its test has read or written exactly those. */
export function namedObjects(
  contract: ContractJson,
  record: AcceptanceRecord,
): readonly Pick<ObjectAccess, "object">[] {
  if (operationOf(contract, record.operation)?.scoped) return [...record.reads, ...record.writes];
  const access = evaluateAccess(contract, record.operation, record.input);
  return access.ok ? access.value : [];
}

/** The parts of a change to search. */
interface Searched extends Pick<AcceptanceRecord, "writes"> {
  readonly reply: unknown;
  /** Strings of the contract. A match that consists of these alone reveals nothing. */
  readonly constants?: ReadonlySet<string>;
}

/** Returns the `confidentiality` failure, if any. Its detail names the object and field, never the secret. */
export function checkConfidentiality(
  access: readonly (ObjectAccess | Pick<ObjectAccess, "object">)[],
  record: AcceptanceRecord,
  find: FindConfidential,
  { reply, writes, constants }: Searched = { reply: record.reply.body, writes: record.writes },
): CheckFailure | undefined {
  // Payloads were checked when they were emitted, and one that looks like a leak only now must not stop the others.
  if (isManagerOperation(record.operation)) return undefined;
  const values: string[] = [];
  const keys: string[] = [];
  collectText(reply, values, keys);
  for (const { object, before, after } of writes)
    if (!isIndexObject(object)) collectText(changedPart(before, after), values, keys);
  const named = new Set(access.map(({ object }) => object));
  const constantIn = (texts: readonly string[]): string[] => texts.filter((text) => constants?.has(text));
  let known: string | undefined;
  const isLeak = (hit: ConfidentialHit): boolean => {
    for (const object of named) if (hit.owners.has(object)) return false;
    known ??= [knownText(record), ...decodedForms(constantIn(values), constantIn(keys))].join("\n");
    return !known.includes(hit.text);
  };
  for (const form of decodedForms(values, keys)) {
    const [owner] = find(form, isLeak)?.owners ?? [];
    if (!owner) continue;
    const [object, field] = owner;
    const detail = `field ${field} of ${object} is leaked to an operation that does not name it`;
    return { check: "confidentiality", detail };
  }
  return undefined;
}

/** What a write changed: the fields that differ, or all of it. */
function changedPart(before: unknown, after: unknown): unknown {
  const fields = changedFields(before, after);
  if (!fields) return after;
  const value = after as Readonly<Record<string, unknown>>;
  return fields.map((name) => [name, value[name]]);
}

/** Everything the client knew or may see: its input, and the objects read or written as they were before. */
function knownText(record: AcceptanceRecord): string {
  const texts: string[] = [];
  collectText(record.input, texts, texts);
  for (const { value } of record.reads) collectText(value, texts, texts);
  for (const { before } of record.writes) collectText(before, texts, texts);
  return normalise(texts.join("\n"));
}
