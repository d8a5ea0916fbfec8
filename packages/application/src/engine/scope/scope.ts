/**
 * The scope of a request: its access list evaluated over input, ticket and stored objects, with the result of every lookup,
 * query and reference. The execution server computes it to run the request, replicas to decide what it may fetch, and testers
 * to judge the change, each on its own versions. It looks at values as they are stored and runs no application code.
 */
import { fail, LIMITS, ok, RESULTS_OBJECT, type Result } from "@redoubt/shared";
import type {
  ContractJson,
  DeclaredMode,
  OperationContract,
  QueryOrder,
  Scalar,
} from "../../model/contract/contract-json.ts";
import { escapeKey } from "../../model/names/names.ts";
import { fieldsOf, namesFrom, valuesAt } from "../../model/names/paths.ts";
import { type RequestFacts, ticketValues } from "../../model/names/request-facts.ts";
import { describe, type FieldProblem, type PathStep, type Template } from "../../model/names/template.ts";
import { type DataFailure, failureOf } from "../constraints/index-writes.ts";
import { decodeCursor } from "../indexes/cursor.ts";
import { runDistinct } from "../indexes/distinct.ts";
import type { Entry } from "../indexes/index-entries.ts";
import { localIndexesOf, type ReadPage } from "../indexes/local-index.ts";
import { LimitExceeded, ObjectReader, type ReadObject } from "../indexes/object-reader.ts";
import type { QueryCache } from "../indexes/query-cache.ts";
import { type Paging, runQuery } from "../indexes/query.ts";
import type { ObjectAccess } from "./access.ts";
import { findsMany, lookUp } from "./look-up.ts";
import { needsPin, type QueryResults, type RecordedResults, replaying } from "./pinned-results.ts";
import { type Expression, planOf, type Step } from "./plan.ts";
import { type PolicyScope, PolicyScopeBuilder } from "./policy-scope.ts";

/** What may be done to an object besides reading it. */
export const MAY = { create: 1, replace: 2, delete: 4 } as const;

const RIGHTS: Readonly<Record<DeclaredMode, number>> = {
  read: 0,
  create: MAY.create,
  write: MAY.replace,
  upsert: MAY.create | MAY.replace,
  delete: MAY.delete,
};

export interface ScopedAccess extends ObjectAccess {
  /** A sum of {@link MAY}. */
  readonly rights: number;
}

/** What an entry with `as` found: objects by name, or for `distinct` plain values. */
export type StepResult =
  | { readonly kind: "one" | "many"; readonly objects: readonly string[] }
  | {
      readonly kind: "page";
      readonly objects: readonly string[];
      readonly count: number | undefined;
      readonly sums?: Readonly<Record<string, number>>;
      readonly next: string | null;
    }
  | { readonly kind: "values"; readonly values: readonly Scalar[]; readonly next: string | null };

export interface Scope {
  readonly kind: "scope";
  /** The application's objects, by name. */
  readonly access: ReadonlyMap<string, ScopedAccess>;
  /** Those objects, and the index objects and rows that were compared to find them. */
  readonly reads: readonly string[];
  /** While any are missing, the rest is incomplete. */
  readonly missing: readonly string[];
  readonly results: ReadonlyMap<string, StepResult>;
  readonly policy?: PolicyScope | undefined;
}

export interface ScopedRequest {
  readonly contract: ContractJson;
  readonly operation: OperationContract;
  /** With the schema's defaults applied. */
  readonly input: unknown;
}

export type PageResult = Extract<StepResult, { readonly kind: "page" }>;

/** Never throws, whatever the objects hold. `queries` must belong to this contract. */
export function resolveScope(
  request: ScopedRequest,
  facts: RequestFacts,
  read: ReadObject,
  queries?: QueryCache<PageResult>,
  pages?: ReadPage,
  recorder?: QueryResults,
): Scope | DataFailure {
  const reader = new ObjectReader(read, { prefixes: localIndexesOf(request.contract), read: pages });
  const policy = new PolicyScopeBuilder(facts.principal, (object) => reader.get(object));
  const resolver = new Resolver(request, facts, queries, policy);
  try {
    const pinned = !pages && needsPin(request.contract, request.operation) && read(RESULTS_OBJECT);
    const source = pinned ? replaying(pinned as RecordedResults) : recorder;
    for (const [position, step] of planOf(request.contract, request.operation).steps.entries())
      resolver.resolve(step, reader, source ? (run) => source(position, run) : runNow);
  } catch (error) {
    return failureOf(error);
  }
  const { access, results } = resolver;
  const [reads, missing] = [[...reader.needed], [...reader.missing]];
  return { kind: "scope", access, reads, missing, results, policy: policy.finish(access) };
}

