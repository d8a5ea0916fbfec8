/**
 * A dry run executes any input in a shadow run and reports the outcome to its caller, and that is all it does: nothing
 * is stored, journalled or held against anybody (docs/internals/protocol.md §6). Dry runs have their own queue and slots, so
 * fault attribution never waits for them.
 */
import {
  type Digest,
  type DryRunOutcome,
  type DryRunVerdict,
  dryRunId,
  givenStateRunId,
  isNestedWithin,
  LIMITS,
  type RequestId,
  readsOnlyRunId,
} from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../../application-port.ts";
import { isPrimary } from "../../context.ts";
import { type Access, findAccess } from "../../leases/index.ts";
import { describeMasked } from "../../problems.ts";
import type { RegulatedApplication } from "../../types.ts";
import type { AttributionContext } from "../state.ts";
import { dispatchDryRun, resendDryRun } from "./dispatch.ts";
import type { DryRun, DryRunOrder } from "./registry.ts";
import { retryDryRun } from "./results.ts";
import { chargeEnd, chargeStart, noteWait, waitsForShare } from "./shares.ts";

/** Dry runs at a time, besides one replay for a reviewer. @limit Quarantine */
export const DRY_RUNS_MAX = 2;
const QUEUED_MAX = 256;
const URGENT_QUEUED_MAX = 8;
/** Time for the queue, the start of a worker on a busy machine, the test and retries. */
const ALLOWANCE_MS = 15_000;
const POLL_MS = 50;
const PRINCIPAL_LENGTH_MAX = 256;
const NOT_PRIMARY = { kind: "inconclusive", why: "not-primary", detail: "this regulator is not the primary" } as const;

/** Calls `done` exactly once, and never from within this call. A restart loses the run. */
export function startDryRun(
  regulator: AttributionContext,
  order: DryRunOrder,
  done: (outcome: DryRunOutcome) => void,
): void {
  const { dryRuns } = regulator.attribution;
  const { dependencies, step } = regulator;
  dryRuns.wakeAt = step.now;
  const checked = checkOrder(regulator, order);
  if ("kind" in checked) {
    const outcome = { ...checked, server: "", incarnation: "", testers: [], ms: 0 };
    dryRuns.finished.push({ run: { order, done }, outcome });
    return;
  }
  const timeoutMs = order.timeoutMs ?? 1.5 * checked.application.deadlineMsOf(order.operation) + ALLOWANCE_MS;
  dryRuns.queue.add({
    ...checked,
    requestId: idOf(order, dependencies.makeKey()),
    order,
    now: Math.trunc(order.now ?? step.wall),
    seed: order.seed ?? (dependencies.makeKey() as Digest),
    orderedAt: step.now,
    deadlineAt: step.now + timeoutMs,
    waitingSince: undefined,
    waitedMs: 0,
    done,
    attempts: 0,
    attempt: undefined,
  });
}

function idOf({ given, isReadsOnly, withResult }: DryRunOrder, nonce: string): RequestId {
  if (given) return givenStateRunId(nonce);
  return isReadsOnly ? readsOnlyRunId(nonce) : dryRunId(nonce, withResult === true);
}

/** Forgets the runs of a group without calling back. Their workers stop at the operation's deadline at the latest. */
export function cancelDryRuns({ attribution: { dryRuns } }: AttributionContext, group: string): void {
  for (const run of [...dryRuns.queue, ...dryRuns.active.values()]) if (run.order.group === group) dryRuns.remove(run);
  dryRuns.finished = dryRuns.finished.filter(({ run }) => run.order.group !== group);
}

