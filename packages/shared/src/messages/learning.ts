/** Signatures that the traffic regulator learns from attacks, and the manager's questions about them (docs/security/learning.md). */
import type { RequestId } from "../ids.ts";

/**
 * A key, or a wildcard: any `item` of an array, any `key` of an object, any number of nested `objects`, or any `depth`
 * of objects and arrays. The last two also match no step at all.
 */
export type PathStep = string | { readonly any: "item" | "key" | "objects" | "depth" };
export type FieldPath = readonly PathStep[];

export type CharacterClass = "any" | "digit" | "lower" | "letter" | "word" | "name" | "blank" | "symbol" | "non-word";

/** A literal, a literal that is repeated at least `min` times, one of several, or at least `min` characters of a class. */
export type TextPart =
  | { readonly text: string; readonly min?: number }
  | { readonly oneOf: readonly string[]; readonly min?: never }
  | { readonly characters: CharacterClass; readonly min: number };

/** In the order in which they are applied. */
export const textDecodings = ["percent", "double-percent", "html", "unicode", "backslash"] as const;
export type TextDecoding = (typeof textDecodings)[number];

export interface TextPattern {
  /** Adjacent to each other. */
  readonly parts: readonly TextPart[];
  readonly atStart?: boolean;
  readonly atEnd?: boolean;
  /** No letter, digit or underscore precedes the match. */
  readonly atWordStart?: boolean;
  /** None follows it. */
  readonly atWordEnd?: boolean;
  readonly ignoreCase?: boolean;
  /** A harmless sequence, such as an escaped character. It is replaced with an ordinary letter before matching. */
  readonly except?: string;
  /** The pattern matches the text as it was sent, or after these decodings. */
  readonly decodings?: readonly TextDecoding[];
}

export type JsonType = "null" | "boolean" | "number" | "string" | "array" | "object";

export interface StoredField {
  readonly name: string;
  readonly type: "string" | "number" | "boolean";
}

/** Holds if any value at `path` satisfies it; `absent` holds if there is none. */
export type Condition = { readonly path: FieldPath } & (
  | { readonly kind: "present" | "absent" }
  | { readonly kind: "type"; readonly type: JsonType }
  | { readonly kind: "equals"; readonly value: string | number | boolean | null }
  /** Bounds are inclusive. */
  | { readonly kind: "range"; readonly min?: number; readonly max?: number; readonly isFraction?: boolean }
  /** `length`: of a string, an array, or the keys of an object. `depth`: levels of nesting. */
  | { readonly kind: "length" | "depth"; readonly min: number }
  | ({ readonly kind: "text" } & TextPattern)
  | { readonly kind: "unknown-field"; readonly known: readonly string[] }
  /** The value is not the caller's name or, with `isPart`, does not contain it. */
  | { readonly kind: "other-caller"; readonly isPart: boolean }
  /** The caller is none of these principals, who have had such requests verified. The path is empty. */
  | { readonly kind: "unknown-caller"; readonly known: readonly string[] }
  /** Another value, at `other`, is equal. With the same path, an array has a duplicate. */
  | { readonly kind: "same"; readonly other: FieldPath }
);

/** Matches a request to the operation if all conditions of any one clause hold. */
export interface SignaturePattern {
  readonly operation: string;
  readonly anyOf: readonly (readonly Condition[])[];
}

/** Strongest first: reject, run in the suspect lane, only count, ignore. */
export const learnedModes = ["enforce", "suspect", "count", "off"] as const;
export type LearnedMode = (typeof learnedModes)[number];

