/** Signatures and reports as administrators see them. Whatever quotes an attack is masked as its payload would be. Pure. */
import { describePattern, quotesValue } from "@redoubt/protocol";
import type { Condition, LearnedSignature, LearningReport, SignatureHits } from "@redoubt/shared";
import type { LearningProgress, Signature } from "./types.ts";

export interface Reader {
  readonly mayReadPayloads: boolean;
  /** Names of confidential fields, whose values nobody sees without giving a reason. */
  readonly confidential: ReadonlySet<string>;
}

const iso = (at: number): string => new Date(at).toISOString();

export function learnedRow(
  signature: LearnedSignature & SignatureHits,
  currentVersion: string | undefined,
  { mayReadPayloads, confidential }: Reader,
): Signature {
  const { id, pattern, requestId, check, mode, reason, hits, lastHitAt } = signature;
  const isMasked = (condition: Condition): boolean =>
    quotesValue(condition) &&
    (!mayReadPayloads || condition.path.some((step) => typeof step === "string" && confidential.has(step)));
  const clauses = describePattern(pattern, isMasked);
  return {
    signatureId: id,
    kind: "learned",
    operation: pattern.operation,
    summary: clauses.join("; or "),
    clauses,
    pattern: pattern.anyOf.flat().some(isMasked) ? null : pattern,
    requestId,
    check,
    mode,
    reason,
    mayEnforce: signature.isConfirmed,
    awaitsRecheck: currentVersion !== undefined && signature.applicationVersion !== currentVersion,
    hits,
    lastHitAt: lastHitAt === 0 ? null : iso(lastHitAt),
    learnedAt: iso(signature.learnedAt),
    expiresAt: iso(signature.expiresAt),
  };
}

export interface ExactRow {
  readonly id: string;
  readonly operation: string;
  readonly requestId: string | null;
  readonly stopped: number;
  readonly createdAt: Date;
}

export const exactRow = ({ id, operation, requestId, stopped, createdAt }: ExactRow): Signature => ({
  signatureId: id,
  kind: "exact",
  operation,
  summary: `Rejects this request's input to ${operation} from any sender.`,
  clauses: ["the attack's exact input"],
  pattern: null,
  requestId: requestId ?? "",
  check: null,
  mode: "enforce",
  reason: "This input is rejected, and its sender blocked. For a known client it is tested first.",
  mayEnforce: true,
  awaitsRecheck: false,
  hits: stopped,
  lastHitAt: null,
  learnedAt: createdAt.toISOString(),
  expiresAt: null,
});

export function progressOf({ reducedInput: _input, ...report }: LearningReport, reader: Reader): LearningProgress {
  const guilty = report.guilty.map(({ pointer, reason }) => {
    const isMasked = !reader.mayReadPayloads || pointer.split("/").some((step) => reader.confidential.has(step));
    return { pointer, reason: isMasked ? "masked" : reason };
  });
  return { ...report, guilty };
}
