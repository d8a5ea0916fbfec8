import type { AccessDefinition, ContractDefinition, OperationName } from "./define-contract.ts";

/** A condition on the caller that operations share. Its predicate is under `$guards` in acceptance.ts. */
export interface GuardDefinition {
  /** These entries go before the operation's own. */
  readonly access: readonly AccessDefinition[];
  /** The answer unless the predicate returns true: a name in the `refusals` of the operation or the contract. */
  readonly refusal: string;
}

export type GuardName<Contract> = Contract extends { readonly guards: infer Guards } ? keyof Guards & string : never;

export type GuardNamed<Contract, Name> = Contract extends { readonly guards: infer Guards }
  ? Extract<Guards[Name & keyof Guards], GuardDefinition>
  : never;

type GuardOf<Contract, Operation> = Operation extends { readonly guard: infer Name }
  ? GuardNamed<Contract, Name>
  : never;

/** The operations that have this guard. */
export type GuardedBy<Contract extends ContractDefinition, Guard> = {
  [Name in OperationName<Contract>]: Contract["operations"][Name] extends { readonly guard: Guard } ? Name : never;
}[OperationName<Contract>];

/** The access entries of an operation and of its guard. */
export type EntryOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> =
  Contract["operations"][Name]["access"][number] | GuardOf<Contract, Contract["operations"][Name]>["access"][number];

type RefusalOfEntry<Entry> = Entry extends { readonly orRefuse: infer Refusal extends string } ? Refusal : never;

/** The refusals that need no predicate of the operation. */
export type PreconditionRefusal<Contract extends ContractDefinition, Name extends OperationName<Contract>> =
  RefusalOfEntry<EntryOf<Contract, Name>> | GuardOf<Contract, Contract["operations"][Name]>["refusal"];

type ScheduledName<Effect> = Effect extends { readonly operation: infer Name } | { readonly then: infer Name }
  ? Name
  : never;

type IsForUsers<Operation> = Operation extends { readonly allow: infer Roles }
  ? Roles extends readonly ["user"]
    ? true
    : false
  : Operation extends { readonly guard: string }
    ? true
    : false;

/** Narrows `user` in an operation that only end users can call. */
export type CallerOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> = [
  Contract,
  IsForUsers<Contract["operations"][Name]>,
  Extract<ScheduledName<Contract["effects"][keyof Contract["effects"]]>, Name>,
] extends [{ readonly users: object }, true, never]
  ? { readonly user: string }
  : unknown;