/** The objects that input and ticket alone name, or what is wrong with the input. Without a ticket, those that need none. */
export function staticScope(
  request: ScopedRequest,
  facts: RequestFacts | undefined,
): Result<ScopedAccess[], FieldProblem> {
  const resolver = new Resolver(request, facts);
  try {
    for (const step of planOf(request.contract, request.operation).steps) resolver.declare(step);
  } catch (error) {
    if (error instanceof InvalidInput) return fail(error.problem);
    if (!(error instanceof LimitExceeded)) throw error;
    return fail({ field: "", expected: `at most ${LIMITS.objectsPerRequestMax} objects`, got: "more" });
  }
  return ok([...resolver.access.values()]);
}

class InvalidInput extends Error {
  readonly problem: FieldProblem;

  constructor(steps: readonly PathStep[], expected: string, value: unknown) {
    const field = steps.map(({ name }) => `/${name}`).join("");
    super(`${field}: ${expected} expected`);
    this.problem = { field, expected, got: describe(value) };
  }
}

/** `skipped`: an optional input that it depends on is absent. `pending`: objects that it depends on are missing. */
type Unknown = "skipped" | "pending";
type Selection = readonly unknown[] | Unknown;

/** Runs a query, or gives its pinned result instead. */
type Querying = (run: () => StepResult | undefined) => StepResult | undefined;

const runNow: Querying = (run) => run();

const isKnown = (selection: Selection): selection is readonly unknown[] => typeof selection !== "string";

class Resolver {
  readonly access = new Map<string, ScopedAccess>();
  readonly results = new Map<string, StepResult>();
  readonly #input: unknown;
  readonly #facts: RequestFacts | undefined;
  readonly #queries: QueryCache<PageResult> | undefined;
  readonly #policy: PolicyScopeBuilder | undefined;
  /** Stored values of the named results so far. */
  readonly #named = new Map<string, { readonly value: unknown } | Unknown>();

  constructor(
    { input }: ScopedRequest,
    facts: RequestFacts | undefined,
    queries?: QueryCache<PageResult>,
    policy?: PolicyScopeBuilder,
  ) {
    this.#policy = policy;
    this.#queries = queries;
    this.#input = input;
    this.#facts = facts;
  }

  /** Checks the input that the step uses, and adds its objects if they depend on no stored data. */
  declare(step: Step): void {
    if (step.entry.as !== undefined) this.#named.set(step.entry.as, "pending");
    if (!this.#applies(step)) return;
    if (step.entry.query) this.#paging(step);
    if (step.entry.distinct) this.#cursor(step, 1);
    const found = step.entry.listed ? listedIn(this.#input, step) : step.template && this.#objects(step, step.template);
    if (typeof found === "object" && found.kind !== "values") for (const each of found.objects) this.#grant(step, each);
    if (this.access.size > LIMITS.objectsPerRequestMax) throw new LimitExceeded();
  }

  resolve(step: Step, reader: ObjectReader, querying: Querying): void {
    const { as } = step.entry;
    const found = this.#applies(step) ? this.#find(step, reader, querying) : "skipped";
    const result = typeof found === "string" ? emptyResult(step) : found;
    const objects = result.kind === "values" ? [] : result.objects;
    for (const object of objects) this.#grant(step, object);
    const values = objects.map((object) => reader.get(object));
    this.#policy?.addObjects(step, objects, values, (expression) => {
      const selected = this.#select(expression);
      return isKnown(selected) ? selected : [];
    });
    if (as === undefined) return;
    this.results.set(as, result);
    if (typeof found === "string") this.#named.set(as, found);
    else if (values.includes(undefined)) this.#named.set(as, "pending");
    else if (result.kind === "values") this.#named.set(as, { value: result.values });
    else this.#named.set(as, { value: result.kind === "one" ? (values[0] ?? null) : values });
  }

