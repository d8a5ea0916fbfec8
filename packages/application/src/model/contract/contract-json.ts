/**
 * An application's contract as plain JSON, which the regulator, replicas, masters and console read. It contains no
 * code, so no trusted process evaluates the developer's contract.ts. It defines what each operation may access and the
 * schemas of inputs, outputs and objects. What a correct reply is, acceptance.ts defines.
 */

import type { EffectAllowances, EffectContract } from "./effect-contract.ts";
import type { CorsContract, ErrorsContract, OperationRoute } from "./http-contract.ts";
import type { Condition, Exclusion, InvariantsContract } from "./invariant-contract.ts";
import type { PolicyContract } from "./policy-contract.ts";
import type { SerializedSchema } from "./serialized-schema.ts";
import type { AccountContract, SecretsContract, StoredAddress, UsersContract } from "./users-contract.ts";

export type { OperationRoute };

/** JSON Schema, draft 2020-12, as zod 4 generates it. Used for documentation and version comparison. */
export type JsonSchema = Readonly<Record<string, unknown>>;

/** What an operation may do with an object it names: `write` replaces an existing one, `create` makes an absent one. */
export type AccessMode = "read" | "write" | "create";

/** In an access list there is also `upsert`, which creates or replaces, and `delete`. */
export type DeclaredMode = AccessMode | "upsert" | "delete";

/** A constant, or a path in braces: into the input, into an earlier result, or `{$user}`, `{$new}`, `{$now}`. */
export type FilterValue = string | number | boolean | null;

/** How the values of a field compare. `plain`: strings by code point. The others: by the time that they stand for. */
export type CollationName = "plain" | "time" | "zoned-time";

export interface DistinctContract {
  readonly index: string;
  readonly limit: number;
  readonly after?: string;
  /** More values than `limit` are an error. */
  readonly whole?: true;
  /** The author wants only the first values. */
  readonly truncate?: true;
}

export interface QueryOrder {
  readonly order: readonly string[];
  /** One for each `order` field. */
  readonly collations: readonly CollationName[];
}

export interface QueryContract extends QueryOrder {
  readonly where: Readonly<Record<string, FilterValue>>;
  /** A field of the input that chooses one of `orders`. Without a value, `order` applies. */
  readonly sort?: string;
  readonly orders?: Readonly<Record<string, QueryOrder>>;
  readonly sum?: readonly string[];
  readonly limit?: number | string;
  readonly offset?: number | string;
  readonly after?: string;
  readonly min?: FilterValue;
  readonly max?: FilterValue;
  /** The bounds that do not match themselves. */
  readonly exclusive?: { readonly min: boolean; readonly max: boolean };
  readonly count?: boolean;
  /** It asks for no page, so it gets all rows or fails. */
  readonly whole?: true;
}

/** Objects with equal `by` fields form a group, sorted by the `order` fields (`-field`: descending) and then by key. */
export interface IndexContract {
  readonly by: readonly string[];
  readonly order: readonly string[];
  /** Integer fields whose total is kept for each group. */
  readonly sum?: readonly string[];
  /** No query counts its groups, so their sizes are not stored. */
  readonly uncounted?: true;
  /** Added by the bundler: only derived reads query it, so each replica keeps it itself and its pages are no objects. */
  readonly local?: true;
  readonly exclusion?: Exclusion;
}

/** One line of an operation's access list. */
export interface AccessTemplate {
  /** Object name with fields of the input in braces: `account/{from}`, `account/{lines[].account}`. For a lookup or query: `type/*`. */
  readonly object: string;
  readonly mode: DeclaredMode;
  /** A successful request must really read (mode read) or write (write, create) every object named (drills A15, A38). */
  readonly complete: boolean;
  /** The name of its result. This field and the following ones occur only in scoped operations. */
  readonly as?: string;
  readonly when?: string;
  readonly unless?: string;
  /** `partial` names an entry of `partialUnique`, whose condition is left out of `where`. */
  readonly find?: Pick<QueryContract, "where"> & { readonly partial?: string };
  readonly query?: QueryContract;
  readonly distinct?: DistinctContract;
  /** The caller need not be allowed to read what it names. */
  readonly internal?: true;
  /** With `internal`: the only fields that the operation's code sees. Absent: all. */
  readonly exposes?: readonly string[];
  /** By field that the type's lookups use: the value that the operation gives it. */
  readonly sets?: Readonly<Record<string, FilterValue>>;
  /** Only in built-in operations: it names the objects of its type that `input.objects` lists by their stored names. */
  readonly listed?: true;
}

