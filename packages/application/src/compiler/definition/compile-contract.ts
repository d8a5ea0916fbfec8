/**
 * Compiles a developer's contract to plain JSON when the application is bundled. It reports all problems at once, by
 * operation or object and field, so the result needs no further checks. The bundler checks execution.ts and
 * acceptance.ts.
 */
import { fail, isNestedWithin, LIMITS, ok, type Result } from "@redoubt/shared";
import type {
  AccessDefinition,
  ContractDefinition,
  ObjectDefinition,
  OperationDefinition,
} from "../../authoring/define-contract.ts";
import { correlationOf } from "../../engine/scope/access.ts";
import {
  type AccessTemplate,
  type ContractJson,
  type GenesisObject,
  type JsonSchema,
  type ObjectContract,
  objectContractOf,
  type OperationContract,
} from "../../model/contract/contract-json.ts";
import type { ContractProblem, Report } from "../../model/contract/problems.ts";
import { isReserved, LOWER_CASE_NAME, typeOfObject } from "../../model/names/names.ts";
import { parseTemplate, type PathStep } from "../../model/names/template.ts";
import { readersOf } from "../../model/schemas/contract-readers.ts";
import { problemSentence } from "../../model/schemas/expected.ts";
import { isKeySchema, schemaAt } from "../../model/schemas/schema-path.ts";
import { compileSchema } from "../schemas/compile-schema.ts";
import { withAccountDefinitions } from "./account-definitions.ts";
import { compileAllowances, compileEffects } from "./compile-effects.ts";
import { compileHttp } from "./compile-http.ts";
import { compileIndexes, withIndexObjects, withUncounted } from "./compile-indexes.ts";
import { compileInvariants, withRangeIndexes } from "./compile-invariants.ts";
import { checkLookups } from "./compile-lookups.ts";
import { compilePreconditions, entryLabels, withGuards } from "./compile-preconditions.ts";
import { compileScope, isScoped } from "./compile-scope.ts";
import { compileSensitive } from "./compile-sensitive.ts";
import { compileUsers } from "./compile-users.ts";
import { checkShape } from "./definition-shape.ts";
import { withOutboxDefinitions } from "./outbox-definitions.ts";
import { reportUnsatisfiable } from "./unsatisfiable.ts";

const FIELD = /^[A-Za-z_][A-Za-z0-9_]{0,63}$/;
const KEY_PART = /^\{[A-Za-z_][A-Za-z0-9_]*\}$/;
/** Smallest `cpuMs` of an operation. Less would be lost in the kernel's rounding. @limit Execution */
const CPU_MS_MIN = 100;
/** Largest `cpuMs` of an operation: sixteen threads for the longest deadline. @limit Execution */
const CPU_MS_MAX = 960_000;
/** Largest `deadlineMs` of an operation. @limit Execution */
const DEADLINE_MS_MAX = 60_000;

interface KnownObjects {
  /** The object types that are valid. */
  readonly objects: Readonly<Record<string, ObjectContract>>;
  readonly types: ReadonlySet<string>;
  /** The contract's default of an operation's `derived`. */
  readonly derived: boolean;
  readonly guards: ContractDefinition["guards"];
}

