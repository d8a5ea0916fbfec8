/**
 * The view that an acceptance test has of a change: the input, the versions before and after, and the reply. Asking for
 * an object that the execution neither read nor wrote fails the test: the object is not absent, the evidence is
 * missing.
 */
import type { ContractDefinition, ObjectType, ValueOf } from "../contract/define-contract.ts";
import { NO_DATA, namedData } from "../data/named-data.ts";
import { isReserved, userOf } from "../data/names.ts";
import { factsOfTicket, newIdOf, newNumberOf, type RequestValues } from "../data/request-facts.ts";
import type { StepResult } from "../data/scope.ts";
import { type Effect, effectsIn } from "../effects/emitted.ts";
import type { ObjectName } from "../execution/define-execution.ts";
import type { AcceptanceRecord } from "./record.ts";

/** The objects of a change at one point: before it or after it. */
export interface ObjectsView<Contract extends ContractDefinition = ContractDefinition> {
  /** Value of an object, null when it does not exist. Throws {@link MissingEvidence} for one not in the record. */
  get<Type extends ObjectType<Contract>>(object: ObjectName<Type>): ValueOf<Contract, Type> | null;
  /** The same for an object that must exist. */
  getOrThrow<Type extends ObjectType<Contract>>(object: ObjectName<Type>): ValueOf<Contract, Type>;
}

export interface AcceptanceView<
  Contract extends ContractDefinition = ContractDefinition,
  Input = unknown,
  Output = unknown,
  Data = unknown,
  Emitted = Effect,
> extends RequestValues<Data> {
  readonly operation: string;
  readonly input: Input;
  readonly before: ObjectsView<Contract>;
  readonly after: ObjectsView<Contract>;
  /** Names of the objects read, and of the application's objects that were read or written. */
  readonly reads: ReadonlySet<string>;
  readonly touched: readonly string[];
  /** In emission order. The test of an operation that may emit effects must inspect them. */
  readonly effects: readonly Emitted[];
  readonly reply: { readonly status: number; readonly body: Output };
}

/** Thrown by {@link ObjectsView.get}; becomes the failed check `missing-evidence`. */
export class MissingEvidence extends Error {
  readonly object: string;
  constructor(object: string) {
    super(`${object} was neither read nor written`);
    this.object = object;
  }
}

/** The values are shared with the record: routines must not modify them. */
export function viewOf(
  record: AcceptanceRecord,
  results?: ReadonlyMap<string, StepResult>,
  id = factsOfTicket(record).id,
): AcceptanceView {
  const before = new Map<string, unknown>();
  for (const { object, value } of record.reads) before.set(object, value);
  const reads = new Set(before.keys());
  for (const write of record.writes) before.set(write.object, write.before);
  const after = new Map(before);
  for (const write of record.writes) after.set(write.object, write.after);
  const { operation, input, principal, now, reply } = record;
  const { data, nameOf } = results ? namedData(results, (object) => before.get(object) ?? null) : NO_DATA;
  return {
    operation,
    input,
    principal,
    user: userOf(principal) ?? null,
    now,
    id,
    newId: () => newIdOf({ id }),
    newNumber: () => newNumberOf({ id }),
    data,
    nameOf,
    reply,
    reads,
    touched: [...after.keys()].filter((object) => !isReserved(object)),
    effects: effectsIn(record.writes, id),
    before: objectsView((object) => evidenceOf(before, object)),
    after: objectsView((object) => evidenceOf(after, object)),
  };
}

function evidenceOf(values: ReadonlyMap<string, unknown>, object: string): unknown {
  if (!values.has(object)) throw new MissingEvidence(object);
  return values.get(object);
}

export const objectsView = (get: (object: string) => unknown): ObjectsView => ({
  get,
  getOrThrow(object: string) {
    const value = get(object);
    if (value === null) throw new TypeError(`${object} does not exist`);
    return value;
  },
});
