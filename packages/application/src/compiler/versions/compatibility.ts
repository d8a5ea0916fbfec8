/**
 * Checks whether a new application version can replace the active one without breaking clients or stored objects, and
 * reports every incompatibility by operation or object and field. It compares only contracts; the trial period shows
 * whether the new acceptance tests are right.
 */

import { isOutboxOperation, LIMITS, REHASH_OPERATION } from "@redoubt/shared";
import { isPaged } from "../../engine/indexes/query.ts";
import type {
  ContractJson,
  JsonSchema,
  ObjectContract,
  OperationContract,
} from "../../model/contract/contract-json.ts";
import { isOutboxType } from "../../model/contract/outbox.ts";
import { type Consent, consentTo, type ContractProblem, type ReportAt } from "../../model/contract/problems.ts";
import { isIndexObject, isReserved } from "../../model/names/names.ts";
import { addedOptionalFields, declaredFields, withoutAddedFields } from "../../model/schemas/optional-fields.ts";
import { isSameSchema, narrowings, readableBy, replyProblems } from "../../model/schemas/schema-inclusion.ts";
import { compareConflicts } from "./compare-conflicts.ts";
import { compareLookups, compareStorage, isAllLinked } from "./compare-data.ts";
import { compareEffects } from "./compare-effects.ts";
import { compareUsers, withoutAccounts } from "./compare-users.ts";
import { compareHttp, compareRoutes } from "./http-compatibility.ts";
import { lostProtections, openings } from "./protections.ts";

export interface ContractComparison {
  /** Empty: the new version may be deployed. Those that open a policy or only break clients can be accepted. */
  readonly problems: readonly (ContractProblem | Consent)[];
  /** Warnings that do not block the deployment. */
  readonly notes: readonly ContractProblem[];
  /** Can the old version read what the new one wrote? */
  readonly rollback: { readonly isPossible: boolean; readonly sentence: string };
}

export interface ComparisonOptions {
  /** Whether it was called recently, so that removing it would break clients. Default: every operation is in use. */
  readonly isInUse?: (operation: string) => boolean;
}

const WHOLE_QUERY = `a query without a limit gets all rows, and fails if there are more than ${LIMITS.queryRowsMax}; add limit: ${LIMITS.queryRowsDefault} to keep getting the first ones`;

export function compareContracts(
  before: ContractJson,
  after: ContractJson,
  { isInUse = () => true }: ComparisonOptions = {},
): ContractComparison {
  const problems: ContractProblem[] = openings(before, after);
  const notes = lostProtections(before, after);
  const consent: ReportAt = (where, field, message) => problems.push(consentTo({ where, field, message }));
  const problem: ReportAt = (where, field, message) => problems.push({ where, field, message });
  const note: ReportAt = (where, field, message) => notes.push({ where, field, message });
  if (before.name !== after.name)
    problem("contract", "name", `must be "${before.name}": this cluster holds the objects of that application`);
  if (after.version <= before.version)
    problem("contract", "version", `must be greater than ${before.version}, the active version`);
  for (const operation of Object.values(before.operations)) {
    const next = Object.hasOwn(after.operations, operation.name) ? after.operations[operation.name] : undefined;
    const where = `operation ${operation.name}`;
    // Only Redoubt calls these, and each release can call those of earlier ones.
    if (isOutboxOperation(operation.name) || operation.name === REHASH_OPERATION) continue;
    if (next) {
      compareOperation(operation, next, where, consent, note);
      compareRoutes(operation, next, where, { problem, consent, note });
      if (!isAllLinked(after, next))
        compareHome(withoutAccounts(before, operation), withoutAccounts(after, next), where, problem, note);
    } else if (isInUse(operation.name))
      consent(where, "", "was removed, but clients have called it within the last day");
    else note(where, "", "was removed; no client has called it within the last day");
  }
  for (const object of Object.values(before.objects)) {
    const next = Object.hasOwn(after.objects, object.type) ? after.objects[object.type] : undefined;
    if (next) compareObject(object, next, `object ${object.type}`, problem, note);
    else if (!isOutboxType(object.type))
      problem(`object ${object.type}`, "", "was removed, but objects of this type exist");
  }
  compareHttp(before, after, isInUse, note);
  compareConflicts(before, after, note);
  compareLookups(before, after, problem);
  compareEffects(before, after, { problem, consent, note });
  compareUsers(before, after, problem, note);
  const known = new Set(before.genesis.map(({ object }) => object));
  const added = after.genesis.filter(({ object }) => !known.has(object) && !isIndexObject(object));
  if (added.length > 0)
    note("genesis", added[0]?.object ?? "", "will not be created: genesis objects are created only at the first start");
  return { problems, notes, rollback: compareBack(before, after) };
}

function compareOperation(
  before: OperationContract,
  after: OperationContract,
  where: string,
  consent: ReportAt,
  note: ReportAt,
): void {
  for (const { path, message } of narrowings(before.input, after.input)) consent(where, "input", at(path, message));
  // A reply may gain fields, but those that clients already read must stay compatible.
  for (const { path, message } of replyProblems(before.output, after.output))
    consent(where, "output", at(path, message));
  const closed =
    after.allow.length > 0 && (before.allow.length === 0 || before.allow.some((role) => !after.allow.includes(role)));
  if (closed) consent(where, "allow", "some clients that may call it now would be refused");
  const isCut = before.access.some(({ query }) => query && !isPaged(query) && !query.whole);
  if (isCut && after.access.some(({ query }) => query?.whole)) note(where, "access", WHOLE_QUERY);
  if (before.readOnly !== after.readOnly)
    note(where, "readOnly", `it is ${after.readOnly ? "now" : "no longer"} read-only`);
}

