/** The types of an operation's named results, inferred from its access list. */
import type { ContractDefinition, ObjectType, OperationName, ValueOf } from "./define-contract.ts";
import type { EntryOf } from "./guard-types.ts";

/** The rows of a query, in order. `next` is the cursor of the following page, null on the last one. */
export type QueryRows<Row, Count = undefined> = Row[] & { readonly count: Count; readonly next: string | null };

type Row<Contract extends ContractDefinition, Type> =
  Type extends ObjectType<Contract> ? ValueOf<Contract, Type> : never;

type Exposed<Value, Path extends string> = Value extends object
  ? {
      [Name in keyof Value as Name extends (Path extends `${infer First}.${string}` ? First : Path)
        ? Name
        : never]: Name extends Path
        ? Value[Name]
        : Exposed<Value[Name], Path extends `${Name & string}.${infer Rest}` ? Rest : never>;
    }
  : Value;

/** A row as the entry shows it. */
type Shown<Contract extends ContractDefinition, Type, Entry> = Entry extends {
  readonly internal: readonly (infer Path extends string)[];
}
  ? string extends Path
    ? Row<Contract, Type>
    : Exposed<Row<Contract, Type>, Path>
  : Row<Contract, Type>;

type WrittenPart<Contract extends ContractDefinition, Type, Entry> = Type extends string
  ? Entry extends { readonly internal: readonly [string, ...string[]]; readonly mode: "write" | "upsert" } & (
      | { readonly object: `${Type}/${string}` }
      | { readonly find: Type }
      | { readonly query: Type }
    )
    ? Shown<Contract, Type, Entry>
    : never
  : never;

/** Code that sees only the fields of an `internal` entry writes only those, and the object keeps the others. */
export type InternalWrite<Contract extends ContractDefinition, Type> = {
  [Name in OperationName<Contract>]: WrittenPart<Contract, Type, EntryOf<Contract, Name>>;
}[OperationName<Contract>];

type ItemOf<Value> = Value extends readonly (infer Item)[] ? Item : Value;

type SumsOf<Entry> = Entry extends { readonly sum: readonly (infer Field extends string)[] }
  ? { readonly sums: Readonly<Record<Field, number>> }
  : unknown;

type ListsIn<Entry> = Entry extends { readonly where: infer Where }
  ? Extract<Where[keyof Where], `{${string}[]${string}}`>
  : never;

type ResultOf<Contract extends ContractDefinition, Entry> = Entry extends { readonly query: infer Type }
  ? QueryRows<Shown<Contract, Type, Entry>, Entry extends { readonly count: true } ? number : undefined> & SumsOf<Entry>
  : Entry extends { readonly find: infer Type }
    ? [ListsIn<Entry>] extends [never]
      ? Shown<Contract, Type, Entry> | null
      : Shown<Contract, Type, Entry>[]
    : Entry extends { readonly distinct: infer Type; readonly field: infer Field }
      ? (Field extends keyof Row<Contract, Type> ? ItemOf<Row<Contract, Type>[Field]> : unknown)[] & {
          readonly next: string | null;
        }
      : Entry extends { readonly object: `${infer Type}/${infer Key}` }
        ? Key extends `${string}[]${string}`
          ? Shown<Contract, Type, Entry>[]
          : Shown<Contract, Type, Entry> | null
        : unknown;

export type ResultsOf<Contract extends ContractDefinition, Entries> = {
  readonly [Entry in Entries as Entry extends { readonly as: infer As extends string } ? As : never]: Entry extends {
    readonly orRefuse: string;
  }
    ? NonNullable<ResultOf<Contract, Entry>>
    : ResultOf<Contract, Entry>;
};

/** What the entries with `as` found, by that name. */
export type DataOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> = ResultsOf<
  Contract,
  EntryOf<Contract, Name>
>;

/** Whether the operation's reply and refusals come from acceptance.ts. */
export type IsDerived<
  Contract extends ContractDefinition,
  Name extends OperationName<Contract>,
> = Contract["operations"][Name] extends { readonly derived: infer Own }
  ? Own
  : Contract extends { readonly derived: true }
    ? true
    : false;
