/** The work that a replica's core hands to a thread for an erasure. */
import type { SnapshotName } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { PassError, type PassFailure, type Passing } from "./history-pass.ts";
import { type PlanJob, planErasure } from "./planning.ts";
import { type RewriteJob, rewriteHistory } from "./rewriting.ts";

export type { ErasureStep } from "./history-pass.ts";

export type ErasureJob = PlanJob | RewriteJob;

export type ErasureResult =
  | { readonly kind: "planned"; readonly plan: Uint8Array }
  | { readonly kind: "rewritten"; readonly snapshot: SnapshotName | null }
  | PassFailure;

/** `first`: the oldest record on the disk. */
export function* runErasureJob(hasher: Hasher, job: ErasureJob, first: RecordNumber): Passing<ErasureResult> {
  try {
    if (job.kind === "plan") return { kind: "planned", plan: yield* planErasure(hasher, job) };
    return { kind: "rewritten", snapshot: yield* rewriteHistory(hasher, job, first) };
  } catch (error) {
    if (error instanceof PassError) return error.failure;
    throw error;
  }
}
