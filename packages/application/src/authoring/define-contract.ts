/**
 * The API for writing a contract: zod schemas and plain data. `defineContract` only infers the types. Validation
 * happens at bundling (compile-contract.ts), where errors can name the operation and field.
 */
import type { z } from "zod";
import type {
  ConfidentialField,
  DeclaredMode,
  FilterValue,
  GenesisObject,
  IndexContract,
  RefusalContract,
  Scalar,
} from "../model/contract/contract-json.ts";
import type { EffectAllowances } from "../model/contract/effect-contract.ts";
import type { CorsContract, ErrorsContract, OperationRoute } from "../model/contract/http-contract.ts";
import type { Transitions } from "../model/contract/invariant-contract.ts";
import type { AccountContract, UsersDefinition } from "../model/contract/users-contract.ts";
import type { EffectDefinition } from "./effect-types.ts";
import type { GuardDefinition, PreconditionRefusal } from "./guard-types.ts";

export interface UniqueDefinition {
  readonly fields: readonly string[];
  /** Only objects whose fields have this value, or one of these, are compared. */
  readonly where?: ConditionDefinition;
  /** For clients and `onConflict`. Default: the fields, joined with `+`. */
  readonly name?: string;
}

export interface ObjectDefinition extends InvariantsDefinition {
  readonly title?: string;
  readonly schema: z.ZodType;
  /** Parts of the key after `type/`: `{customer}`, `{branch}/{teller}`. */
  readonly key: string;
  /** Name of the part of the key that correlates objects; default: the first. */
  readonly correlation?: string;
  readonly confidential?: readonly ConfidentialField[];
  /** Fields, or paths such as `address.street`, that are masked for operators. Unlike confidential ones, they never make a request fail. */
  readonly sensitive?: readonly string[];
  /** The past values of a deleted object stay, although the type has sensitive or confidential fields or belongs to an account. */
  readonly keepHistory?: boolean;
  /** Version of the schema, from 1. */
  readonly version?: number;
  /** By name. Objects are grouped by the `by` fields and sorted by the `order` fields (`-field`: descending). */
  readonly indexes?: Readonly<Record<string, Partial<IndexContract>>>;
  /** The upgrade to `version` changes indexed or unique values, although `app check` does not notice it. */
  readonly reindex?: boolean;
  /** Lists of fields whose values no two objects may share: `[["email"], ["team", "name"]]`. An entry may also be an object. */
  readonly unique?: readonly (readonly string[] | UniqueDefinition)[];
  /** By name: the objects that its policy sees, such as `"member/{tenant}/{$user}"`. Paths lead into its key and its fields. */
  readonly lookups?: Readonly<Record<string, string>>;
  /** Lets references and `{$new}` name its objects. A type with indexes or unique fields is always linked. */
  readonly linked?: boolean;
  /** Lets its keys hold any text; build names with `objectName()`. Keys of linked types always may. */
  readonly anyKey?: boolean;
  /** Needed only when an earlier version deleted objects of this type and no operation of this version does. */
  readonly deletable?: boolean;
}

/** Has exactly one of `object`, `find`, `query` and `distinct`. */
export interface AccessDefinition {
  /** A name template: `account/{from}`, `user/{$user}`, `user/{page[].author}`. */
  readonly object?: string;
  /** An object type: the object whose unique fields are as `where` says; with `[]` in a path, one for each item. */
  readonly find?: string;
  /** An object type: one page of an index. */
  readonly query?: string;
  /** An object type: the different values of `field`. */
  readonly distinct?: string;
  /** Required with `object`; otherwise the default is `read`. */
  readonly mode?: DeclaredMode;
  /** Names the result for later entries, `context.data` and `view.data`. */
  readonly as?: string;
  /** With `object` or `find`: the refusal to answer with if there is no such object. The result is then never null. */
  readonly orRefuse?: string;
  /** The only fields that the operation sees. No policy checks who reads them. `true` is for a type without fields. */
  readonly internal?: readonly string[] | boolean;
  /** By field that the type's `lookups` use: the value that the operation gives it. Default: the input's field of that name. */
  readonly sets?: Readonly<Record<string, FilterValue>>;
  /** The entry applies only when, or unless, this optional input field is present: `"{author}"`. */
  readonly when?: string;
  readonly unless?: string;
  /** A list of constants is only for a `find` that repeats the `where` of a unique entry. */
  readonly where?: Readonly<Record<string, FilterValue | readonly FilterValue[]>>;
  /** Chooses between indexes with the same `by` fields. */
  readonly order?: readonly string[];
  /** Instead of `order`: a field of the input, `"{sort}"`, whose value names one of `orders`. The first is the default. */
  readonly sort?: string;
  readonly orders?: Readonly<Record<string, readonly string[]>>;
  readonly limit?: number | string;
  readonly offset?: number | string;
  /** The `next` cursor of the page before. */
  readonly after?: string;
  /** Inclusive bounds of the first `order` field. */
  readonly min?: FilterValue;
  readonly max?: FilterValue;
  /** Exclusive bounds, instead of `min` and `max`. */
  readonly above?: FilterValue;
  readonly below?: FilterValue;
  /** Also count all rows that match. */
  readonly count?: boolean;
  /** Also total these fields over all rows that match. The index must list them under `sum`. */
  readonly sum?: readonly string[];
  readonly field?: string;
  /** With `distinct` and `limit`, instead of `after`: the first values are enough. */
  readonly truncate?: boolean;
  /** Default false. */
  readonly complete?: boolean;
}

