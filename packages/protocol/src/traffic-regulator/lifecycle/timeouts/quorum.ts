/**
 * Detects loss of quorum, so that clients get 503 immediately instead of waiting for a timeout.
 *
 * The check runs only after a request has waited a long time with no reply released. It reports a loss if replicas are
 * unreachable, an epoch stays unsettled, or the masters decide nothing; slowness alone does not count. Admitted
 * requests stay in L3 and continue when the servers return.
 */
import type { ServerName } from "@redoubt/shared";
import { type BaseContext, respond } from "../../context.ts";
import { askMember, HEARD_WITHIN_MS, isHeard } from "../../leases/index.ts";
import type { PendingRequest } from "../../logs/index.ts";
import { problemResponse } from "../../problems.ts";
import { mayUseShortcut } from "../release/shortcut.ts";
import { decidingTesters } from "../release/survivors.ts";
import type { LifecycleContext } from "../state.ts";

/** Longer than an election plus a settlement with one member missing. */
export const STALLED_MS = 2_500;
/** A settlement may take this long on a saturated cluster in which all members answer and the masters decide. */
const SLOW_SETTLEMENT_MS = 10_000;
/** A member answers nothing while it parses and checks a large change, which on a saturated machine can take this long. */
const LARGE_CHANGE_MS = 30_000;
const LARGE_INPUT_LENGTH = 16_384;
const PING_MS = 500;
/** A longer gap between two checks means that the regulator itself was paused, and could hear nobody. */
const PAUSE_MS = 1_000;
const RETRY_AFTER_SECONDS = 2;

export class QuorumWatch {
  isMissing = false;
  /** Time of the last release or, before the first, the time at which a request began to wait. */
  progressAt = Number.NEGATIVE_INFINITY;
  /** When the masters' decisions advanced last, and how far. */
  decidedAt = Number.NEGATIVE_INFINITY;
  decidedThrough = -1;
  /** When all domains were last settled. No request can be dispatched in an unsettled domain. */
  settledAt = Number.NEGATIVE_INFINITY;
  pingedAt = Number.NEGATIVE_INFINITY;
  checkedAt = Number.NEGATIVE_INFINITY;
  /** The end of the regulator's last pause. */
  resumedAt = Number.NEGATIVE_INFINITY;
}

/** Part of the periodic maintenance. */
export function watchQuorum(regulator: LifecycleContext): void {
  const { quorum } = regulator.lifecycle;
  const { logs } = regulator;
  const { now } = regulator.step;
  const { link, placement } = regulator.leases;
  if (link.through !== quorum.decidedThrough) {
    quorum.decidedThrough = link.through;
    quorum.decidedAt = now;
  }
  if (placement.domains.every(({ settled }) => settled)) quorum.settledAt = now;
  const oldest = logs.oldestPending;
  const stalledMs = oldest === undefined ? 0 : now - Math.max(quorum.progressAt, oldest.arrivedAt);
  if (stalledMs >= STALLED_MS / 2) pingAll(regulator);
  const wasMissing = quorum.isMissing;
  if (now - quorum.checkedAt > PAUSE_MS) quorum.resumedAt = now;
  quorum.checkedAt = now;
  const hasListened = wasMissing || now - quorum.resumedAt >= STALLED_MS / 2;
  const isStalled =
    stalledMs >= LARGE_CHANGE_MS || (stalledMs >= STALLED_MS && (wasMissing || !hasLargeAttempt(regulator)));
  quorum.isMissing = isStalled && hasListened && isQuorumMissing(regulator);
  if (quorum.isMissing && !wasMissing) for (const request of logs.inProgress()) answerBelowQuorum(regulator, request);
}

/**
 * How long the oldest ordinary request has been past its deadline with nothing released since. Requests under attribution are left out:
 * one that hangs its workers takes long by itself, and an attacker must not be able to fake an outage with it.
 */