function checkOrder(
  regulator: AttributionContext,
  { operation, inputText, principal, applicationVersion, isUrgent }: DryRunOrder,
): DryRunVerdict | { readonly application: RegulatedApplication; readonly access: Access } {
  if (!isPrimary(regulator)) return NOT_PRIMARY;
  const queued = countLike(regulator.attribution.dryRuns.queue, isUrgent);
  if (queued >= (isUrgent ? URGENT_QUEUED_MAX : QUEUED_MAX))
    return { kind: "inconclusive", why: "busy", detail: `${queued} runs are waiting already` };
  const application = regulator.applications.of(applicationVersion ?? regulator.application.version);
  if (!application) return { kind: "invalid", why: "version", detail: "this version is not loaded" };
  if (operation === GENESIS_OPERATION || !application.operationOf(operation))
    return { kind: "invalid", why: "operation", detail: `the contract has no operation ${operation.slice(0, 200)}` };
  const invalid = (detail: string): DryRunVerdict => ({ kind: "invalid", why: "input", detail });
  if (principal.length > PRINCIPAL_LENGTH_MAX) return invalid("the principal's name is too long");
  if (inputText.length > LIMITS.inputBytesMax) return invalid("the input is too large");
  if (!isNestedWithin(inputText, LIMITS.valueDepthMax) || !isJson(inputText))
    return invalid("the input is not JSON, or is nested too deeply");
  const problems = application.validate(operation, inputText);
  if (problems.length > 0) return invalid(describeMasked(problems, application.operationOf(operation)?.maskedFields));
  const access = findAccess(application, operation, inputText, principal);
  return "problem" in access ? invalid(access.detail ?? "the input names no object") : { application, access };
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Counts the urgent runs, or the others. */
const countLike = (runs: Iterable<DryRun>, isUrgent: boolean | undefined): number =>
  [...runs].filter(({ order }) => !order.isUrgent === !isUrgent).length;

/** Ends overdue runs, reports outcomes and starts queued runs. Without runs it costs one comparison per step. */
export function advanceDryRuns(regulator: AttributionContext): void {
  const { dryRuns } = regulator.attribution;
  const { now } = regulator.step;
  if (now < dryRuns.wakeAt) return;
  for (const run of [...dryRuns.active.values(), ...dryRuns.queue]) review(regulator, run);
  // Outcomes that the callbacks cause wait for the next round, so that a caller cannot make this step endless.
  for (let left = dryRuns.finished.length; left > 0; left--) {
    const next = dryRuns.finished.shift();
    if (next) chargeEnd(regulator, next);
    next?.run.done(next.outcome);
  }
  for (const isUrgent of [true, false]) {
    let free = (isUrgent ? 1 : DRY_RUNS_MAX) - countLike(dryRuns.active.values(), isUrgent);
    for (const run of [...dryRuns.queue]) {
      if (!run.order.isUrgent !== !isUrgent) continue;
      const isWaiting = waitsForShare(regulator, run);
      noteWait(run, isWaiting, now);
      if (isWaiting || free <= 0 || !dispatchDryRun(regulator, run)) continue;
      chargeStart(regulator, run);
      free--;
    }
  }
  if (dryRuns.finished.length > 0) dryRuns.wakeAt = now + 1;
  else dryRuns.wakeAt = dryRuns.queue.size + dryRuns.active.size > 0 ? now + POLL_MS : Number.POSITIVE_INFINITY;
}

function review(regulator: AttributionContext, run: DryRun): void {
  const { dryRuns } = regulator.attribution;
  const { now } = regulator.step;
  const attempt = dryRuns.queue.has(run) ? undefined : run.attempt;
  if (!isPrimary(regulator)) dryRuns.finish(run, NOT_PRIMARY, now);
  else if (now >= run.deadlineAt && run.waitingSince === undefined) {
    const detail = attempt
      ? `${attempt.server} and the testers gave no result in time`
      : "no execution server was available in time, or the replicas have no quorum";
    dryRuns.finish(run, { kind: "inconclusive", why: attempt ? "no-result" : "no-server", detail }, now);
  } else if (attempt && !regulator.leases.servers.isLive(attempt.server, attempt.incarnation))
    retryDryRun(regulator, run, "no-result", `${attempt.server} was replaced`);
  else if (attempt) resendDryRun(regulator, run, attempt);
}
