/** Policies of object types (docs/develop/policies.md). Their rules are in acceptance.ts, and their lookups in the contract. */
import type { AcceptanceView, ObjectsView } from "../acceptance/acceptance-view.ts";
import type { Check } from "../acceptance/define-acceptance.ts";
import type { ContractDefinition, ObjectType, ValueOf } from "../contract/define-contract.ts";
import type { EffectName, EmittedEffect, PayloadOf } from "../effects/effect-contract.ts";

export const POLICY_ACTIONS = ["read", "create", "change", "delete"] as const;
export type PolicyAction = (typeof POLICY_ACTIONS)[number];
export type PolicyMode = "enforce" | "report";

/** After the colon stands a client's ID, or the name of the operation that was scheduled or that got the provider's event. */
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

/** `true` allows everybody whom an operation admits. */
type Rule<View> = true | ((view: View) => boolean);

/** What has no rule is denied. */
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

/** All three, without their contract's types. */
export interface Policies {
  readonly byType: Readonly<Record<string, Policy>>;
  readonly effects: Readonly<Record<string, "open" | ((view: EffectRuleView) => boolean)>>;
  readonly across: Readonly<Record<string, Check<AcceptanceView>>>;
}

export interface PolicyContract {
  readonly mode: PolicyMode;
  /** For each action that has a rule: `all`, or a digest of the rule's text. */
  readonly rules: Readonly<Partial<Record<PolicyAction, string>>>;
}

/** The rows that a count, a sum or `distinct` covers: those of a type whose fields have one of these values each. */
export interface Total {
  readonly type: string;
  readonly where: readonly (readonly [field: string, values: readonly unknown[]])[];
}

/** What policies need to know of a request's scope. */
export interface PolicyScope {
  /** The objects that only `internal` entries name. */
  readonly internal: ReadonlySet<string>;
  /** For those of them whose entries name fields: the only ones that the operation sees. */
  readonly exposed?: ReadonlyMap<string, readonly string[]> | undefined;
  /** The objects that only the lookups of types name. The operation's code does not see them. */
  readonly lookups: ReadonlySet<string>;
  readonly totals: readonly Total[];
}

export interface Violation {
  /** `type.action`, or the name of an invariant across objects. */
  readonly rule: string;
  /** It names the rule, the caller and the object, and quotes no value. */
  readonly detail: string;
}

/** What is noted for administrators about a request that passes. */
export interface PolicyNotes {
  /** Its first violation of a policy that only reports. */
  reported?: Violation;
  /** It was refused as if an object of this type were absent, because its caller may not read it. */
  unreadable?: string;
}