export interface OperationDefinition {
  readonly title: string;
  readonly description?: string;
  readonly input: z.ZodType;
  /** Fields or paths of the input to mask, besides those with the name of a masked field of an object. */
  readonly sensitive?: readonly string[];
  readonly output: z.ZodType;
  readonly access: readonly AccessDefinition[];
  /** Default false. */
  readonly readOnly?: boolean;
  /** Its refusals and its reply are computed by acceptance.ts, and its handler only writes. Default: the contract's. */
  readonly derived?: boolean;
  readonly deadlineMs?: number;
  /** CPU time of one request with all its threads; default: one and a half times its deadline. */
  readonly cpuMs?: number;
  /** What happens to a quarantined request; default `reject`. */
  readonly onQuarantine?: "reject" | "hold";
  /** With `hold`: the hold time in milliseconds; default one hour. */
  readonly holdMs?: number;
  /** Client roles. In a contract with `users`, "anonymous" admits everybody and "user" every end user. */
  readonly allow?: readonly string[];
  /** One of the contract's `guards`. In a contract with `users`, `allow` then defaults to ["user"]. */
  readonly guard?: string;
  readonly account?: AccountContract;
  readonly route?: OperationRoute;
  /** The effects it may emit, and how many of each in one request. */
  readonly effects?: EffectAllowances;
  readonly home?: string;
  readonly refusals?: Readonly<Record<string, RefusalContract>>;
  /** By constraint, such as `"user.email"`: the refusal that the client gets in place of the 409. It needs no predicate. */
  readonly onConflict?: Readonly<Record<`${string}.${string}`, string>>;
}

export interface ContractDefinition {
  readonly name: string;
  readonly title: string;
  readonly version: number;
  /** Gives the application end users. */
  readonly users?: UsersDefinition;
  /** Origins whose pages may call the service from a browser. */
  readonly cors?: CorsContract;
  readonly errors?: ErrorsContract;
  /** The default of every operation's `derived`. */
  readonly derived?: boolean;
  /** Refusals that guards, `orRefuse` and `onConflict` may name in any operation. */
  readonly refusals?: Readonly<Record<string, RefusalContract>>;
  readonly guards?: Readonly<Record<string, GuardDefinition>>;
  readonly objects: Readonly<Record<string, ObjectDefinition>>;
  readonly operations: Readonly<Record<string, OperationDefinition>>;
  /** Mail, webhooks, calls and scheduled operations, by name. */
  readonly effects?: Readonly<Record<string, EffectDefinition>>;
  /** The initial objects; a function is called once, at bundling. */
  readonly genesis?: readonly GenesisObject[] | (() => readonly GenesisObject[]);
}

/** Returns the definition as it is, with its literal types kept for `execution.ts` and `acceptance.ts`. */
export const defineContract = <const Definition extends ContractDefinition>(definition: Definition): Definition =>
  definition;

/** Names of the operations of a contract. */
export type OperationName<Contract extends ContractDefinition> = keyof Contract["operations"] & string;
/** Object types of a contract. */
export type ObjectType<Contract extends ContractDefinition> = keyof Contract["objects"] & string;

/** The parsed input of an operation. */
export type InputOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> = z.output<
  Contract["operations"][Name]["input"]
>;
/** The reply of an operation when it was not refused. */
export type OutputOf<Contract extends ContractDefinition, Name extends OperationName<Contract>> = z.output<
  Contract["operations"][Name]["output"]
>;
/** The value of an object of a type. */
export type ValueOf<Contract extends ContractDefinition, Type extends ObjectType<Contract>> = z.output<
  Contract["objects"][Type]["schema"]
>;
/** Names of the refusals of an operation, including those of its guard, lookups and conflicts. */
export type RefusalName<Contract extends ContractDefinition, Name extends OperationName<Contract>> =
  | (Contract["operations"][Name] extends { readonly refusals: infer Refusals } ? keyof Refusals & string : never)
  | PreconditionRefusal<Contract, Name>
  | ConflictRefusal<Contract, Name>;
/** The refusals that an operation's `onConflict` names. */
export type ConflictRefusal<
  Contract extends ContractDefinition,
  Name extends OperationName<Contract>,
> = Contract["operations"][Name] extends { readonly onConflict: infer Mapping }
  ? Mapping[keyof Mapping] & string
  : never;

/** By field: the value that it must have, or a list of such values. */
export type ConditionDefinition = Readonly<Record<string, Scalar | readonly Scalar[]>>;

export interface NoOverlapDefinition {
  /** Only objects that agree in these fields are compared. One in which any of them is null is exempt. */
  readonly by?: readonly string[];
  /** The fields with the start and the end. Null means unbounded. */
  readonly range: readonly [start: string, end: string];
  /** The end belongs to the range, like the last day of a holiday. */
  readonly inclusive?: boolean;
  /** Only objects whose fields have this value, or one of these, are compared. */
  readonly where?: ConditionDefinition;
}

export interface InvariantsDefinition {
  /** Fields that keep the value with which their object was created. */
  readonly immutable?: readonly string[];
  /** By field. */
  readonly transitions?: Readonly<Record<string, Transitions>>;
  /** By name: ranges that must not overlap. */
  readonly noOverlap?: Readonly<Record<string, NoOverlapDefinition>>;
}