  #find(step: Step, reader: ObjectReader, querying: Querying): StepResult | Unknown {
    const { template, type, entry } = step;
    if (template) return this.#objects(step, template);
    if (entry.listed) return listedIn(this.#input, step);
    const { distinct } = entry;
    if (distinct) {
      this.#policy?.addTotal(step, []);
      const run = (): StepResult | undefined => {
        const found = runDistinct(reader, type, distinct, this.#cursor(step, 1)?.[0]);
        return found && { kind: "values", values: found.values, next: found.next };
      };
      return querying(run) ?? "pending";
    }
    const where = new Map<string, readonly unknown[]>();
    for (const [field, expression] of step.where) {
      const values = this.#select(expression);
      // As in a join, a null that is stored in one object does not refer to the nulls of others.
      const skipsNull = entry.query && this.#named.has(stepsOf(expression)[0]?.name ?? "");
      if (isKnown(values)) where.set(field, skipsNull ? values.filter((value) => value !== null) : values);
      // A query drops a filter whose input is absent.
      else if (values === "pending" || entry.find) return values;
    }
    if (!entry.find) {
      const page = querying(() => this.#query(step, where, reader)) ?? "pending";
      if (typeof page !== "string" && (entry.query?.count || entry.query?.sum))
        this.#policy?.addTotal(step, [...where]);
      return page;
    }
    const objects = lookUp(step, where, reader);
    return objects ? { kind: findsMany(step) ? "many" : "one", objects } : "pending";
  }

  #query(step: Step, where: ReadonlyMap<string, readonly unknown[]>, reader: ObjectReader): StepResult | undefined {
    const bounds = [this.#select(step.expressions.min), this.#select(step.expressions.max)];
    if (bounds.includes("pending")) return undefined;
    const [min, max] = bounds.map((bound) => (isKnown(bound) ? (bound[0] ?? undefined) : undefined));
    const { count = false, sum, exclusive, whole } = step.entry.query ?? {};
    const { order, collations } = this.#order(step);
    // Only an absent input drops a bound. One that is null, or refers to nothing, matches nothing.
    if (bounds.some((bound) => isKnown(bound) && (bound[0] ?? null) === null)) return emptyResult(step);
    const query = { ...this.#paging(step), where, order, collations, min, max, exclusive, count, sum };
    const run = (): PageResult | undefined => {
      const page = runQuery(reader, step.type, query);
      if (whole && page?.next)
        throw new LimitExceeded(`a query without a limit matches more than ${query.limit} ${step.type.type} objects`);
      const objects = page?.keys.map((key) => `${step.type.type}/${key}`) ?? [];
      return (
        page && { kind: "page", objects, count: page.count, next: page.next, ...(page.sums && { sums: page.sums }) }
      );
    };
    // Few requests share a cursor.
    if (!this.#queries || query.after) return run();
    return this.#queries.of(JSON.stringify([step.type.type, query, whole, [...where]]), reader, run);
  }

  #objects({ type }: Step, template: Template): StepResult | Unknown {
    const fields = fieldsOf(template);
    const selections = fields.map((steps) => this.#select({ steps }));
    for (const [at, steps] of fields.entries()) {
      const values = selections[at] as Selection;
      if (!type.linked && !type.anyKey && isKnown(values)) requirePlainKeys(steps, values);
    }
    if (!selections.every(isKnown)) return selections.includes("skipped") ? "skipped" : "pending";
    const objects = namesFrom(template, selections, LIMITS.objectsPerRequestMax);
    if (!objects) throw new LimitExceeded(`${template.source} names more than ${LIMITS.objectsPerRequestMax} objects`);
    return { kind: isMany(template) ? "many" : "one", objects };
  }

  #applies({ entry, expressions }: Step): boolean {
    const isGiven = (expression: Expression): boolean => this.#single(expression) !== undefined;
    return (entry.when === undefined || isGiven(expressions.when)) && !isGiven(expressions.unless);
  }

  #order({ entry: { query }, expressions }: Step): QueryOrder {
    const name = query?.orders && (this.#single(expressions.sort) as string | undefined);
    if (name === undefined || !query?.orders) return query ?? { order: [], collations: [] };
    if (Object.hasOwn(query.orders, name)) return query.orders[name] as QueryOrder;
    throw new InvalidInput(stepsOf(expressions.sort), `one of ${Object.keys(query.orders).join(", ")}`, name);
  }

  #paging(step: Step): Paging {
    const { expressions } = step;
    const integer = (expression: Expression, max: number): number | undefined => {
      const value = this.#single(expression);
      if (value === undefined || (typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= max))
        return value;
      throw new InvalidInput(stepsOf(expression), `integer from 0 to ${max}`, value);
    };
    const after = this.#cursor(step, this.#order(step).order.length + 1);
    const unstated = step.entry.query?.whole ? LIMITS.queryRowsMax : LIMITS.queryRowsDefault;
    const limit = integer(expressions.limit, LIMITS.queryRowsMax) ?? unstated;
    return { limit, offset: integer(expressions.offset, LIMITS.queryOffsetMax) ?? 0, after };
  }

  #cursor({ expressions }: Step, columns: number): Entry | undefined {
    const cursor = this.#single(expressions.after);
    const after = decodeCursor(cursor, columns);
    if (cursor === undefined || after) return after;
    throw new InvalidInput(stepsOf(expressions.after), "the cursor of an earlier page", cursor);
  }

  /** Undefined for a value that is absent or null. */
  #single(expression: Expression): unknown {
    const values = this.#select(expression);
    return isKnown(values) ? (values[0] ?? undefined) : undefined;
  }

