/**
 * The untrusted part of an application: one handler per operation, run inside a transaction. Handlers may be
 * asynchronous and non-deterministic; values that must be the same on every attempt come from the context.
 */
import type { RequestValues } from "../model/names/request-facts.ts";
import type { DataOf, InternalWrite, IsDerived } from "./data-types.ts";
import type {
  ContractDefinition,
  InputOf,
  ObjectType,
  OperationName,
  OutputOf,
  RefusalName,
  ValueOf,
} from "./define-contract.ts";
import type { EffectName, PayloadOf } from "./effect-types.ts";

/** Name of an object of the given type. */
export type ObjectName<Type extends string> = `${Type}/${string}`;

/** Reads and buffered writes of one request. Writes take effect only if the whole change is accepted. */
export interface Transaction<Contract extends ContractDefinition> {
  /** The object's value as this transaction sees it, null when it does not exist. The value is a copy. */
  get<Type extends ObjectType<Contract>>(object: ObjectName<Type>): Promise<ValueOf<Contract, Type> | null>;
  /** Replaces the value of an object; with the mode `upsert` it also creates one. */
  set<Type extends ObjectType<Contract>>(
    object: ObjectName<Type>,
    value: ValueOf<Contract, Type> | InternalWrite<Contract, Type>,
  ): void;
  /** Makes an object that must not exist yet; throws if it does. */
  create<Type extends ObjectType<Contract>>(object: ObjectName<Type>, value: ValueOf<Contract, Type>): Promise<void>;
  /** Deletes an object if it exists. Its earlier versions stay stored. */
  delete<Type extends ObjectType<Contract>>(object: ObjectName<Type>): Promise<void>;
  /** Adds an item to an object whose value is an array; an absent object begins empty. */
  append<Type extends ObjectType<Contract>>(
    object: ObjectName<Type>,
    item: ValueOf<Contract, Type> extends readonly (infer Item)[] ? Item : never,
  ): Promise<void>;
  /** Adds an effect, which is delivered after the change is verified; with `at` (milliseconds since 1970) not before that time. */
  emit<Name extends EffectName<Contract>>(
    name: Name,
    payload: PayloadOf<Contract, Name>,
    options?: { readonly at?: number },
  ): void;
}

/** The request's context besides its input; the same on every attempt. */
export interface ExecutionContext<Refusals extends string = string, Data = unknown, Type extends string = string>
  extends RequestValues<Data, Type> {
  readonly requestId: string;
  /** Ends the request with a refusal of its contract. */
  refuse(refusal: Refusals): never;
}

export type Handler<Contract extends ContractDefinition, Name extends OperationName<Contract>> = (
  transaction: Transaction<Contract>,
  input: InputOf<Contract, Name>,
  context: ExecutionContext<RefusalName<Contract, Name>, DataOf<Contract, Name>, ObjectType<Contract>>,
) => IsDerived<Contract, Name> extends true ? unknown : OutputOf<Contract, Name> | Promise<OutputOf<Contract, Name>>;

/** A derived read-only operation has no handler. */
type HandledName<Contract extends ContractDefinition, Name extends OperationName<Contract>> = [
  IsDerived<Contract, Name>,
  Contract["operations"][Name],
] extends [true, { readonly readOnly: true }]
  ? never
  : Name;

export type ExecutionDefinition<Contract extends ContractDefinition> = {
  readonly [Name in OperationName<Contract> as HandledName<Contract, Name>]: Handler<Contract, Name>;
};

/** A derived operation may have a `change` instead of a handler. Bundling reports one that has neither. */
type Handlers<Contract extends ContractDefinition> = {
  readonly [Name in OperationName<Contract> as IsDerived<Contract, Name> extends true ? never : Name]: Handler<
    Contract,
    Name
  >;
} & Partial<ExecutionDefinition<Contract>>;

/** Returns the handlers as they are, typed by the contract: `defineExecution<typeof contract>({ … })`. */
export const defineExecution = <Contract extends ContractDefinition>(
  handlers: Handlers<Contract>,
): ExecutionDefinition<Contract> => handlers as ExecutionDefinition<Contract>;
