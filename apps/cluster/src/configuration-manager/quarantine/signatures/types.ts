/** Signatures, learning and the switches that pause automatic responses. */
import type { LearnedMode, LearningReport, SignaturePattern } from "@redoubt/shared";

export interface Signature {
  signatureId: string;
  /** `exact` matches one input and blocks its sender. `learned` matches a pattern and blocks nobody. */
  kind: "exact" | "learned";
  operation: string;
  summary: string;
  /** The pattern in readable form; a request matches if any line holds. */
  clauses: string[];
  /** Null for an exact signature, and where it quotes values that the reader may not see. */
  pattern: SignaturePattern | null;
  /** The attack that it was learned from, and the check that the attack failed. */
  requestId: string;
  check: string | null;
  mode: LearnedMode;
  /** Why it has this mode. */
  reason: string;
  mayEnforce: boolean;
  /** It was learned under another application version, and rejects nothing until the attack has failed under this one. */
  awaitsRecheck: boolean;
  hits: number;
  lastHitAt: string | null;
  learnedAt: string;
  expiresAt: string | null;
}

export type LearningProgress = Omit<LearningReport, "reducedInput">;

export const pausables = ["learning", "blocking"] as const;

export interface Pause {
  what: (typeof pausables)[number];
  by: string;
  since: string;
  reason: string;
}

/** How end users are sanctioned for a proved attack: in steps, or with a block at once. */
export const sanctionPolicies = ["gradual", "strict"] as const;

export interface SanctionPolicy {
  policy: (typeof sanctionPolicies)[number];
  /** The cluster runs with `--strict-paper`, so the policy is strict and cannot be changed. */
  isFixed: boolean;
}

export interface SignatureOverview {
  asOf: string;
  /** Newest first. */
  signatures: Signature[];
  /** False while the traffic regulator does not answer: learned signatures and reports are missing. */
  isComplete: boolean;
  /** The latest attacks that were learned from, newest first. */
  learning: LearningProgress[];
  paused: Pause[];
}
