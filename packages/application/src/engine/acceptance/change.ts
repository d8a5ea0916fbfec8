/**
 * An operation's `change`: its writes and effects as a function of the request and the previous state. The execution
 * server's worker applies it, and each tester computes it again to compare.
 */
import type { ChangeView } from "../../authoring/change-types.ts";
import { resultsIn } from "../../authoring/combinators.ts";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { ObjectName, Transaction } from "../../authoring/define-execution.ts";
import type { Effect } from "../../authoring/effect-types.ts";
import { emits } from "../../authoring/emits.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { normalizedValue, readersOf } from "../../model/schemas/contract-readers.ts";
import { copyOf, jsonEqual } from "../../model/values/json-values.ts";
import { isPlainJson, plainJson } from "../../model/values/plain-json.ts";
import { objectExists } from "../constraints/constraints.ts";
import { normalizedPayload } from "../effects/emitted.ts";
import { objectsView } from "../records/acceptance-view.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import { exposedValue, withHiddenFields } from "../records/exposure.ts";
import { namedData } from "../scope/named-data.ts";
import { MAY, type Scope } from "../scope/scope.ts";

export interface ChangeRequest {
  readonly contract: ContractJson;
  readonly change: NonNullable<AcceptanceRoutine["change"]>;
  readonly scope: Pick<Scope, "access" | "results" | "policy">;
  readonly view: AcceptanceView;
}

interface StatedChange {
  /** In the form in which they are stored; null deletes. */
  readonly writes: readonly (readonly [ObjectName<string>, unknown])[];
  readonly effects: readonly Effect[];
}

export function applyChange(request: ChangeRequest, transaction: Transaction<ContractDefinition>): void {
  const { writes, effects } = statedChange(request);
  for (const [object, value] of writes) transaction.set(object, value);
  for (const { name, payload, at } of effects) transaction.emit(name, payload, { at });
}

/** @param mayEmit false if the operation declares no effects, in which case those of the view are an account's mail */
export function checkChange(request: ChangeRequest, mayEmit: boolean): CheckFailure | undefined {
  const { writes, effects } = statedChange(request);
  const { contract, view } = request;
  const failure = resultsIn(() => Object.fromEntries(writes))(view);
  if (failure || (!mayEmit && effects.length === 0)) return failure;
  if (isPlainJson(effects) && jsonEqual(effects, view.effects)) return undefined;
  const stored = effects.map((each) => ({ ...each, payload: normalizedPayload(contract, each.name, each.payload) }));
  return emits<AcceptanceView>(() => stored)(view);
}

function statedChange(request: ChangeRequest): StatedChange {
  const { contract, change, scope, view } = request;
  const wrong = (message: string) => new TypeError(`the change of ${view.operation} ${message}`);
  const given = change(changeViewOf(request));
  // A promise or a Map has no entries, and would pass for a change that writes nothing.
  if (Object.prototype.toString.call(given) !== "[object Object]")
    throw wrong("must return new values by object name, or {} for none, and cannot be async");
  const { effects = [], ...values } = given as Readonly<Record<string, unknown>>;
  if (!Array.isArray(effects) || effects.some((effect) => typeof effect?.name !== "string"))
    throw wrong("must give its effects as a list of { name, payload }");
  const writes: [ObjectName<string>, unknown][] = [];
  for (const [object, stated] of Object.entries(values) as typeof writes) {
    const access = scope.access.get(object);
    if (!access || isReserved(object)) throw wrong(`writes ${object}, which its access list does not name`);
    const before = view.before.get(object);
    const value = withHiddenFields(scope, object, before, stated);
    // A value in the view has passed its schema, so an equal one need not be parsed again.
    const proposed = view.after.get(object);
    const after = jsonEqual(proposed, value) && isPlainJson(value) ? proposed : storedValue(contract, object, value);
    if (before !== null && after !== null && (access.rights & (MAY.create | MAY.replace)) === MAY.create)
      throw objectExists(object);
    if (jsonEqual(before, after) && (after === null || !access.complete)) continue;
    const act = before === null ? "create" : after === null ? "delete" : "replace";
    if ((access.rights & MAY[act]) === 0) throw wrong(`may not ${act} ${object}: its access entry has another mode`);
    writes.push([object, after]);
  }
  return { writes, effects: effects.map(({ name, payload, at = view.now }) => ({ name, payload, at })) };
}

function storedValue(contract: ContractJson, object: string, value: unknown): unknown {
  if (value === null) return null;
  const plain = isPlainJson(value) ? value : plainJson(value, object);
  if (plain === null) throw new TypeError(`${object} must be a JSON value, but is ${value}`);
  return normalizedValue(readersOf(contract).object(typeOfObject(object)), plain);
}

/** It holds nothing that the execution server chose. Its values are copies, so a `change` may modify and return them. */
function changeViewOf({ view, scope }: ChangeRequest): ChangeView {
  const { operation, input, principal, user, now, id, newId, newNumber } = view;
  const read = (object: string): unknown =>
    copyOf(exposedValue(scope, object, view.before.get(object as ObjectName<string>)));
  const { data, nameOf } = namedData(scope.results, read);
  const before = objectsView(read);
  return { operation, input: copyOf(input), principal, user, now, id, newId, newNumber, data, nameOf, before };
}
