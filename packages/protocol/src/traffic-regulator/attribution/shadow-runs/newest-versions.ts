/**
 * A shadow run on the newest versions also sees batches that are not verified yet. One of them may be an attack's, and
 * the cause of the run's failed test. The failure therefore counts only once those batches have passed their own tests.
 */
import { epochOf } from "@redoubt/shared";
import { domainOf, isUsable } from "../../leases/index.ts";
import type { PendingRequest } from "../../logs/index.ts";
import type { AttributionContext } from "../state.ts";
import type { ShadowRun } from "./registry.ts";

/** `doubtful`: the epoch has ended, as it does when a batch fails. `undecided`: ask again later. */
export function judgeReads(regulator: AttributionContext, run: ShadowRun): "sound" | "undecided" | "doubtful" {
  if (run.order.reads.length > 0) return "sound";
  const epoch = epochOf(run.order.ticket.body);
  const domain = domainOf(regulator, run.request);
  if (!isUsable(regulator, domain) || domain.epoch !== epoch) return "doubtful";
  run.failedTestAt ??= regulator.step.now;
  for (const { current, state, readOnly } of regulator.logs.inProgress()) {
    const isUndecided = state === "running" || state === "doomed";
    if (isUndecided && !readOnly && current?.epoch === epoch && current.startedAt <= run.failedTestAt)
      return "undecided";
  }
  return "sound";
}

/**
 * The processes whose shadow runs of this request failed on the versions on which it has now passed. After a write, the
 * data may be what changed the result, and whoever can write could otherwise get honest servers discarded.
 */
export function refutedAccusers(
  { attribution, leases, logs }: AttributionContext,
  request: PendingRequest,
): { readonly server: string; readonly incarnation: string }[] {
  const accusers = attribution.shadows.accusers.get(request) ?? [];
  if (accusers.length === 0) return [];
  const isWriting = [...logs.inProgress()].some(({ state, readOnly }) => state === "running" && !readOnly);
  return accusers
    .filter(({ basis }) => basis === "given" || (basis === leases.lastReleased && !isWriting))
    .map(({ server, incarnation }) => ({ server, incarnation }));
}

/** Epochs within ten minutes in which one process may report conflicts that a shadow run does not find. @limit Sanctions */
export const EXCUSED_EPOCHS_MAX = 5;
const EXCUSED_WINDOW_MS = 10 * 60_000;

/**
 * A server has reported a duplicate or a violated invariant, and a shadow run has passed. If others were writing, both may be
 * right: a booking was cancelled in between, or ended with the epoch. Each report costs an epoch, so only a few are excused.
 */
export function excuseConflict({ leases, logs, step }: AttributionContext, request: PendingRequest): boolean {
  if (!request.blame?.conflict) return false;
  const { conflict, server, incarnation } = request.blame;
  const hasRival = [...logs.inProgress()].some((other) => other !== request && !other.readOnly);
  if (!hasRival && leases.lastReleasedAt < conflict.startedAt) return false;
  const process = leases.servers.get(server);
  if (process?.incarnation !== incarnation) return true;
  const recent = [...(process.excused ?? [])].filter(([, at]) => step.now - at < EXCUSED_WINDOW_MS);
  process.excused = new Map(recent).set(conflict.epoch, step.now);
  return process.excused.size <= EXCUSED_EPOCHS_MAX;
}
