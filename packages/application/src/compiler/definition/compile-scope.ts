/**
 * Checks an access list that uses lookups, queries, references, `$user`, `$new`, upsert or delete. Whatever could fail for
 * every request is reported here, with the entry and the remedy.
 */
import { fail, LIMITS, ok, type Result } from "@redoubt/shared";
import type { AccessDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import { collationOf } from "../../engine/indexes/collation.ts";
import { orderPath } from "../../engine/indexes/index-entries.ts";
import { findIndex, isPaged } from "../../engine/indexes/query.ts";
import { parseExpression } from "../../engine/scope/plan.ts";
import type {
  AccessTemplate,
  CollationName,
  JsonSchema,
  ObjectContract,
  QueryOrder,
} from "../../model/contract/contract-json.ts";
import { alternativesOf } from "../../model/contract/json-schema.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { parseTemplate, type PathStep } from "../../model/names/template.ts";
import {
  fieldAt,
  isKeySchema,
  isScalarSchema,
  itemsOf,
  objectField,
  typeNameOf,
} from "../../model/schemas/schema-path.ts";
import { lookupFieldsOf } from "./compile-lookups.ts";
import { compileFind, listProblem, withoutLists } from "./compile-unique.ts";
import { internalProblems } from "./internal-fields.ts";

type Objects = Readonly<Record<string, ObjectContract>>;

const PLAIN_KEYS: ReadonlySet<string> = new Set(["object", "mode", "complete"]);
const COMMON_KEYS = ["as", "when", "unless", "internal", "sets"] as const;
const KEYS_BY_KIND = {
  object: ["mode", "complete", "orRefuse"],
  find: ["where", "mode", "complete", "orRefuse"],
  query: [
    "where",
    "order",
    "sort",
    "orders",
    "limit",
    "offset",
    "after",
    "min",
    "max",
    "above",
    "below",
    "count",
    "sum",
    "mode",
    "complete",
  ],
  distinct: ["field", "limit", "after", "truncate"],
} as const;
type Kind = keyof typeof KEYS_BY_KIND;

const RESULT_NAME = /^[A-Za-z][A-Za-z0-9]{0,63}$/;
const TICKET_SCHEMAS: Readonly<Record<string, JsonSchema>> = {
  $user: { type: "string" },
  /** Followed by a position: the key of one of the request's effects. */
  $effect: { type: "string" },
  $new: { type: "string" },
  $newNumber: { type: "integer" },
  $now: { type: "integer" },
};

/** False for an access list of plain templates over the input, which needs none of this. */
export function isScoped({ access }: OperationDefinition, objects: Objects): boolean {
  // Plain templates route a request by its objects, so an operation without any needs a scope.
  if (access.length === 0) return true;
  return access.some(({ object, mode }, at) => {
    if (object === undefined || mode === undefined || Object.keys(access[at] ?? {}).some((key) => !PLAIN_KEYS.has(key)))
      return true;
    const type = Object.hasOwn(objects, typeOfObject(object)) ? objects[typeOfObject(object)] : undefined;
    const isUpsert = mode === "create" && access.some((other) => other.object === object && other.mode === "write");
    const isNew = mode === "upsert" || mode === "delete" || object.includes("{$");
    return isNew || isUpsert || type?.linked === true || type?.anyKey === true;
  });
}

export function compileScope(
  operation: OperationDefinition,
  input: JsonSchema | undefined,
  objects: Objects,
  report: (field: string, message: string) => void,
  labelOf: (at: number) => string,
): AccessTemplate[] {
  const results = new Map<string, Source>();
  return operation.access.flatMap((entry, at) => {
    const reportEntry = (message: string): void => report("access", `${labelOf(at)}: ${message}`);
    const compiled = input && new EntryCompiler({ input, results, objects, report: reportEntry }).compile(entry);
    if (compiled && operation.readOnly && compiled.mode !== "read")
      reportEntry(`its mode is ${compiled.mode}, but the operation is read-only`);
    return compiled ?? [];
  });
}

/** What a path leads to. */
interface Source {
  readonly schema: JsonSchema;
  /** The optional inputs without which it has no value, as `{path}`. */
  readonly needs: readonly string[];
  readonly isMany?: boolean;
  /** It comes from stored objects. */
  readonly isStored?: boolean;
}

interface ScopeInputs {
  readonly input: JsonSchema;
  readonly results: Map<string, Source>;
  readonly objects: Objects;
  readonly report: (message: string) => void;
}

class EntryCompiler {
  readonly #around: ScopeInputs;
  readonly #report: (message: string) => void;
  readonly #needs: string[] = [];

  constructor(around: ScopeInputs) {
    this.#around = around;
    this.#report = around.report;
  }

  compile(entry: AccessDefinition): AccessTemplate | undefined {
    const kinds = (Object.keys(KEYS_BY_KIND) as Kind[]).filter((each) => entry[each] !== undefined);
    const [kind] = kinds;
    if (kind === undefined || kinds.length > 1)
      return this.#refuse("it needs exactly one of object, find, query and distinct");
    const allowed: readonly string[] = [kind, ...KEYS_BY_KIND[kind], ...COMMON_KEYS];
    for (const key of Object.keys(entry))
      if (!allowed.includes(key)) this.#report(`"${key}" cannot be combined with "${kind}"`);
    const name = kind === "object" ? typeOfObject(entry.object ?? "") : (entry[kind] ?? "");
    const type = Object.hasOwn(this.#around.objects, name) ? this.#around.objects[name] : undefined;
    if (!type) return this.#refuse(`"${entry[kind]}" does not name an object type of the contract`);
    for (const key of ["when", "unless"] as const) this.#fromInput(key, entry[key]);
    if (entry.when !== undefined) this.#needs.push(entry.when);
    if (entry.unless !== undefined) this.#needs.push(`not ${entry.unless}`);
    const [own, schema] = this[kind](entry, type);
    const { internal } = entry;
    const orders = [own.query ?? [], Object.values(own.query?.orders ?? {})].flat().flatMap(({ order }) => order);
    for (const problem of internalProblems(entry, type, orders)) this.#report(problem);
    const exposes = typeof internal === "object" ? internal : undefined;
    const forPolicy = { internal: internal ? true : undefined, exposes, sets: this.#sets(entry, type) };
    if (entry.as !== undefined) this.#name(entry.as, schema);
    const { mode = "read", complete = false, as, when, unless } = entry;
    const compiled = {
      object: entry.object ?? `${type.type}/*`,
      mode,
      complete,
      as,
      when,
      unless,
      ...own,
      ...forPolicy,
    };
    return JSON.parse(JSON.stringify(compiled)) as AccessTemplate;
  }

  object({ object = "", mode }: AccessDefinition, type: ObjectContract): [Partial<AccessTemplate>, JsonSchema] {
    const template = parseTemplate(object);
    const keyParts = object.split("/").slice(1);
    if (mode === undefined) this.#report(`"${object}" has no mode`);
    if (!template.ok) this.#report(template.error);
    else if (type.key.split("/").length !== keyParts.length) this.#report(`"${object}" must have the key ${type.key}`);
    const needsLink = `needs linked: true on the object type ${type.type}, unless that has an index or a unique field`;
    for (const part of template.ok ? template.value.parts : []) {
      const source = part.kind === "field" ? this.#source(`"${object}": {${part.path}}`, part.steps) : undefined;
      if (!source || part.kind !== "field") continue;
      this.#needs.push(...source.needs);
      if (!isKeySchema(source.schema) || part.path === "$now")
        this.#report(`"${object}": {${part.path}} must be a string or an integer that names an object`);
      if (source.isStored && !type.linked) this.#report(`"${object}" is a reference and ${needsLink}`);
    }
    const correlated = keyParts[type.key.split("/").indexOf(`{${type.correlation}}`)];
    if (!type.linked && correlated?.includes("{$new"))
      this.#report(`"${object}" has a server-chosen id and ${needsLink}`);
    return [{}, object.includes("[]") ? listOf(type.schema) : type.schema];
  }

  find({ where = {}, mode }: AccessDefinition, type: ObjectContract): [Partial<AccessTemplate>, JsonSchema] {
    const compiled = compileFind(type, where);
    if (!compiled.ok) this.#report(compiled.error);
    const find = compiled.ok ? compiled.value : { where: withoutLists(where) };
    const sources = this.#filters(find.where, type).map(([, source]) => source);
    for (const { needs } of sources) this.#needs.push(...needs);
    const lists = sources.filter(({ isMany }) => isMany).length;
    if (lists > 1) this.#report("where: find takes a list of values for only one field");
    this.#requireExisting(mode);
    return [{ find }, lists > 0 ? listOf(type.schema) : type.schema];
  }

  query(entry: AccessDefinition, type: ObjectContract): [Partial<AccessTemplate>, JsonSchema] {
    const { limit, offset, after, above, below, min = above, max = below, count, sort, sum } = entry;
    const problem = listProblem(entry.where ?? {});
    if (problem) this.#report(problem);
    const where = withoutLists(entry.where ?? {});
    const open = { min: above !== undefined, max: below !== undefined };
    const exclusive = open.min || open.max ? open : undefined;
    if (open.min && entry.min !== undefined) this.#report('"above" cannot be combined with "min"');
    if (open.max && entry.max !== undefined) this.#report('"below" cannot be combined with "max"');
    const filters = this.#filters(where, type);
    const inOrder = (order: readonly string[] | undefined) => this.#inOrder(entry, type, filters, order);
    const choices = Object.entries(entry.orders ?? {}).map(([name, order]) => [name, inOrder(order)] as const);
    const order =
      choices[0]?.[1] ?? inOrder(entry.order ?? findIndex(type, Object.keys(where), undefined, sum)?.[1].order);
    this.#checkSort(entry);
    this.#paging("limit", limit, LIMITS.queryRowsMax);
    this.#paging("offset", offset, LIMITS.queryOffsetMax);
    this.#fromInput("after", after);
    if (sum && (min !== undefined || max !== undefined))
      this.#report("sum totals whole groups, so it cannot be combined with min or max, or with above or below");
    this.#requireExisting(entry.mode);
    const orders = entry.orders && Object.fromEntries(choices);
    const query = { where, ...order, sort, orders, limit, offset, after, min, max, exclusive, count, sum };
    return [{ query: { ...query, whole: !isPaged(query) || undefined } }, listOf(type.schema)];
  }

  /** Checks that the query can run in this order, whichever of its optional filters are present. */
  #inOrder(
    { where = {}, when, min, max, above, below, sum }: AccessDefinition,
    type: ObjectContract,
    filters: readonly [field: string, Source][],
    order: readonly string[] | undefined,
  ): QueryOrder {
    let combinations: string[][] = [[]];
    for (const [field, { needs }] of filters.slice(0, 8))
      combinations = combinations.flatMap((fields) =>
        needs.some((each) => each !== when) ? [fields, [...fields, field]] : [[...fields, field]],
      );
    if (filters.length === Object.keys(where).length)
      for (const by of combinations.filter((fields) => !findIndex(type, fields, order, sum)))
        this.#report(`the query needs an index ${JSON.stringify({ by, order, sum })} on the object type ${type.type}`);
    const [first] = order ?? [];
    for (const [key, bound] of Object.entries({ min, max, above, below })) {
      if (bound === undefined) continue;
      if (first === undefined) this.#report(`${key} needs an index with an order`);
      else if (this.#compared(key, bound, orderPath(first), type)?.isMany) this.#report(`${key} takes one value`);
    }
    return { order: order ?? [], collations: collationsOf(type, order ?? []) };
  }

  #checkSort({ sort, orders, order }: AccessDefinition): void {
    if (sort === undefined && orders === undefined) return;
    const names = Object.keys(orders ?? {});
    if (sort === undefined || names.length === 0 || order)
      this.#report('sort and orders go together, instead of order: sort: "{sort}", orders: { newest: ["-createdAt"] }');
    const source = this.#fromInput("sort", sort);
    const values = (source ? alternativesOf(source.schema) : [])
      .filter(({ type }) => type !== "null")
      .flatMap((each) => (each.enum as unknown[] | undefined) ?? [each.const]);
    if (names.length > 0 && values.some((value) => typeof value !== "string" || !names.includes(value)))
      this.#report(`sort: ${sort} must allow only the names in orders, as z.enum(${JSON.stringify(names)}) does`);
  }

  distinct(entry: AccessDefinition, type: ObjectContract): [Partial<AccessTemplate>, JsonSchema] {
    const { field = "", limit, after } = entry;
    const [index = ""] =
      Object.entries(type.indexes ?? {}).find(([, { by, exclusion }]) => !exclusion && by[0] === field) ?? [];
    if (index === "") this.#report(`distinct needs an index of ${type.type} whose first "by" field is "${field}"`);
    if (typeof limit === "string") this.#report("the limit of distinct must be a number");
    else this.#paging("limit", limit, LIMITS.queryRowsMax);
    const found = objectField(type.schema, field);
    const schema = found.ok ? (itemsOf(found.value.schema) ?? found.value.schema) : {};
    this.#fromInput("after", after);
    const truncate = entry.truncate || undefined;
    const whole = (limit ?? after ?? truncate) === undefined || undefined;
    const most = Number(limit ?? (whole ? LIMITS.queryRowsMax : LIMITS.queryRowsDefault));
    return [{ distinct: { index, limit: most, after, whole, truncate } }, listOf(schema)];
  }

  /** Lookups are read before the operation runs, so the fields that select them must be known by then. */
  #sets({ sets = {}, mode = "read" }: AccessDefinition, type: ObjectContract): AccessTemplate["sets"] {
    const fields = lookupFieldsOf(type);
    const all = { ...sets };
    for (const field of mode === "read" || mode === "delete" ? [] : fields) {
      if (Object.hasOwn(all, field)) continue;
      if (objectField(this.#around.input, field).ok) all[field] = `{${field}}`;
      else if (mode !== "write")
        this.#report(
          `the lookups of ${type.type} use "${field}": say where its value comes from, as in sets: { "${field}": "{…}" }`,
        );
    }
    for (const [field, value] of Object.entries(sets))
      if (fields.includes(field)) this.#compared(`sets.${field}`, value, field, type);
      else this.#report(`sets: no lookup of ${type.type} uses a field "${field}"`);
    return Object.keys(all).length > 0 ? all : undefined;
  }

  #requireExisting(mode: AccessDefinition["mode"]): void {
    if (mode === "create" || mode === "upsert")
      this.#report(`it finds existing objects, so its mode cannot be ${mode}`);
  }

  #filters(where: Readonly<Record<string, unknown>>, type: ObjectContract): [field: string, Source][] {
    return Object.entries(where).flatMap(([field, value]): [string, Source][] => {
      const source = this.#compared(`where.${field}`, value, field, type);
      return source ? [[field, source]] : [];
    });
  }

  /** A value that is compared with a field of the type. */
  #compared(place: string, value: unknown, field: string, type: ObjectContract): Source | undefined {
    const target = objectField(type.schema, field);
    if (!target.ok) return this.#refuse(`${place}: ${target.error} in the schema of ${type.type}`);
    const expression = parseExpression(value);
    if ("constant" in expression && typeof value === "string" && value.includes("{"))
      return this.#refuse(`${place}: "${value}" must be a constant or one path in braces, such as "{slug}"`);
    const source: Source | undefined =
      "steps" in expression
        ? this.#source(`${place}: ${value}`, expression.steps)
        : { schema: { const: value }, needs: [] };
    if (!source) return undefined;
    const items = itemsOf(target.value.schema);
    const [expected, got] = [typeNameOf(items ?? target.value.schema), typeNameOf(source.schema)];
    if (!isScalarSchema(source.schema)) this.#report(`${place}: ${value} must be a string, a number or a boolean`);
    else if (expected && got && got !== "null" && expected !== got)
      this.#report(`${place}: ${value} is a ${got} and can never equal "${field}", which is a ${expected}`);
    if (items && source.isMany) this.#report(`${place}: an array field is compared with one value at a time`);
    return source;
  }

  #paging(key: string, value: number | string | undefined, max: number): void {
    if (typeof value === "number" && !(Number.isInteger(value) && value >= 0 && value <= max))
      this.#report(`${key} must be 0 to ${max}`);
    const source = typeof value === "string" ? this.#fromInput(key, value) : undefined;
    if (source && typeNameOf(source.schema) !== "number") this.#report(`${key}: ${value} must be an integer`);
  }

  #fromInput(key: string, value: string | undefined): Source | undefined {
    if (value === undefined) return undefined;
    const expression = parseExpression(value);
    const source = "steps" in expression ? this.#source(`${key}: ${value}`, expression.steps) : undefined;
    if ("constant" in expression || source?.isStored || source?.isMany)
      return this.#refuse(`${key} must name one field of the input, such as "{${key}}"`);
    return source;
  }

  #source(place: string, steps: readonly PathStep[]): Source | undefined {
    const found = sourceOf(this.#around, steps);
    return found.ok ? found.value : this.#refuse(`${place}: ${found.error}`);
  }

  #name(as: string, schema: JsonSchema): void {
    const { input, results } = this.#around;
    if (!RESULT_NAME.test(as)) this.#report(`as: "${as}" must be letters and digits`);
    else if (results.has(as) || fieldAt(input, [{ name: as, each: false }]).ok)
      this.#report(`as: "${as}" is already the name of an input field or an earlier entry`);
    results.set(as, { schema, needs: this.#needs });
  }

  #refuse(message: string): undefined {
    this.#report(message);
    return undefined;
  }
}

export const collationsOf = (type: ObjectContract, order: readonly string[]): CollationName[] =>
  order.map((field) => {
    const found = objectField(type.schema, orderPath(field));
    return found.ok ? collationOf(found.value.schema) : "plain";
  });

const listOf = (items: JsonSchema): JsonSchema => ({ type: "array", items });

function sourceOf({ input, results }: ScopeInputs, steps: readonly PathStep[]): Result<Source, string> {
  const root = steps[0]?.name ?? "";
  const fromTicket = root.startsWith("$") ? TICKET_SCHEMAS[root.replace(/\d+$/, "")] : undefined;
  if (fromTicket) return ok({ schema: fromTicket, needs: [] });
  const result = results.get(root);
  const found = fieldAt(result ? { properties: { [root]: result.schema } } : input, steps);
  if (!found.ok) return fail(`${found.error} in ${result ? `the result "${root}"` : "the input or an earlier entry"}`);
  const isMany = steps.some(({ each }) => each);
  const { schema, isOptional } = found.value;
  const needs = result?.needs ?? (isOptional ? [`{${steps.map(({ name }) => name).join(".")}}`] : []);
  return ok({ schema, needs, isMany, isStored: result !== undefined });
}