export function overdueMs({ logs, lifecycle: { quorum }, step: { now } }: LifecycleContext): number {
  for (const { suspect, internal, withheldFor, state, arrivedAt, deadlineMs, record } of logs.inProgress()) {
    if (suspect || internal || withheldFor !== undefined || state === "shadowing") continue;
    if ((record.lane !== undefined || record.released) && state === "waiting") continue;
    return Math.max(0, Math.round(now - Math.max(quorum.progressAt, arrivedAt) - deadlineMs));
  }
  return 0;
}

/** The members without which a change that may have been released can be neither kept nor aborted. */
export function neededReplicas(regulator: LifecycleContext): ServerName[] {
  const { wanted, leases, lifecycle, step } = regulator;
  if (!wanted || !leases.link.isHeard(step.now, HEARD_WITHIN_MS)) return [];
  const silent = wanted.members.filter((member) => !isHeard(regulator, member));
  const isUnsettled = lifecycle.quorum.isMissing && step.now - lifecycle.quorum.settledAt >= STALLED_MS;
  return isUnsettled && silent.length <= wanted.faultsTolerated ? silent : [...new Set(decidingTesters(regulator))];
}

/** A released change proves that there is a quorum. */
export function noteRelease({ lifecycle: { quorum }, step: { now } }: LifecycleContext): void {
  quorum.progressAt = now;
  quorum.isMissing = false;
}

function hasLargeAttempt({ logs }: LifecycleContext): boolean {
  for (const { attempt, record } of logs.inProgress())
    if (attempt > 0 && record.inputText.length >= LARGE_INPUT_LENGTH) return true;
  return false;
}

function isQuorumMissing(regulator: LifecycleContext): boolean {
  const { wanted } = regulator;
  const { now } = regulator.step;
  const { quorum } = regulator.lifecycle;
  if (!wanted) return false;
  const heard = wanted.members.filter((member) => isHeard(regulator, member)).length;
  if (heard < Math.min(wanted.faultsTolerated + 1, wanted.members.length)) return true;
  const unsettledMs = now - quorum.settledAt;
  const areMastersStuck = now - quorum.decidedAt >= STALLED_MS;
  if (heard < wanted.members.length) return unsettledMs >= STALLED_MS || areMastersStuck;
  if (areMastersStuck && !mayUseShortcut(regulator)) return true;
  // Otherwise only a settlement needs the masters.
  return unsettledMs >= (areMastersStuck ? STALLED_MS : SLOW_SETTLEMENT_MS);
}

/** Pings all members, because a request that waits for an epoch contacts none. Any request serves as the probe. */
function pingAll(regulator: LifecycleContext): void {
  const { quorum } = regulator.lifecycle;
  const { now } = regulator.step;
  const { lastReleased } = regulator.leases;
  const { wanted } = regulator;
  if (!lastReleased || now < quorum.pingedAt + PING_MS) return;
  quorum.pingedAt = now;
  for (const member of wanted?.members ?? [])
    askMember(regulator, member, { ...lastReleased, test: false, reply: false, escalate: false });
}

/** Answers every waiting client with 503. The request stays in L3. */
export function answerBelowQuorum(regulator: LifecycleContext, { exchanges, requestId }: PendingRequest): void {
  for (const { exchange } of exchanges.splice(0)) {
    regulator.logs.exchanges.delete(exchange);
    refuseBelowQuorum(regulator, exchange, requestId);
  }
}

/** @param requestId set only if the request was admitted */
export function refuseBelowQuorum(
  regulator: Pick<BaseContext, "step" | "traffic">,
  exchange: string,
  requestId?: PendingRequest["requestId"],
): void {
  regulator.traffic.count("rejected.below-quorum");
  const detail =
    requestId === undefined
      ? "The request was not admitted. Send it again."
      : "The request was admitted and may still be executed. Retry with the same Idempotency-Key.";
  const about = requestId === undefined ? {} : { requestId };
  respond(
    regulator,
    exchange,
    problemResponse("below-quorum", { detail, ...about, retryAfterSeconds: RETRY_AFTER_SECONDS }),
  );
}
