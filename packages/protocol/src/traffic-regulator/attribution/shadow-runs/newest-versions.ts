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