export interface LearnedSignature {
  readonly id: string;
  readonly pattern: SignaturePattern;
  readonly mode: LearnedMode;
  /** Why it has this mode. */
  readonly reason: string;
  /** Matching requests of other callers failed in shadow runs too. Only such a signature can be enforced. */
  readonly isConfirmed: boolean;
  /** It also matches ordinary verified traffic. */
  readonly isBroad: boolean;
  /** The attack that it was learned from, and the check that the attack failed. */
  readonly requestId: RequestId;
  readonly check: string;
  /** The newest version under which the attack is known to fail. Under any other, the signature rejects nothing. */
  readonly applicationVersion: string;
  /** Milliseconds since 1970. */
  readonly learnedAt: number;
  readonly expiresAt: number;
}

export interface SignatureHits {
  readonly hits: number;
  /** Milliseconds since 1970; 0: never. */
  readonly lastHitAt: number;
}

export interface GuiltyField {
  /** A JSON pointer into the reduced input. */
  readonly pointer: string;
  readonly reason: string;
}

/** The progress and result of learning from one quarantined request. Times are milliseconds since 1970. */
export interface LearningReport {
  readonly requestId: RequestId;
  readonly operation: string;
  readonly state: "queued" | "running" | "done" | "skipped";
  readonly queuedAt: number;
  readonly endedAt: number | null;
  readonly durationMs: number | null;
  /** Number of shadow runs used. */
  readonly runs: number;
  readonly signatures: readonly string[];
  readonly note: string;
  /** What is left of the attack, as JSON with long values shortened. Not masked. */
  readonly reducedInput: string | null;
  readonly guilty: readonly GuiltyField[];
}

export interface ScreenedRequest {
  readonly requestId: RequestId;
  readonly signatureId: string;
  readonly action: "rejected" | "suspect-lane";
  /** It was to run in the lane, but got 503 instead. */
  readonly isLaneFull?: boolean;
}

/** The administrators' switches. A regulator whose configuration lacks them learns only exact signatures. */
export interface DefenceSwitches {
  readonly isLearningPaused: boolean;
  readonly isBlockingPaused: boolean;
  /** The cluster was set up without generalisation. */
  readonly isExactOnly?: boolean;
  /** The first proved attack blocks an end user, as it does a client with a key. Otherwise sanctions grow in steps. */
  readonly isStrictForEndUsers?: boolean;
}

export type SignatureQuestion =
  /** Signatures in the order of their IDs, starting after this one. */
  | { readonly kind: "list"; readonly after: string }
  | { readonly kind: "get"; readonly id: string }
  /** Without an ID: the newest reports. */
  | { readonly kind: "reports"; readonly requestId?: RequestId }
  | { readonly kind: "screened"; readonly requestIds: readonly RequestId[] }
  | { readonly kind: "setMode"; readonly id: string; readonly mode: LearnedMode; readonly by: string }
  /** Also removes an exact signature. */
  | { readonly kind: "remove"; readonly id: string; readonly by: string };

export interface SignatureAnswer {
  readonly signatures?: readonly (LearnedSignature & SignatureHits)[];
  readonly hasMore?: boolean;
  readonly reports?: readonly LearningReport[];
  readonly screened?: readonly ScreenedRequest[];
  readonly refusal?: "not-found" | "not-confirmed" | "not-primary";
  /** What the regulator acts on. */
  readonly switches?: DefenceSwitches;
  readonly applicationVersion?: string;
}

/** Manager → regulator. */
export type SignatureQuestionMessage = {
  readonly kind: "signatureQuestion";
  readonly query: string;
  readonly question: SignatureQuestion;
};
/** Regulator → manager; sent after a change has been journalled. */
export type SignatureAnswerMessage = {
  readonly kind: "signatureAnswer";
  readonly query: string;
  readonly answer: SignatureAnswer;
};

/** An event for the manager. Its text never quotes the attack. */
export type SignatureChangedFact = {
  readonly kind: "signatureChanged";
  readonly signature: string;
  readonly operation: string;
  readonly requestId: RequestId;
  readonly change: "learned" | "changed" | "removed";
  readonly text: string;
};

export const isLearnedSignatureId = (id: string): boolean => id.startsWith("learned-");
