/**
 * No policy checks who reads the objects of an `internal` entry, so the code that makes a reply, a change or an effect sees
 * only the fields that the entry names. What that code writes keeps the other fields. Checks see whole objects.
 */
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { ObjectName, Transaction } from "../../authoring/define-execution.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { isObject } from "../../model/values/json-values.ts";
import { namedData } from "../scope/named-data.ts";
import type { Scope } from "../scope/scope.ts";
import { objectsView } from "./acceptance-view.ts";

type ExposingScope = Pick<Scope, "results" | "policy">;

const pathsBelow = (paths: readonly string[], name: string): string[] =>
  paths.flatMap((path) => (path.startsWith(`${name}.`) ? path.slice(name.length + 1) : []));

function picked(value: unknown, paths: readonly string[]): unknown {
  if (!isObject(value)) return value;
  // No contract has a field named `__proto__`.
  const fields: Record<string, unknown> = {};
  for (const name of Object.keys(value))
    if (name === "__proto__") continue;
    else if (paths.includes(name)) fields[name] = value[name];
    else if (paths.some((path) => path[name.length] === "." && path.startsWith(name)))
      fields[name] = picked(value[name], pathsBelow(paths, name));
  return fields;
}

function merged(before: unknown, written: unknown, paths: readonly string[]): unknown {
  if (!isObject(before) || !isObject(written)) return written;
  const kept = Object.entries(before).flatMap(([name, field]) => {
    if (paths.includes(name)) return [];
    const below = pathsBelow(paths, name);
    if (!Object.hasOwn(written, name) || written[name] === undefined) return [[name, field]];
    return below.length > 0 ? [[name, merged(field, written[name], below)]] : [];
  });
  return { ...written, ...Object.fromEntries(kept) };
}

/** An object that the request creates holds nothing to hide. */
export function exposedValue(
  scope: ExposingScope | undefined,
  object: string,
  before: unknown,
  value = before,
): unknown {
  const paths = scope?.policy?.exposed?.get(object);
  return paths && before !== null ? picked(value, paths) : value;
}

/** What is stored if code that saw only the exposed fields writes this value. */
export function withHiddenFields(scope: ExposingScope, object: string, before: unknown, written: unknown): unknown {
  const paths = scope.policy?.exposed?.get(object);
  return paths ? merged(before, written, paths) : written;
}

export function exposedView(scope: ExposingScope | undefined, view: AcceptanceView): AcceptanceView {
  if (!scope?.policy?.exposed) return view;
  const [stored, written] = [view.before, view.after].map(
    (objects) => (object: string) => objects.get(object as ObjectName<string>),
  ) as [(object: string) => unknown, (object: string) => unknown];
  const before = (object: string): unknown => exposedValue(scope, object, stored(object));
  const after = (object: string): unknown => exposedValue(scope, object, stored(object), written(object));
  const data = namedData(scope.results, (object) => (view.reads.has(object) ? before(object) : null));
  return { ...view, ...data, before: objectsView(before), after: objectsView(after) };
}

export function exposedTransaction(
  scope: ExposingScope | undefined,
  before: ReadonlyMap<string, unknown>,
  transaction: Transaction<ContractDefinition>,
): Transaction<ContractDefinition> {
  if (!scope?.policy?.exposed) return transaction;
  return {
    ...transaction,
    get: async (object) => exposedValue(scope, object, before.get(object), await transaction.get(object)),
    set: (object, value) => transaction.set(object, withHiddenFields(scope, object, before.get(object), value)),
  };
}
