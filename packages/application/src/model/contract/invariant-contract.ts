/** Invariants of object types (docs/develop/invariants.md). Predicates are in acceptance.ts, and the others in the contract. */
import type { Scalar } from "./contract-json.ts";

export type Condition = Readonly<Record<string, readonly Scalar[]>>;

export interface Transitions {
  /** The values that a new object may have. Default: any. */
  readonly initial?: readonly Scalar[];
  /** By value: those that may replace it. A value that is not listed is final. */
  readonly next: Readonly<Record<string, readonly Scalar[]>>;
}

export interface InvariantsContract {
  readonly immutable?: readonly string[];
  /** The allowed changes of each field that has any. */
  readonly transitions?: Readonly<Record<string, Transitions>>;
  /** Added by the bundler: by name, a digest of each predicate's text. */
  readonly predicates?: Readonly<Record<string, string>>;
  /** Added by the bundler: a digest of each `counts()` across objects whose rows or counters are of this type. */
  readonly counters?: Readonly<Record<string, string>>;
  /** Added by the bundler: a digest of the code of the predicates and counters, with their helpers and constants. */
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
