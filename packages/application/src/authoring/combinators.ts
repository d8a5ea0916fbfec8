/**
 * The combinators that acceptance tests are built from. Each returns a check: a pure function of the view that returns
 * nothing on success, or a stable check name and a message that names the object and field. Sums use bigint, because
 * amounts can be as large as 2^53 − 1.
 */
import { canonicalJson, LIMITS } from "@redoubt/shared";
import { fieldsOf, namesFrom, valuesAt } from "../model/names/paths.ts";
import { ticketValues } from "../model/names/request-facts.ts";
import { evaluateTemplate, mustParseTemplate, type Template } from "../model/names/template.ts";
import { changedFields, jsonEqual, ownField } from "../model/values/json-values.ts";
import type { Check, CheckFailure } from "./define-acceptance.ts";
import { marked, type RandomField } from "./marks.ts";
import type { AcceptanceView } from "./views.ts";

/** Assignable to any operation's view; the real type is inferred where a check is used. */
type ViewOfAny = ReturnType<typeof JSON.parse>;

/**
 * Passes when every check passes, and otherwise returns the first failure. The view type is inferred from the
 * operation, not from the checks, so that operations can share checks.
 */
export function all<View = ViewOfAny>(...checks: readonly Check<NoInfer<View>>[]): Check<View> {
  const everyCheck: Check<View> = (view) => {
    for (const check of checks) {
      const failure = check(view);
      if (failure) return failure;
    }
    return undefined;
  };
  return marked("all", everyCheck, checks);
}

/**
 * A custom check: passes when the predicate returns true. A returned string is the failure message for administrators.
 */
export function must<View>(check: string, predicate: (view: View) => boolean | string): Check<View> {
  const holds: Check<View> = (view) => {
    const outcome = predicate(view);
    return outcome === true
      ? undefined
      : { check, detail: typeof outcome === "string" ? outcome : `${check} does not hold` };
  };
  return marked("must", holds, [predicate]);
}

/** Integers that are summed exactly. */
export type Amounts = number | bigint | readonly (number | bigint)[];

/**
 * Checks that a measure, summed over all touched objects of a type, is unchanged or changes by exactly `by(view)`. An
 * absent object counts as zero. Failed check: `conserves`.
 */
export function conserves<Value, View extends AcceptanceView>(
  type: string,
  measure: (value: Value) => Amounts,
  by?: (view: View) => number | bigint,
): Check<View> {
  const sum = (view: AcceptanceView, side: "before" | "after"): bigint => {
    let total = 0n;
    for (const object of view.touched) {
      if (!object.startsWith(`${type}/`)) continue;
      const value: unknown = view[side].get(object as `${string}/${string}`);
      if (value !== null) total += exactSum(measure(value as Value));
    }
    return total;
  };
  const check: Check<View> = (view) => {
    const expected = sum(view, "before") + BigInt(by ? by(view) : 0);
    const found = sum(view, "after");
    if (found === expected) return undefined;
    return { check: "conserves", detail: `the sum over ${type} objects must be ${expected}, not ${found}` };
  };
  return marked("conserves", check, [measure, by], [type]);
}

export interface Counter<Row> {
  /** The object that counts a row, as a template over the row's fields, such as `article/{article}`. */
  readonly in: string;
  /** Its top-level field with the total. */
  readonly field: string;
  /** What a row adds. Default: 1. */
  readonly amount?: (row: Row) => Amounts;
}

/**
 * Checks that a counter moves with the rows of a type: by as much as the change adds to them or takes from them. A counter's
 * object that does not exist afterwards counts nothing. Failed check: `counts`.
 */
