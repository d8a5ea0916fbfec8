/** Policies of object types (docs/develop/policies.md). Their rules are in acceptance.ts, and their lookups in the contract. */
import type { PolicyMode } from "../model/contract/policy-contract.ts";
import type { Check } from "./define-acceptance.ts";
import type { ContractDefinition, ObjectType, ValueOf } from "./define-contract.ts";
import type { EffectName, EmittedEffect, PayloadOf } from "./effect-types.ts";
import type { AcceptanceView, ObjectsView } from "./views.ts";

/** The text after the colon is a client's ID, or the name of the operation that was scheduled or got a provider's event. */
export type PolicyCaller = "user" | "anonymous" | `client:${string}` | `schedule:${string}` | `provider:${string}`;

export interface CallerView {
  readonly caller: PolicyCaller;
  /** The end user's id, or null for any other caller. */
  readonly user: string | null;
  /** As operations see it: a client's id, `user:<id>` or `anonymous:<address>`. */
  readonly principal: string;
  readonly now: number;
}

export interface PolicyView<Value = unknown, Data = unknown> extends CallerView {
  /** The object. A change must pass with its earlier value here, and again with its later one. */
  readonly value: Value;
  /** What the type's `lookups` found before the request. */
  readonly data: Data;
  /** The same objects as the request leaves them. */
  readonly dataAfter: Data;
}

export interface ChangePolicyView<Value = unknown, Data = unknown> extends PolicyView<Value, Data> {
  readonly before: Value;
  readonly after: Value;
  /** The top-level fields that differ. */
  readonly changed: readonly (keyof Value & string)[];
}

/** What the rule of an effect sees. */
export interface EffectRuleView<Contract extends ContractDefinition = ContractDefinition, Payload = unknown>
  extends CallerView {
  readonly payload: Payload;
  /** When it is due, in milliseconds since 1970. */
  readonly at: number;
  /** The objects of the request and of its lookups, as it found them and as it leaves them. */
  readonly before: ObjectsView<Contract>;
  readonly after: ObjectsView<Contract>;
  /** The names of the objects that the request creates, changes or deletes. */
  readonly written: readonly string[];
  /** All effects of the request, including this one. */
  readonly effects: readonly EmittedEffect<Contract>[];
}

/** The rule `true` allows everybody whom an operation admits. */
type Rule<View> = true | ((view: View) => boolean);

/** An action that has no rule is denied. */
export interface Policy<Value = unknown, Data = unknown> {
  readonly read?: Rule<PolicyView<Value, Data>>;
  readonly create?: Rule<PolicyView<Value, Data>>;
  readonly change?: Rule<ChangePolicyView<Value, Data>>;
  readonly delete?: Rule<PolicyView<Value, Data>>;
  /** `report` lets violations pass, and opens an incident. Default: `enforce`. */
  readonly mode?: PolicyMode;
}

type Found<Contract extends ContractDefinition, Template> = Template extends `${infer Type}/${string}`
  ? Type extends ObjectType<Contract>
    ? ValueOf<Contract, Type> | null
    : never
  : never;

type LookupsOf<
  Contract extends ContractDefinition,
  Type extends ObjectType<Contract>,
> = Contract["objects"][Type] extends { readonly lookups: infer Lookups }
  ? { readonly [Name in keyof Lookups]: Found<Contract, Lookups[Name]> }
  : unknown;

/** The view of a rule, for one that is written outside `$policies`. */
export type PolicyViewOf<Contract extends ContractDefinition, Type extends ObjectType<Contract>> = PolicyView<
  ValueOf<Contract, Type>,
  LookupsOf<Contract, Type>
>;

export interface HasPolicies<Contract extends ContractDefinition> {
  /** By object type: who may read, create, change and delete its objects, whichever operation does it. `"open"`: everybody. */
  readonly $policies?: {
    readonly [Type in ObjectType<Contract>]?: Policy<ValueOf<Contract, Type>, LookupsOf<Contract, Type>> | "open";
  };
  /** By effect: who may cause it, and with which change. `"open"`: every operation that declares it. */
  readonly $effects?: {
    readonly [Name in EffectName<Contract>]?:
      | "open"
      | ((view: EffectRuleView<Contract, PayloadOf<Contract, Name>>) => boolean);
  };
  /** By name: invariants across objects, such as `conserves()` and `counts()`, which every change must keep. */
  readonly $across?: Readonly<Record<string, Check<AcceptanceView<Contract>>>>;
}