/** The contract as JSON, or every problem it has. */
export function compileContract(written: ContractDefinition): Result<ContractJson, readonly ContractProblem[]> {
  const problems: ContractProblem[] = [];
  const reportIn =
    (where: string): Report =>
    (field, message) =>
      problems.push({ where, field, message });
  const report = reportIn("contract");
  if (!checkShape("contract", written, report)) return fail(problems);
  const guarded = withGuards(written, reportIn);
  checkReservedNames(guarded, reportIn);
  if (problems.length > 0) return fail(problems);
  const definition = withOutboxDefinitions(withAccountDefinitions(guarded));
  if (!LOWER_CASE_NAME.test(definition.name)) report("name", "must be lower-case letters, digits and dashes");
  if (!Number.isSafeInteger(definition.version) || definition.version < 1)
    report("version", "must be a positive integer");

  const objects: Record<string, ObjectContract> = {};
  for (const [type, object] of Object.entries(definition.objects))
    if (checkShape("object", object, reportIn(`object ${type}`)))
      objects[type] = compileObject(type, object, reportIn(`object ${type}`));
  for (const type of Object.values(objects)) checkLookups(type, objects, reportIn(`object ${type.type}`));
  const known: KnownObjects = {
    objects,
    types: new Set(Object.keys(definition.objects)),
    derived: definition.derived ?? false,
    guards: definition.guards,
  };
  const operations: Record<string, OperationContract> = {};
  for (const [name, operation] of Object.entries(definition.operations))
    if (checkShape("operation", operation, reportIn(`operation ${name}`)))
      operations[name] = compileOperation(name, operation, known, reportIn(`operation ${name}`));
  if (Object.keys(definition.operations).length === 0) report("operations", "must contain at least one operation");
  for (const { access } of Object.values(operations))
    for (const { object, mode } of access) {
      const type = objects[typeOfObject(object)];
      if (type && mode === "delete") objects[type.type] = { ...type, deletable: true };
    }
  const http = compileHttp(definition, operations, reportIn);

  const { name, title, version } = definition;
  const contract: ContractJson = { format: 1, name, title, version, objects, operations, genesis: [] };
  const effects = compileEffects(definition, operations, reportIn);
  const first = compileGenesis(definition, contract, reportIn("genesis"));
  const genesis = withIndexObjects(contract, first, reportIn("genesis"));
  const withUsers = compileUsers(definition, contract, reportIn);
  if (problems.length === 0) reportUnsatisfiable({ ...withUsers, genesis }, reportIn);
  if (problems.length > 0) return fail(problems);
  return ok(withUncounted({ ...withUsers, ...http, ...effects, genesis }));
}

/** Only built-in features may define or access what begins with `$`. */
function checkReservedNames(definition: ContractDefinition, reportIn: (where: string) => Report): void {
  const message = "names that begin with $ are reserved";
  for (const type of Object.keys(definition.objects)) if (isReserved(type)) reportIn(`object ${type}`)("", message);
  for (const [name, operation] of Object.entries(definition.operations)) {
    if (isReserved(name)) reportIn(`operation ${name}`)("", message);
    const entries: readonly (AccessDefinition | undefined)[] = Array.isArray(operation?.access) ? operation.access : [];
    const named = entries.flatMap((entry) => [entry?.object, entry?.find, entry?.query, entry?.distinct]);
    if (named.some((each) => isReserved(String(each)))) reportIn(`operation ${name}`)("access", message);
  }
}

function compileObject(type: string, object: ObjectDefinition, report: Report): ObjectContract {
  if (!LOWER_CASE_NAME.test(type) && !isReserved(type))
    report("", "an object type must be lower-case letters, digits and dashes");
  const parts = object.key.split("/");
  if (parts.length === 0 || parts.some((part) => !KEY_PART.test(part)))
    report("key", `"${object.key}" must be parts in braces such as {customer} or {branch}/{teller}`);
  const correlation = object.correlation ?? parts[0]?.slice(1, -1) ?? "";
  if (!parts.includes(`{${correlation}}`))
    report("correlation", `"${correlation}" is not part of the key "${object.key}"`);
  const schema = compileSchema(object.schema, "schema", report);
  for (const { field } of schema ? (object.confidential ?? []) : []) {
    const found = schemaAt(schema?.json ?? {}, [{ name: field, each: false }]);
    if (!found.ok) report("confidential", found.error);
    else if (found.value.type !== "string")
      report("confidential", `field "${field}" must be a string, so that it can be detected in a reply`);
  }
  return {
    type,
    title: object.title ?? type,
    version: object.version ?? 1,
    key: object.key,
    correlation,
    schema: schema?.json ?? {},
    ...(schema ? { rules: schema.rules } : {}),
    confidential: object.confidential ?? [],
    ...compileIndexes(type, withRangeIndexes(object), schema?.json, report),
    ...compileInvariants(object, schema?.json, report),
    ...compileSensitive(object.sensitive, schema?.json, [object.key], report),
    ...(Object.keys(object.lookups ?? {}).length > 0 && { lookups: object.lookups ?? {} }),
    ...(object.keepHistory ? { keepHistory: true } : {}),
    ...(object.deletable ? { deletable: true } : {}),
  };
}