export function counts<Row, View extends AcceptanceView>(type: string, counter: Counter<Row>): Check<View> {
  const { field, amount = () => 1 } = counter;
  const template = mustParseTemplate(counter.in);
  const check: Check<View> = (view) => {
    const valueIn = (side: "before" | "after", object: string): unknown =>
      view[side].get(object as `${string}/${string}`);
    const moved = new Map<string, bigint>();
    const move = (object: string, by: bigint): void => void moved.set(object, (moved.get(object) ?? 0n) + by);
    for (const object of view.touched) {
      if (object.startsWith(`${template.type}/`)) move(object, 0n);
      if (!object.startsWith(`${type}/`)) continue;
      for (const side of ["before", "after"] as const) {
        const row = valueIn(side, object);
        for (const holder of row === null ? [] : countingObjects(template, row))
          move(holder, exactSum(amount(row as Row)) * (side === "after" ? 1n : -1n));
      }
    }
    for (const [object, by] of moved) {
      const isRead = view.touched.includes(object);
      if ((by === 0n && !isRead) || valueIn("after", object) === null) continue;
      const totalOf = (side: "before" | "after"): bigint =>
        BigInt((ownField(valueIn(side, object), field) ?? 0) as number);
      const [expected, actual] = [totalOf("before") + by, totalOf("after")];
      if (actual === expected) continue;
      const compared = { object, path: [field], expected: Number(expected), actual: Number(actual) };
      return { check: "counts", detail: `field ${field} of ${object} must move with its ${type} objects`, compared };
    }
    return undefined;
  };
  return marked("counts", check, [counter.in, field, counter.amount], [type, template.type]);
}

/** The objects whose counters include this row. */
export function countingObjects(given: Template | string, row: unknown): string[] {
  const template = typeof given === "string" ? mustParseTemplate(given) : given;
  const values = fieldsOf(template).map((steps) => valuesAt(row, steps) ?? []);
  return namesFrom(template, values, LIMITS.objectsPerRequestMax) ?? [];
}

function exactSum(amounts: Amounts): bigint {
  if (typeof amounts !== "object") return BigInt(amounts);
  return amounts.reduce<bigint>((total, amount) => total + BigInt(amount), 0n);
}

/** Top-level fields that may change, or "all" (which includes creating the object). */
export type ChangeableFields = readonly string[] | "all";

/**
 * Of all objects touched, only those named by the templates change, and of them only the given fields.
 * Failed check: `only-changes`.
 */
export function onlyChanges<View extends AcceptanceView>(
  allowed: Readonly<Record<string, ChangeableFields>>,
): Check<View> {
  const rules = Object.entries(allowed).map(([source, fields]) => ({ template: mustParseTemplate(source), fields }));
  const check: Check<View> = (view) => {
    const allowedFor = new Map<string, ChangeableFields[]>();
    for (const { template, fields } of rules)
      for (const object of namesOf(template, view)) allowedFor.set(object, [...(allowedFor.get(object) ?? []), fields]);
    for (const object of view.touched) {
      const failure = unexpectedChange(view, object, allowedFor.get(object) ?? []);
      if (failure) return failure;
    }
    return undefined;
  };
  return marked("only-changes", check);
}

function unexpectedChange(
  view: AcceptanceView,
  object: string,
  allowed: readonly ChangeableFields[],
): CheckFailure | undefined {
  if (allowed.includes("all")) return undefined;
  const name = object as `${string}/${string}`;
  const before: unknown = view.before.get(name);
  const after: unknown = view.after.get(name);
  const changed = changedFields(before, after);
  if (changed === undefined)
    return { check: "only-changes", detail: `${object} must not be created, deleted or change its type` };
  const unexpected = changed.find((field) => !allowed.some((fields) => fields.includes(field)));
  if (unexpected === undefined) return undefined;
  const compared = comparedField(object, unexpected, before, after);
  return { check: "only-changes", detail: `field ${unexpected} of ${object} must not change`, compared };
}

const comparedField = (object: string, field: string, before: unknown, after: unknown): CheckFailure["compared"] => ({
  object,
  path: [field],
  expected: ownField(before, field),
  actual: ownField(after, field),
});

