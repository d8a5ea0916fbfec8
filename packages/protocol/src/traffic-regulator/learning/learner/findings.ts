/** The state that the learner's steps share, and what they find out about each guilty field. */
import type { Condition, FieldPath, StoredField } from "@redoubt/shared";
import { graft, type Place, withValue } from "./json.ts";
import type { Oracle } from "./oracle.ts";
import type { Traffic } from "./traffic.ts";

/** What the contract says about the attacked operation. */
export interface OperationFacts {
  /** The objects that an input names, in any form that is equal for equal objects. */
  objectsOf(inputText: string): string;
  /** The names of the fields that the input's schema declares, at any depth. */
  readonly declaredFields: readonly string[];
  /** The fields of the objects that the operation may write. */
  readonly storedFields: readonly StoredField[];
  /** The paths of secret fields, such as `cards[].number`. Their values are digests, so nothing is learned about them. */
  readonly secretFields?: readonly string[];
  /** The input as handlers and signatures see it. */
  normalise?(inputText: string): string;
}

export type Clause = readonly Condition[];

export interface Study extends OperationFacts {
  readonly attacker: string;
  readonly oracle: Oracle;
  readonly traffic: Traffic;
  /** The clauses of the operation's confirmed signatures. */
  readonly known: readonly Clause[];
  isSecret(place: Place): boolean;
  normalInput(input: unknown): unknown;
  /** The attack as reduced so far. It always fails. */
  input: unknown;
  /** Fields for which the attack also works with a name that nobody has used yet. */
  readonly fresh: Place[];
}

/** Turns another caller's verified input into one that satisfies a condition. `other` is a third caller's input. */
export type Transplant = (input: unknown, other: unknown) => unknown;

/** A condition that the attacker's probes support, with examples for trying it on other callers. */
export interface Claim {
  readonly condition: Condition;
  readonly examples: readonly Transplant[];
}

export interface Finding {
  readonly place: Place;
  /** Broadest first. The first that holds for other callers too is enforced. */
  readonly claims: readonly Claim[];
  /** Other forms of the same attack. Each is confirmed by itself. */
  readonly siblings?: readonly Claim[];
  /** The attack's own value. It is tried only if no other confirmed claim matches the attack. */
  readonly verbatim?: Claim;
  /** Guesses for the suspect lane. Of each list, the first that is rare in verified traffic is used, or else the last. */
  readonly guesses: readonly (readonly Condition[])[];
  /** Further guesses, which are used only if they are rare. */
  readonly hints?: readonly Condition[];
  /** The field only selects stored data, and the fault is in that data. */
  readonly isStateful?: boolean;
}

export const broadestOf = ({ claims, guesses }: Finding): Condition | undefined =>
  claims[0]?.condition ?? guesses[0]?.at(-1);

/** A field under study. `path` is its place with wildcards wherever names were found not to matter. */
export interface Field {
  readonly place: Place;
  readonly path: FieldPath;
}

/** Examples that put these values into a field. */
export const examplesOf = ({ input }: Study, place: Place, values: readonly unknown[]): Transplant[] =>
  values.map((value) => (target) => graft(target, withValue(input, place, value), place));