/** A business refusal: a normal reply, always the same problem document, proved by the acceptance test. */
export interface RefusalContract {
  /** 4xx HTTP status. */
  readonly status: number;
  readonly title: string;
  readonly detail: string;
  /** On the operation's route this JSON value is sent instead of the problem document. */
  readonly body?: unknown;
}

export interface OperationContract {
  readonly name: string;
  /** Human-readable title, with input fields in braces: `Transfer {amount} cents from {from} to {to}`. */
  readonly title: string;
  readonly description: string;
  readonly input: JsonSchema;
  readonly output: JsonSchema;
  /** The schemas that validate inputs and replies. They are absent only while the compiler reports an invalid one. */
  readonly rules?: { readonly input: SerializedSchema; readonly output: SerializedSchema };
  readonly access: readonly AccessTemplate[];
  /** Its access list is more than templates over the input: engine/scope/scope.ts evaluates it, and all of it is read. */
  readonly scoped?: true;
  /** Its refusals and its reply are computed by acceptance.ts. */
  readonly derived?: true;
  /** Its guard and its entries with `orRefuse`, in the order in which they are tested. */
  readonly preconditions?: readonly Precondition[];
  /** Only in built-in operations: name prefixes of the index objects that it writes. */
  readonly indexPrefixes?: readonly string[];
  /** Only in built-in operations: it runs with all object clusters in one domain. */
  readonly spansClusters?: true;
  readonly readOnly: boolean;
  readonly deadlineMs: number;
  /** CPU time of one request with all its threads; absent: one and a half times its deadline. */
  readonly cpuMs?: number;
  readonly onQuarantine: "reject" | "hold";
  /** With `hold`: the hold time in milliseconds. */
  readonly holdMs?: number;
  /** The roles that may call it; empty allows any client with a key. */
  readonly allow: readonly string[];
  readonly account?: AccountContract;
  /** Present if it can change an address to which codes are mailed. */
  readonly addresses?: readonly StoredAddress[];
  /** Absent when the input has no `secret()` field. */
  readonly secrets?: SecretsContract;
  /** Fields of the input that are masked for operators. */
  readonly sensitive?: readonly string[];
  readonly route: OperationRoute | null;
  /** Template of the object whose object cluster keeps the request record; null: the lowest cluster accessed (docs/internals/protocol.md §3). */
  readonly home: string | null;
  /** Absent: it emits none. */
  readonly effects?: EffectAllowances;
  /** By name. */
  readonly refusals: Readonly<Record<string, RefusalContract>>;
  /** By `type.constraint`: the refusal that the client gets for that conflict. */
  readonly onConflict?: Readonly<Record<string, string>>;
}

/** A string field of an object that only operations naming that object may see (drill A12). */
export interface ConfidentialField {
  readonly field: string;
  readonly visibleTo: "naming-operations";
}

/** A unique entry that applies only to the objects that meet its condition. */
export interface PartialUnique {
  readonly name: string;
  readonly fields: readonly string[];
  readonly where: Condition;
}

export interface ObjectContract extends InvariantsContract {
  readonly type: string;
  readonly title: string;
  readonly version: number;
  /** Parts of the key after `type/`: `{customer}` or `{branch}/{teller}`. */
  readonly key: string;
  /** The part of the key that is hashed to an object cluster; objects with equal parts are co-located. */
  readonly correlation: string;
  readonly schema: JsonSchema;
  /** The schema that validates values. It is absent only while the compiler reports an invalid one. */
  readonly rules?: SerializedSchema;
  readonly confidential: readonly ConfidentialField[];
  /** Fields that are masked for operators, and not searched for. */
  readonly sensitive?: readonly string[];
  /** By the name under which each is stored. One that a deployment built ends in `~` and the number of that build. */
  readonly indexes?: Readonly<Record<string, IndexContract>>;
  /** Lists of fields whose values no two objects may share. */
  readonly unique?: readonly (readonly string[])[];
  /** The names that the contract gives to entries of `unique`, by their fields joined with `+`. */
  readonly uniqueLabels?: Readonly<Record<string, string>>;
  readonly partialUnique?: readonly PartialUnique[];
  /** The stored names of the unique entries that a deployment built, by their ids (unique-entries.ts). */
  readonly uniqueNames?: Readonly<Record<string, string>>;
  /** By number: builds that indexed upgraded values, with the schema version of that time (engine/indexes/stored-names.ts). */
  readonly recordedBuilds?: Readonly<Record<string, number>>;
  /** By schema version: the indexed fields that the upgrade to it changes. */
  readonly upgradedFields?: Readonly<Record<string, readonly string[]>>;
  /** Set by a deployment: older schema versions would misread objects of this one, so their requests must not run any more. */
  readonly convertedAt?: number;
  /** By name: templates of the objects that its policy sees. */
  readonly lookups?: Readonly<Record<string, string>>;
  /** Added by the bundler. */
  readonly policy?: PolicyContract;
  /** Added by the bundler: a field that an upgrade changes, although lookups or references read it as it is stored. */
  readonly movedReference?: { readonly version: number; readonly field: string };
  /** Its objects are in the one object cluster that queries and references can reach. */
  readonly linked?: true;
  /** Its keys may contain any string, escaped. Keys of linked types always may. */
  readonly anyKey?: true;
  readonly deletable?: true;
  /** Deleting one of its objects erases nothing. */
  readonly keepHistory?: true;
}

