/** Invariants of object types (docs/develop/invariants.md). Predicates are in acceptance.ts, and the others in the contract. */
import type { Scalar } from "../data/indexes/index-entries.ts";

/** By field: the value that it must have, or a list of such values. */
export type ConditionDefinition = Readonly<Record<string, Scalar | readonly Scalar[]>>;

export type Condition = Readonly<Record<string, readonly Scalar[]>>;

export interface Transitions {
  /** The values that a new object may have. Default: any. */
  readonly initial?: readonly Scalar[];
  /** By value: those that may replace it. A value that is not listed is final. */
  readonly next: Readonly<Record<string, readonly Scalar[]>>;
}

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

export interface InvariantsContract extends Omit<InvariantsDefinition, "noOverlap"> {
  /** Added by the bundler: by name, a digest of each predicate's text. */
  readonly predicates?: Readonly<Record<string, string>>;
  /** Added by the bundler: the same for each `counts()` across objects that has its rows or its counters in this type. */
  readonly counters?: Readonly<Record<string, string>>;
  /** Added by the bundler: a digest of the code of both, with the helpers and constants that it uses. */
  readonly invariantCode?: string;
  /** Set by a deployment: the last build that checked the stored objects. Requests of earlier versions must not run any more. */
  readonly checkedAt?: number;
}

/** Marks the index of a `noOverlap` entry. Its `order` fields are the start and the end, and no query uses it. */
export interface Exclusion {
  readonly name: string;
  readonly inclusive: boolean;
  readonly where: Condition;
}

/** By object type and name. */
export type Predicates = Readonly<Record<string, Readonly<Record<string, (value: unknown) => unknown>>>>;
