/** Every durable change to learning's state: how it is journalled, replayed and checkpointed. */
import {
  isSystemPrincipal,
  type LearnedSignature,
  type LearningReport,
  type SignatureChangedFact,
  trimOldest,
} from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import { type BucketRules, TokenBucket } from "../../token-bucket.ts";
import type { SavedStandings } from "../attribution/index.ts";
import { append, type BaseContext } from "../context.ts";
import { type EncodedJson, jsonWith } from "../json-with.ts";
import { reportEvent } from "../logs/index.ts";
import type { AdmittedRecord, LearningChange } from "../types.ts";
import type { VerifiedSample } from "./callers.ts";
import { type HitCounts, LEARNED_MAX } from "./signature-store.ts";
import type { LearningContext, LearningState } from "./state.ts";

/** Attacks for which the regulator keeps the reduced input and the result of learning. @limit Learning */
const REPORTS_MAX = 500;
const BUCKETS_MAX = 10_000;

export function applyLearningChange({ signatures, reports }: LearningState, change: LearningChange): void {
  if (change.kind === "put") signatures.put(change.signature);
  else if (change.kind === "remove") signatures.remove(change.id);
  else if (change.kind === "hits") signatures.restoreHits(change.counts);
  else {
    reports.set(change.report.requestId, change.report);
    trimOldest(reports, REPORTS_MAX);
  }
}

export function commit(regulator: LearningContext, change: LearningChange): void {
  append(regulator, { kind: "learning", change });
  applyLearningChange(regulator.learning, change);
}

function announce(
  regulator: LearningContext,
  { id, pattern: { operation }, requestId }: LearnedSignature,
  change: SignatureChangedFact["change"],
  text: string,
): void {
  reportEvent(regulator, { kind: "signatureChanged", signature: id, operation, requestId, change, text });
}

export function putSignature(regulator: LearningContext, signature: LearnedSignature): void {
  const { signatures } = regulator.learning;
  const isNew = !signatures.get(signature.id);
  if (isNew && signatures.size >= LEARNED_MAX) {
    const first = signatures.all().reduce((best, each) => (each.expiresAt < best.expiresAt ? each : best));
    removeSignature(regulator, first, "the limit on learned signatures was reached");
  }
  commit(regulator, { kind: "put", signature });
  announce(regulator, signature, isNew ? "learned" : "changed", `mode ${signature.mode}: ${signature.reason}`);
}

export function removeSignature(regulator: LearningContext, signature: LearnedSignature, why: string): void {
  commit(regulator, { kind: "remove", id: signature.id });
  announce(regulator, signature, "removed", why);
}

/** Stops a signature from rejecting. Its matches still run in the suspect lane, so this exempts no attack. */
export function demote(regulator: LearningContext, id: string, reason: string): void {
  const signature = regulator.learning.signatures.get(id);
  if (signature?.mode === "enforce") putSignature(regulator, { ...signature, mode: "suspect", reason });
}

/** Called for every verified request, also when the journal is replayed. */
export function noteVerified(
  { learning, attribution, application }: Pick<LearningContext, "learning" | "attribution" | "application">,
  record: AdmittedRecord,
  status: number,
): void {
  if (record.operation.startsWith("$") || record.operation === GENESIS_OPERATION || isSystemPrincipal(record.clientId))
    return;
  learning.pause.verified++;
  attribution.standings.countVerified(record);
  const inputText = application.withDummySecrets?.(record.operation, record.inputText) ?? record.inputText;
  learning.sample.add(inputText === record.inputText ? record : { ...record, inputText }, status >= 400);
}

/** Takes a token from the named rate limit. */
export function isWithinRate(
  { learning: { buckets }, step }: Pick<BaseContext, "step"> & { readonly learning: LearningState },
  name: string,
  rules: BucketRules,
): boolean {
  const bucket = buckets.get(name) ?? new TokenBucket(rules, step.now);
  buckets.set(name, bucket);
  trimOldest(buckets, BUCKETS_MAX);
  return bucket.take(step.now);
}

/** The part of a checkpoint that a replay of the journal reproduces exactly. */
export interface SavedLessons {
  readonly signatures: readonly LearnedSignature[];
  readonly reports: readonly LearningReport[];
}

/** The part that also changes without journal records. */
export interface SavedObservations {
  readonly hits: HitCounts;
  readonly standings: SavedStandings;
  readonly sample: ReturnType<VerifiedSample["export"]>;
}

/** {@link SavedLessons} as JSON. */
export const saveLessons = ({ signatures, reports }: LearningState): EncodedJson =>
  jsonWith({ reports: [...reports.values()] }, { signatures: signatures.json() });

export const saveObservations = ({
  learning: { signatures, sample },
  attribution: { standings },
}: LearningContext): SavedObservations => ({
  hits: signatures.exportHits(),
  standings: standings.export(),
  sample: sample.export(),
});

export function restoreLearning(
  { learning, attribution }: LearningContext,
  lessons: SavedLessons,
  observations: SavedObservations,
): void {
  for (const signature of lessons.signatures) learning.signatures.put(signature);
  for (const report of lessons.reports) learning.reports.set(report.requestId, report);
  learning.signatures.restoreHits(observations.hits);
  attribution.standings.restore(observations.standings);
  learning.sample.restore(observations.sample);
}