/** One object of the initial state. */
export interface GenesisObject {
  readonly object: string;
  readonly value: unknown;
}

/** What an operation's acceptance test is made of, counted at bundling. */
export interface OperationStrength {
  /** Counts by kind: `change`, `conserves`, `only-changes`, `unchanged`, `must`, and `custom` for hand-written functions. */
  readonly combinators: Readonly<Record<string, number>>;
  /** Refusals with a predicate. */
  readonly refusals: number;
  /** A digest of the text of its guard's predicate. */
  readonly guard?: string;
}

export interface ContractJson {
  readonly format: 1;
  /** Kebab-case name of the application. */
  readonly name: string;
  readonly title: string;
  readonly version: number;
  /** Present when the application has end users. */
  readonly users?: UsersContract;
  readonly cors?: CorsContract;
  readonly errors?: ErrorsContract;
  /** By object type. */
  readonly objects: Readonly<Record<string, ObjectContract>>;
  /** By operation name. */
  readonly operations: Readonly<Record<string, OperationContract>>;
  /** By effect name; absent in a contract without effects. */
  readonly effects?: Readonly<Record<string, EffectContract>>;
  readonly genesis: readonly GenesisObject[];
  /** By operation name; added by the bundler, which alone sees contract and acceptance tests together. */
  readonly strength?: Readonly<Record<string, OperationStrength>>;
  /** Added by the bundler: the operations that have a `change` and no handler. */
  readonly withoutHandler?: readonly string[];
  /** Added by the bundler: by name, the types of each invariant across objects; none if it is checked on every change. */
  readonly across?: Readonly<Record<string, readonly string[]>>;
  /** Added by the bundler: by name, a digest of the text of each. */
  readonly acrossDigests?: Readonly<Record<string, string>>;
  /** Added by the bundler: by effect, `all` or a digest of the text of its rule. */
  readonly effectRules?: Readonly<Record<string, string>>;
  /** Added by the bundler, from the code of acceptance.ts and its helpers. */
  readonly acceptanceCode?: {
    /** Its strings and numbers, if a policy has to decide a count or a total. */
    readonly literals?: readonly (string | number)[];
    /** The functions that are async or use promises. */
    readonly asynchronous: readonly { readonly file: string; readonly name: string }[];
  };
  /** Added by the bundler: the invariants across objects whose counters are wrong in the genesis. */
  readonly miscountedGenesis?: readonly string[];
  /** In a bundle that the manager derived: the hash of the uploaded one (ADR 0046). */
  readonly source?: string;
  /** Only in the bundle that carries out a change of indexes: the number of that build. */
  readonly indexBuild?: number;
}

/** The operation of that name, or undefined; safe for names that a client chose (`constructor`, `__proto__`). */
export function operationOf(contract: ContractJson, name: string): OperationContract | undefined {
  return Object.hasOwn(contract.operations, name) ? contract.operations[name] : undefined;
}

/** The contract of the type of an object named `type/key`, or undefined. */
export function objectContractOf(contract: ContractJson, object: string): ObjectContract | undefined {
  const slash = object.indexOf("/");
  if (slash <= 0) return undefined;
  const type = object.slice(0, slash);
  return Object.hasOwn(contract.objects, type) ? contract.objects[type] : undefined;
}

export type Scalar = string | number | boolean | null;

/** Of a bundled contract. */
export const hasPolicies = ({ objects, across, effectRules }: ContractJson): boolean =>
  (across ?? effectRules) !== undefined || Object.values(objects).some(({ policy }) => policy);

/** The request is refused unless this named result exists, or this guard admits it. */
export type Precondition = { readonly refusal: string } & ({ readonly result: string } | { readonly guard: string });
