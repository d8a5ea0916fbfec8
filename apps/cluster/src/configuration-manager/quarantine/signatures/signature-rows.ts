/** Signatures and reports as administrators see them. Whatever quotes an attack is masked as its payload would be. Pure. */
import { isDeepStrictEqual } from "node:util";
import { describePattern, quotesValue } from "@redoubt/protocol";
import type { Condition, FieldPath, LearnedSignature, LearningReport, SignatureHits } from "@redoubt/shared";
import type { LearningProgress, Signature } from "./types.ts";

export interface Reader {
  readonly mayReadPayloads: boolean;
  /** Names of confidential fields, whose values nobody sees without giving a reason. */
  readonly confidential: ReadonlySet<string>;
}

const iso = (at: number): string => new Date(at).toISOString();

/** The keys of a masked record are data too, so a path names no step below a masked field. */
function maskedPath(path: FieldPath, confidential: ReadonlySet<string>): FieldPath {
  const at = path.findIndex((step) => typeof step === "string" && confidential.has(step));
  return at < 0 ? path : path.map((step, index) => (index > at && typeof step === "string" ? { any: "key" } : step));
}

function maskedCondition(condition: Condition, confidential: ReadonlySet<string>): Condition {
  const path = maskedPath(condition.path, confidential);
  if (condition.kind === "same") return { ...condition, path, other: maskedPath(condition.other, confidential) };
  return { ...condition, path };
}

type Trigger = LearningReport["guilty"][number];

/** Its reason can quote the value, and its pointer the key of a record. */
export function maskedTrigger({ pointer, reason }: Trigger, confidential: ReadonlySet<string>): Trigger {
  const steps = pointer.split("/");
  const at = steps.findIndex((step) => confidential.has(step));
  return at < 0 ? { pointer, reason } : { pointer: steps.slice(0, at + 1).join("/"), reason: "masked" };
}

export function learnedRow(
  signature: LearnedSignature & SignatureHits,
  currentVersion: string | undefined,
  { mayReadPayloads, confidential }: Reader,
): Signature {
  const { id, pattern, requestId, check, mode, reason, hits, lastHitAt } = signature;
  const isMasked = (condition: Condition): boolean =>
    quotesValue(condition) &&
    (!mayReadPayloads || condition.path.some((step) => typeof step === "string" && confidential.has(step)));
  const anyOf = pattern.anyOf.map((clause) => clause.map((each) => maskedCondition(each, confidential)));
  const clauses = describePattern({ ...pattern, anyOf }, isMasked);
  return {
    signatureId: id,
    kind: "learned",
    operation: pattern.operation,
    summary: clauses.join("; or "),
    clauses,
    pattern: anyOf.flat().some(isMasked) || !isDeepStrictEqual(anyOf, pattern.anyOf) ? null : pattern,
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
  const guilty = report.guilty.map((each) => maskedTrigger(each, reader.confidential));
  return { ...report, guilty: reader.mayReadPayloads ? guilty : guilty.map((each) => ({ ...each, reason: "masked" })) };
}
