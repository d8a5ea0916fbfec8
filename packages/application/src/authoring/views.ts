/** What an acceptance test sees of a change: the input, the objects before and after it, and the reply. */
import type { RequestValues } from "../model/names/request-facts.ts";
import type { ContractDefinition, ObjectType, ValueOf } from "./define-contract.ts";
import type { ObjectName } from "./define-execution.ts";
import type { Effect } from "./effect-types.ts";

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
