/**
 * The trusted part of an application: for each operation, what a correct change looks like and when each refusal is
 * justified. Acceptance tests are pure and synchronous, and are built from the combinators in this folder.
 */
import type { ChangeOf, ChangeView } from "./change-types.ts";
import type { DataOf, IsDerived, ResultsOf } from "./data-types.ts";
import type {
  ConflictRefusal,
  ContractDefinition,
  InputOf,
  ObjectType,
  OperationName,
  OutputOf,
  RefusalName,
  ValueOf,
} from "./define-contract.ts";
import type { EmittedEffect } from "./effect-types.ts";
import type { CallerOf, GuardedBy, GuardName, GuardNamed, PreconditionRefusal } from "./guard-types.ts";
import type { HasPolicies } from "./policy-types.ts";
import type { AcceptanceView } from "./views.ts";

/** A failed check: its stable name and a message for administrators. */
export interface CheckFailure {
  readonly check: string;
  readonly detail: string;
  /** The two values that differ. Only reviewers see them, in a replay. `path` leads to them within the object. */
  readonly compared?: {
    readonly object: string;
    readonly path?: readonly string[];
    readonly expected: unknown;
    readonly actual: unknown;
  };
}

/** A check; returns undefined when it passes. */
export type Check<View> = (view: View) => CheckFailure | undefined;

export type ViewOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> = AcceptanceView<
  Contract,
  InputOf<Contract, Name>,
  OutputOf<Contract, Name>,
  DataOf<Contract, Name>,
  EmittedEffect<Contract>
> &
  CallerOf<Contract, Name>;

/** The view from which a reply is derived. */
export type StateViewOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> = Omit<
  ViewOf<Contract, Name>,
  "reply"
>;

interface Accepts<Contract extends ContractDefinition, Name extends OperationName<Contract>> {
  /** Checks a change whose reply was not a refusal. */
  readonly accept: Check<ViewOf<Contract, Name>>;
}

interface Changes<Contract extends ContractDefinition, Name extends OperationName<Contract>>
  extends Partial<Accepts<Contract, Name>> {
  /** The only correct writes and effects. The operation then needs no handler. */
  readonly change: (view: ChangeView<ViewOf<Contract, Name>>) => ChangeOf<Contract>;
}

interface Replies<Contract extends ContractDefinition, Name extends OperationName<Contract>> {
  /** The only correct reply. If the output schema is a `z.object`, fields that it does not list are dropped. */
  readonly reply: (view: StateViewOf<Contract, Name>) => OutputOf<Contract, Name>;
}

type Derives<Contract extends ContractDefinition, Name extends OperationName<Contract>> = ([
  OutputOf<Contract, Name>,
] extends [null]
  ? Partial<Replies<Contract, Name>>
  : Replies<Contract, Name>) &
  (Contract["operations"][Name] extends { readonly readOnly: true }
    ? Partial<Accepts<Contract, Name>>
    : (Accepts<Contract, Name> & { readonly change?: undefined }) | Changes<Contract, Name>);

type Predicates<Names extends string, View> = { readonly [Name in Names]: (view: View) => boolean };

/** `Implied` are the refusals of a guard, `orRefuse` or `onConflict`, to which a predicate may add further cases. */
type Refuses<All extends string, Implied extends string, View> = [All] extends [never]
  ? { readonly refusals?: undefined }
  : [All] extends [Implied]
    ? { readonly refusals?: Partial<Predicates<All, View>> }
    : {
        /** For each refusal of the contract: true when the versions read justify it. In a derived operation the first true one is the answer. */
        readonly refusals: Predicates<Exclude<All, Implied>, View> & Partial<Predicates<Implied, View>>;
      };

export type OperationAcceptance<Contract extends ContractDefinition, Name extends OperationName<Contract>> = (IsDerived<
  Contract,
  Name
> extends true
  ? Derives<Contract, Name>
  : Accepts<Contract, Name>) &
  Refuses<
    RefusalName<Contract, Name>,
    PreconditionRefusal<Contract, Name> | ConflictRefusal<Contract, Name>,
    ViewOf<Contract, Name>
  >;

/** A guard sees the results of its own entries, and the input of any operation that has it. */
type GuardView<Contract extends ContractDefinition, Guard> = ChangeView<
  AcceptanceView<
    Contract,
    InputOf<Contract, GuardedBy<Contract, Guard>>,
    unknown,
    ResultsOf<Contract, GuardNamed<Contract, Guard>["access"][number]>
  >
>;

export type AcceptanceDefinition<Contract extends ContractDefinition> = {
  readonly [Name in OperationName<Contract>]: OperationAcceptance<Contract, Name>;
} & ([GuardName<Contract>] extends [never]
  ? unknown
  : {
      /** For each guard of the contract: true when the caller is admitted. */
      readonly $guards: { readonly [Guard in GuardName<Contract>]: (view: GuardView<Contract, Guard>) => boolean };
    });

interface HasInvariants<Contract extends ContractDefinition> {
  /** By object type and name: what must be true of every stored object, whichever operation writes it. */
  readonly $invariants?: {
    readonly [Type in ObjectType<Contract>]?: Readonly<Record<string, (value: ValueOf<Contract, Type>) => boolean>>;
  };
}

/** Returns the acceptance tests as they are, typed by the contract: `defineAcceptance<typeof contract>({ … })`. */
export const defineAcceptance = <Contract extends ContractDefinition>(
  tests: AcceptanceDefinition<Contract> & HasInvariants<Contract> & HasPolicies<Contract>,
): AcceptanceDefinition<Contract> => tests;