/**
 * Without arguments: nothing changes at all. With a template: the objects it names keep the given fields (all of them by
 * default). Failed check: `unchanged`.
 */
export function unchanged<View extends AcceptanceView>(source?: string, fields?: readonly string[]): Check<View> {
  const template = source === undefined ? undefined : mustParseTemplate(source);
  const check: Check<View> = (view) => {
    for (const object of template ? namesOf(template, view) : view.touched) {
      const before: unknown = view.before.get(object as `${string}/${string}`);
      const after: unknown = view.after.get(object as `${string}/${string}`);
      if (jsonEqual(before, after)) continue;
      const changed = changedFields(before, after);
      const broken =
        fields && changed ? changed.filter((field) => fields.includes(field)) : (changed ?? ["everything"]);
      if (broken[0] === undefined) continue;
      const compared = changed
        ? comparedField(object, broken[0], before, after)
        : { object, expected: before, actual: after };
      return { check: "unchanged", detail: `${broken.join(", ")} of ${object} must not change`, compared };
    }
    return undefined;
  };
  return marked("unchanged", check);
}

/**
 * The objects named have exactly the given values afterwards (null: deleted or absent), and no other object changes.
 * Failed check: `results-in`.
 */
export function resultsIn<View extends AcceptanceView>(
  expected: (view: View) => Readonly<Record<string, unknown>>,
): Check<View> {
  const check: Check<View> = (view) => {
    const values = new Map(Object.entries(expected(view)));
    for (const object of new Set([...values.keys(), ...view.touched])) {
      const name = object as `${string}/${string}`;
      const wanted: unknown = values.has(object) ? values.get(object) : view.before.get(name);
      const after: unknown = view.after.get(name);
      if (wanted === after || canonicalJson(wanted) === canonicalJson(after)) continue;
      const what = changedFields(wanted, after)?.map((field) => `field ${field} of `)[0] ?? "";
      const compared = { object, expected: wanted, actual: after };
      return { check: "results-in", detail: `${what}${object} does not have the expected value`, compared };
    }
    return undefined;
  };
  return marked("results-in", check, [expected]);
}

/**
 * Declares that the handler draws a top-level field of the named objects at random, and checks the value's form. By
 * default it may be anything but null that the schema accepts. `app attack` does not count another such value as a
 * wrong result. Failed check: `random-field`.
 */
export function randomField<View extends AcceptanceView, Value = unknown>(
  source: string,
  field: string,
  hasForm: (value: Value) => boolean = () => true,
): Check<View> {
  const template = mustParseTemplate(source);
  const declared: RandomField = { objects: (view) => namesOf(template, view), field };
  const check: Check<View> = (view) => {
    for (const object of declared.objects(view)) {
      const value = ownField(view.after.get(object as `${string}/${string}`), field) ?? null;
      if (value === null || hasForm(value as Value) !== true)
        return {
          check: "random-field",
          detail: `field ${field} of ${object} does not have the form of its random values`,
        };
    }
    return undefined;
  };
  return marked("random-field", check, [declared]);
}

/** Templates may use what access templates may: the input, named results, `{$user}` and `{$new}`. */
function namesOf(template: Template, view: AcceptanceView): readonly string[] {
  const plain = evaluateTemplate(template, view.input, LIMITS.objectsPerRequestMax);
  if (plain.ok) return plain.value;
  const values = fieldsOf(template).map((steps) => {
    const root = steps[0]?.name ?? "";
    if (root.startsWith("$")) return ticketValues(root, view);
    return valuesAt(view.data, [{ name: root, each: false }])
      ? (valuesAt(view.data, steps) ?? [])
      : valuesAt(view.input, steps);
  });
  const names = values.every((each) => each !== undefined) && namesFrom(template, values, LIMITS.objectsPerRequestMax);
  if (!names) throw new Error(`${template.source}: ${plain.error.field} must be ${plain.error.expected}`);
  return names;
}