  #select(expression: Expression): Selection {
    if ("constant" in expression) return expression.constant === undefined ? "skipped" : [expression.constant];
    const { steps } = expression;
    const root = steps[0]?.name ?? "";
    if (root.startsWith("$")) return this.#facts ? ticketValues(root, this.#facts) : "pending";
    const named = this.#named.get(root);
    if (named === undefined) return valuesAt(this.#input, steps) ?? "skipped";
    return typeof named === "string" ? named : (valuesAt({ [root]: named.value }, steps) ?? []);
  }

  #grant({ entry }: Step, object: string): void {
    const known = this.access.get(object);
    const rights = (known?.rights ?? 0) | RIGHTS[entry.mode];
    const mode = rights === 0 ? "read" : rights === MAY.create ? "create" : "write";
    const complete = (known?.complete ?? false) || (entry.complete && entry.mode !== "read");
    this.access.set(object, { object, mode, complete, rights });
  }
}

const stepsOf = (expression: Expression): readonly PathStep[] => ("steps" in expression ? expression.steps : []);

const isMany = (template: Template): boolean => template.source.includes("[]");

function requirePlainKeys(steps: readonly PathStep[], values: readonly unknown[]): void {
  const other = values.find((value) => typeof value === "string" && escapeKey(value) !== value);
  if (other !== undefined) throw new InvalidInput(steps, "text of 1 to 128 letters, digits and . _ ~ -", other);
}

const LISTED: readonly PathStep[] = [{ name: "objects", each: true }];

function listedIn(input: unknown, { type }: Step): StepResult {
  const names = new Set(valuesAt(input, LISTED)?.map(String));
  return { kind: "many", objects: [...names].filter((object) => object.startsWith(`${type.type}/`)) };
}

export function emptyResult(step: Step): StepResult {
  const { entry, template } = step;
  if (entry.distinct) return { kind: "values", values: [], next: null };
  if (!entry.query) return { kind: (template ? isMany(template) : findsMany(step)) ? "many" : "one", objects: [] };
  const { count, sum } = entry.query;
  const sums = sum && { sums: Object.fromEntries(sum.map((field) => [field, 0])) };
  return { kind: "page", objects: [], count: count ? 0 : undefined, next: null, ...sums };
}

/** The objects whose values an operation and the policies of its types see. */
export const visibleObjectsOf = ({ access, policy }: Scope): string[] => [...access.keys(), ...(policy?.lookups ?? [])];
