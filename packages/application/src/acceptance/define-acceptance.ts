/**
 * The trusted part of an application: for each operation, what a correct change looks like and when each refusal is
 * justified. Acceptance tests are pure and synchronous, and are built from the combinators in this folder.
 */
import type { ContractDefinition, InputOf, OperationName, OutputOf, RefusalName } from "../contract/define-contract.ts";
import type { DataOf, IsDerived } from "../data/data-types.ts";
import type { EmittedEffect } from "../effects/effect-contract.ts";
import type { AcceptanceView } from "./acceptance-view.ts";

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
>;

/** The view from which a reply is derived. */
export type StateViewOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> = Omit<
  ViewOf<Contract, Name>,
  "reply"
>;

interface Accepts<Contract extends ContractDefinition, Name extends OperationName<Contract>> {
  /** Checks a change whose reply was not a refusal. */
  readonly accept: Check<ViewOf<Contract, Name>>;
}

type Derives<Contract extends ContractDefinition, Name extends OperationName<Contract>> = {
  /** The only correct reply. If the output schema is a `z.object`, fields that it does not list are dropped. */
  readonly reply: (view: StateViewOf<Contract, Name>) => OutputOf<Contract, Name>;
} & (Contract["operations"][Name] extends { readonly readOnly: true }
  ? Partial<Accepts<Contract, Name>>
  : Accepts<Contract, Name>);

export type OperationAcceptance<Contract extends ContractDefinition, Name extends OperationName<Contract>> = (IsDerived<
  Contract,
  Name
> extends true
  ? Derives<Contract, Name>
  : Accepts<Contract, Name>) &
  ([RefusalName<Contract, Name>] extends [never]
    ? { readonly refusals?: undefined }
    : {
        /** For each refusal of the contract: true when the versions read justify it. In a derived operation the first true one is the answer. */
        readonly refusals: {
          readonly [Refusal in RefusalName<Contract, Name>]: (view: ViewOf<Contract, Name>) => boolean;
        };
      });

export type AcceptanceDefinition<Contract extends ContractDefinition> = {
  readonly [Name in OperationName<Contract>]: OperationAcceptance<Contract, Name>;
};

/** An acceptance test without its contract's types, as the infrastructure uses it. */
export interface AcceptanceRoutine {
  /** Absent only in a derived read-only operation. */
  readonly accept?: (view: AcceptanceView) => CheckFailure | undefined;
  readonly reply?: (view: AcceptanceView) => unknown;
  readonly refusals?: Readonly<Record<string, (view: AcceptanceView) => boolean>> | undefined;
}

/** Returns the acceptance tests as they are, typed by the contract: `defineAcceptance<typeof contract>({ … })`. */
export const defineAcceptance = <Contract extends ContractDefinition>(
  tests: AcceptanceDefinition<Contract>,
): AcceptanceDefinition<Contract> => tests;