function compareHome(
  before: OperationContract,
  after: OperationContract,
  where: string,
  problem: ReportAt,
  note: ReportAt,
): void {
  if (before.home !== after.home) problem(where, "home", "an operation's home cannot change");
  else if (before.home === null && !before.readOnly && templatesOf(before) !== templatesOf(after))
    problem(where, "access", "it names other objects, which could change its home; give the operation a new name");
  else if (templatesOf(before) !== templatesOf(after)) note(where, "access", "it may touch other objects than before");
}

const at = (path: string, message: string): string => (path === "" ? message : `${path.slice(1)}: ${message}`);

const templatesOf = ({ access }: OperationContract): string =>
  access
    .map(({ object }) => object)
    .sort()
    .join();

function compareObject(
  before: ObjectContract,
  after: ObjectContract,
  where: string,
  problem: ReportAt,
  note: ReportAt,
): void {
  if (before.key !== after.key) problem(where, "key", `must stay "${before.key}": object names cannot change`);
  if (before.correlation !== after.correlation)
    problem(where, "correlation", `must stay "${before.correlation}": objects cannot move to another object cluster`);
  compareStorage(before, after, (field, message) => problem(where, field, message));
  if (after.version < before.version) problem(where, "version", `must be at least ${before.version}`);
  const isSame = isSameSchema(before.schema, after.schema);
  if (after.version === before.version && !addedOptionalFields(before.schema, after.schema))
    problem(
      where,
      "schema",
      `changed, so it needs version ${before.version + 1} and an upgrade from ${before.version}; only new optional fields without a default need none`,
    );
  if (isSame && after.version > before.version) note(where, "version", "was raised, but the schema is unchanged");
}

/** Why a type's declaration does not fit the objects that were stored under another. It does not try the upgrades. */
export function storedProblems(stored: ObjectContract, reader: ObjectContract): string[] {
  if (stored.key !== reader.key || stored.correlation !== reader.correlation)
    return [`its key is "${stored.key}", and its correlation "${stored.correlation}"`];
  if (stored.version < reader.version) return [];
  const found =
    stored.version === reader.version
      ? narrowings(withoutAddedFields(reader.schema, stored.schema).rest, reader.schema)
      : readableBy(reader.schema, stored.schema);
  return found.map(({ path, message }) => at(path, message));
}

/** Why a version cannot rewrite the objects of a later one without losing something; undefined if it can. */
export function carryProblem(older: ObjectContract, newer: ObjectContract): string | undefined {
  const [field] = unknownFields(older, newer);
  if (field === undefined || older.version === newer.version) return undefined;
  // An object that has such a field stays in the later schema, so what the older version writes must fit that.
  const removed = unknownFields(newer, older).map((name) => `${name} is removed`);
  const narrowed = narrowings(older.schema, withoutFields(newer.schema, unknownFields(older, newer)));
  const [misfit] = [...removed, ...narrowed.map(({ path, message }) => at(path, message))];
  return (
    misfit &&
    `it would have to keep the field ${field} in schema ${newer.version}, which does not allow all that it writes: ${misfit}`
  );
}

/** The paths of the outermost fields that only the second declaration has. */
export function unknownFields(reader: ObjectContract, writer: ObjectContract): string[] {
  const known = declaredFields(reader.schema);
  const unknown = [...declaredFields(writer.schema).keys()].filter((name) => !known.has(name));
  return unknown.filter((name) => !unknown.some((outer) => name.startsWith(`${outer}/`)));
}

function withoutFields(schema: JsonSchema, names: readonly string[]): JsonSchema {
  if (!schema.properties) return schema;
  const properties = Object.entries(schema.properties).filter(([name]) => !names.includes(name));
  const required = ((schema.required ?? []) as string[]).filter((name) => !names.includes(name));
  return { ...schema, properties: Object.fromEntries(properties), required };
}

/** Checks whether the old version can read and rewrite objects in the new version's schemas. */
function compareBack(before: ContractJson, after: ContractJson): ContractComparison["rollback"] {
  const unreadable: string[] = [];
  const kept: string[] = [];
  const inArrays: string[] = [];
  for (const object of Object.values(before.objects)) {
    const next = Object.hasOwn(after.objects, object.type) ? after.objects[object.type] : undefined;
    if (!next || isSameSchema(object.schema, next.schema)) continue;
    const rest = object.version === next.version ? withoutAddedFields(object.schema, next.schema).rest : next.schema;
    const [first] = readableBy(object.schema, rest);
    const problem = isReserved(object.type) ? undefined : carryProblem(object, next);
    if (first) unreadable.push(`${object.type}${first.path}: ${first.message}`);
    else if (problem) unreadable.push(`${object.type}: ${problem}`);
    const declared = declaredFields(next.schema);
    for (const field of isReserved(object.type) ? [] : unknownFields(object, next))
      (declared.get(field)?.isInArray ? inArrays : kept).push(`${object.type}/${field}`);
  }
  const older = `Version ${before.version}`;
  if (unreadable.length > 0) {
    const sentence = `${older} cannot read or keep what version ${after.version} writes (${unreadable.join("; ")}): rollback is impossible after the first such write.`;
    return { isPossible: false, sentence };
  }
  const sentences = [
    kept.length > 0 && `${older} does not know ${kept.join(", ")}: after a rollback, it leaves that data as it is.`,
    inArrays.length > 0 && `An object that has ${inArrays.join(" or ")} prevents a rollback, which could lose it.`,
  ];
  return { isPossible: true, sentence: sentences.filter(Boolean).join(" ") };
}