function compileOperation(
  name: string,
  operation: OperationDefinition,
  known: KnownObjects,
  report: Report,
): OperationContract {
  if (!LOWER_CASE_NAME.test(name) && !isReserved(name))
    report("", "an operation's name must be lower-case letters, digits and dashes");
  const input = compileSchema(operation.input, "input", report);
  if (input && input.json.type !== "object") report("input", "must be an object");
  const output = compileSchema(operation.output, "output", report);
  const readOnly = operation.readOnly ?? false;
  const derived = operation.derived ?? (known.derived && !isReserved(name));
  const scoped = derived || operation.guard !== undefined || isScoped(operation, known.objects);
  const access = scoped
    ? compileScope(operation, input?.json, known.objects, report, entryLabels(operation, known.guards))
    : operation.access.map((entry) => compileAccess(entry, input?.json, known, readOnly, report));
  if (input) checkTitle(operation.title, input.json, report);
  const deadlineMs = operation.deadlineMs ?? LIMITS.defaultDeadlineMs;
  if (!Number.isSafeInteger(deadlineMs) || deadlineMs < 1 || deadlineMs > DEADLINE_MS_MAX)
    report("deadlineMs", `must be 1 to ${DEADLINE_MS_MAX} milliseconds`);
  const { cpuMs } = operation;
  if (cpuMs !== undefined && (!Number.isSafeInteger(cpuMs) || cpuMs < CPU_MS_MIN || cpuMs > CPU_MS_MAX))
    report("cpuMs", `must be ${CPU_MS_MIN} to ${CPU_MS_MAX} milliseconds`);
  if (operation.home !== undefined && !access.some(({ object }) => object === operation.home))
    report("home", `"${operation.home}" must be one of the operation's access templates`);
  for (const [refusal, { status }] of Object.entries(operation.refusals ?? {})) {
    if (!LOWER_CASE_NAME.test(refusal))
      report("refusals", `"${refusal}" must be lower-case letters, digits and dashes`);
    if (!Number.isInteger(status) || status < 400 || status > 499)
      report("refusals", `"${refusal}" has status ${status}; it must be 400 to 499`);
  }
  return {
    name,
    title: operation.title,
    description: operation.description ?? "",
    input: input?.json ?? {},
    output: output?.json ?? {},
    ...(input && output ? { rules: { input: input.rules, output: output.rules } } : {}),
    access,
    ...(scoped ? { scoped } : {}),
    ...(derived ? { derived } : {}),
    ...compilePreconditions(operation, known.guards),
    readOnly,
    deadlineMs,
    ...(cpuMs === undefined ? {} : { cpuMs }),
    ...compileQuarantine(operation, report),
    allow: operation.allow ?? [],
    route: operation.route ?? null,
    home: operation.home ?? null,
    ...compileAllowances(operation),
    ...compileSensitive(
      operation.sensitive,
      input?.json,
      access.map(({ object }) => object),
      report,
    ),
    refusals: operation.refusals ?? {},
    ...(Object.keys(operation.onConflict ?? {}).length > 0 && { onConflict: operation.onConflict ?? {} }),
  };
}

function compileQuarantine(
  { onQuarantine = "reject", holdMs }: OperationDefinition,
  report: Report,
): Pick<OperationContract, "onQuarantine" | "holdMs"> {
  if (onQuarantine !== "reject" && onQuarantine !== "hold") report("onQuarantine", 'must be "reject" or "hold"');
  if (onQuarantine !== "hold") {
    if (holdMs !== undefined) report("holdMs", 'applies only to operations with onQuarantine "hold"');
    return { onQuarantine };
  }
  const { defaultHoldMs, holdMsMin, holdMsMax } = LIMITS;
  const chosen = holdMs ?? defaultHoldMs;
  if (!Number.isSafeInteger(chosen) || chosen < holdMsMin || chosen > holdMsMax)
    report("holdMs", `must be ${holdMsMin} to ${holdMsMax} milliseconds`);
  return { onQuarantine, holdMs: chosen };
}

function compileAccess(
  { object: source = "", mode = "read", complete = false }: AccessDefinition,
  /** Undefined when the input schema is itself invalid. */
  input: JsonSchema | undefined,
  { objects, types }: KnownObjects,
  readOnly: boolean,
  report: Report,
): AccessTemplate {
  const template = parseTemplate(source);
  if (!template.ok) report("access", template.error);
  else {
    const { type } = template.value;
    const object = Object.hasOwn(objects, type) ? objects[type] : undefined;
    if (!types.has(type)) report("access", `"${source}" does not name an object type of the contract`);
    else if (object && object.key.split("/").length !== source.split("/").length - 1)
      report("access", `"${source}" must have the key ${object.key}`);
    for (const part of template.value.parts)
      if (part.kind === "field" && input) checkField(source, part, input, report);
  }
  if (readOnly && mode !== "read") report("access", `"${source}" is for ${mode}, but the operation is read-only`);
  return { object: source, mode, complete };
}

function checkField(
  source: string,
  part: { steps: readonly PathStep[]; path: string },
  input: JsonSchema,
  report: Report,
): void {
  const found = schemaAt(input, part.steps);
  if (!found.ok) report("access", `"${source}": {${part.path}}: ${found.error} in the input`);
  else if (!isKeySchema(found.value)) report("access", `"${source}": {${part.path}} must be a string or an integer`);
}

function checkTitle(title: string, input: JsonSchema, report: Report): void {
  for (const [, field] of title.matchAll(/\{([^}]*)\}/g)) {
    const found = FIELD.test(field ?? "")
      ? schemaAt(input, [{ name: field ?? "", each: false }])
      : fail("not a plain field name");
    if (!found.ok) report("title", `{${field}}: ${found.error} in the input`);
  }
}

function compileGenesis(definition: ContractDefinition, contract: ContractJson, report: Report): GenesisObject[] {
  const first = typeof definition.genesis === "function" ? definition.genesis() : (definition.genesis ?? []);
  if (!checkShape("genesis", first, report)) return [];
  const seen = new Set<string>();
  return first.map(({ object, value }) => {
    if (seen.has(object)) report(object, "is listed twice");
    seen.add(object);
    const keyParts = objectContractOf(contract, object)?.key.split("/").length;
    if (correlationOf(contract, object) === undefined || keyParts !== object.split("/").length - 1)
      report(object, "is not a valid object name for this contract");
    return { object, value: firstValue(contract, object, value, (message) => report(object, message)) };
  });
}

/** A genesis value as stored: parsed by its schema and checked against the object limits. */
function firstValue(
  contract: ContractJson,
  object: string,
  value: unknown,
  report: (message: string) => void,
): unknown {
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch (error) {
    report(error instanceof Error ? error.message : String(error));
    return null;
  }
  if (text === undefined) {
    report("must be a JSON value");
    return null;
  }
  const parsed = JSON.parse(text) as unknown;
  const read = readersOf(contract)
    .object(objectContractOf(contract, object)?.type ?? "")
    ?.read(parsed);
  if (read && !read.ok) report(problemSentence(read.problems));
  const { objectBytesMax, objectNameBytesMax, valueDepthMax } = LIMITS;
  if (object.length > objectNameBytesMax) report(`has a name of more than ${objectNameBytesMax} characters`);
  if (new TextEncoder().encode(text).length > objectBytesMax) report(`has more than ${objectBytesMax} bytes`);
  if (!isNestedWithin(text, valueDepthMax)) report(`is nested more than ${valueDepthMax} levels deep`);
  return read?.ok ? read.value : parsed;
}
