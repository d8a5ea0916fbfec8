/**
 * Handles failed attempts (docs/internals/protocol.md §6). The execution server's process is discarded immediately, its domain
 * gets a new epoch with another lease holder, and its other requests are dispatched again without a strike. The cause
 * is determined afterwards.
 */
import {
  type Digest,
  type ExecutionFailedMessage,
  isDryRunId,
  type RefusalReportMessage,
  type ServerGoneMessage,
  type ServerName,
  type VersionReference,
} from "@redoubt/shared";
import type { Sender } from "../../core.ts";
import { weakQuorum } from "../../quorum.ts";
import { RecentKeys } from "../../recent.ts";
import { publish } from "../context.ts";
import { CAPACITY_MAX, type ExecutionServer, requestEpochChange } from "../leases/index.ts";
import { type Attempt, note, type PendingRequest } from "../logs/index.ts";
import { type Finding, isSeriousRefusal, reasonOf } from "./attribution.ts";
import { coResidentsOf, screenCoResidents } from "./co-resident.ts";
import { endDryRunsOfCrash } from "./dry-runs/results.ts";
import { FAILURE_COSTS, kindOf, withBug } from "./failure-costs.ts";
import { noteRefusal } from "./misbehaviour/misbehaviour.ts";
import { discardServer, loseAttempt, loseAttempts } from "./rescheduling.ts";
import { suspect } from "./sanctions/suspicion.ts";
import { strikeLoneRun } from "./shadow-runs/shadow-runs.ts";
import type { AttributionContext } from "./state.ts";
import { detectorOf, STRIKES_MAX, strikeKind, UNTESTABLE_MAX } from "./strikes.ts";
import { noteAttempt } from "./trail.ts";

export interface FailedAttempt extends Finding {
  readonly reads: readonly VersionReference[];
  /** The failed change, to be aborted in the next settlement. */
  readonly change?: Digest;
  /** The server is proven faulty, so no shadow run is needed. */
  readonly proven?: boolean;
}

/** Limit on failed attempts, including those on faulty servers. Beyond it the request is closed without blame. */
const FAILURES_MAX = 8;
/** Limit on attempts lost to races. Any more count as a failure of the server. */
const SOFT_FAILURES_MAX = 3;

const canFail = (request: PendingRequest): boolean =>
  request.state === "running" || request.state === "doomed" || request.state === "surviving";

export function failAttempt(regulator: AttributionContext, request: PendingRequest, given: FailedAttempt): void {
  const attempt = request.current;
  if (!attempt || !canFail(request)) return;
  const failed = { ...given, ...withBug(given) };
  const { detector, check, detail, reads, change, isBug } = failed;
  const { requestId } = request;
  const kind = kindOf(failed);
  const cost = FAILURE_COSTS[kind];
  if (request.blame?.attempt !== attempt.number || !request.blame.direct) {
    const { server, incarnation, number, epoch, startedAt } = attempt;
    const found = { detector, check, detail, reason: reasonOf(detector, check), ...(isBug && { isBug }) };
    const conflict = kind === "reportedConflict" && { conflict: { epoch, startedAt } };
    request.blame = { ...found, server, incarnation, attempt: number, reads, direct: true, ...conflict };
    request.failures++;
    noteAttempt(regulator, request, attempt, { outcome: "failed", check, detail });
    if (cost.suspectsCaller) {
      regulator.attribution.restrictions.attemptFailed(request.record, regulator.step.wall);
      suspect(regulator, request);
    }
    request.disposition = isBug ? "shadow" : dispositionAfter(regulator, request, failed);
    request.hasFailed = request.disposition === "shadow";
    note(regulator, request, { kind: "failed", attempt: number, server, detector, check, detail });
    publish(regulator, { kind: "attemptFailed", requestId, attempt: number, server, cause: `${detector}: ${check}` });
  }
  abortAttempt(regulator, request, attempt, change, `${check} of ${attempt.server}`);
  // Honest servers report limits. One that lies about it is discarded when the shadow run passes.
  if (cost.discardsServer || request.disposition !== "shadow") discardServer(regulator, attempt, requestId, failed);
}

/**
 * Handles a change that crashes the acceptance test. The change is aborted, and another process repeats the request in
 * a shadow run. If the test crashes again, the request is closed without blame (drill A36). Otherwise the cause was the
 * machine, or a server whose results crash tests. A server that does this after a shadow run has passed is discarded,
 * because it could otherwise get every request closed.
 */
export function failUntestable(
  regulator: AttributionContext,
  request: PendingRequest,
  change: Digest | undefined,
  detail: string,
): void {
  const attempt = request.current;
  if (!attempt || !canFail(request) || request.disposition === "condemn") return;
  const { server, incarnation, number } = attempt;
  const finding = { detector: "acceptance-test", check: "acceptance-test-ended", detail } as const;
  if (request.hasPassedShadowRun) {
    failAttempt(regulator, request, { ...finding, reads: [], ...(change ? { change } : {}) });
    return;
  }
  request.blame = {
    ...finding,
    reason: "acceptance-test",
    server,
    incarnation,
    attempt: number,
    reads: [],
    direct: false,
  };
  note(regulator, request, { kind: "failed", attempt: number, server, ...finding });
  request.untestable++;
  if (FAILURE_COSTS.untestable.suspectsCaller) suspect(regulator, request);
  noteAttempt(regulator, request, attempt, { outcome: "inconclusive", check: finding.check, detail });
  const condemned = request.untestable >= UNTESTABLE_MAX && request.internal !== "genesis";
  request.blamed = !condemned;
  if (condemned) request.disposition = "condemn";
  else request.disposition = request.internal === "genesis" ? "retry" : "shadow";
  abortAttempt(regulator, request, attempt, change, "acceptance test ended");
}

/** Ends the attempt. The settlement of a newer epoch decides the outcome of its change. */
function abortAttempt(
  regulator: AttributionContext,
  request: PendingRequest,
  attempt: Attempt,
  change: Digest | undefined,
  reason: string,
): void {
  const domain = regulator.leases.placement.domainOf(request.home);
  request.abortedAfter = request.state === "surviving" ? domain.epoch : attempt.epoch;
  regulator.attribution.callbacks.advance(request, "failed");
  if (domain.epoch > request.abortedAfter) return;
  const invalid = change &&
    regulator.attribution.fates.invalidate(change) && {
      digest: change,
      requestId: request.requestId,
      attempt: attempt.number,
    };
  requestEpochChange(regulator, domain, reason, invalid ? { invalid } : {});
}

/**
 * Aborts a change again if it survived a settlement, because an epoch was opened for another reason before the abort
 * request arrived. That request may still be in flight, so a later passing test must not make the change valid (a
 * member that lost its access log detects less). Returns false if this does not apply.
 */
export function abortAgain(regulator: AttributionContext, request: PendingRequest): boolean {
  const { survivor, current } = request;
  if (!current || !survivor || !regulator.attribution.fates.isInvalidated(survivor.digest)) return false;
  abortAttempt(regulator, request, current, survivor.digest, "a failed change survived a settlement");
  return true;
}

function dispositionAfter(
  regulator: AttributionContext,
  request: PendingRequest,
  { detector, check, proven }: FailedAttempt,
): PendingRequest["disposition"] {
  if (proven || request.internal === "genesis") return "retry";
  if (request.failures > FAILURES_MAX) {
    request.blamed = false;
    return "condemn";
  }
  if (!regulator.wanted?.strictPaper) return "shadow";
  // As in the paper: a failed test makes the request malformed at once, a crash or timeout only if it recurs.
  if (detector === "acceptance-test" || detector === "refusal" || detector === "checksum-vote") return "condemn";
  request.strikes.set(`${request.current?.server} ${request.current?.incarnation}`, strikeKind(detector, check));
  return request.strikes.size >= STRIKES_MAX ? "condemn" : "retry";
}

export function onExecutionFailed(regulator: AttributionContext, from: Sender, message: ExecutionFailedMessage): void {
  const request = regulator.logs.pending(message.requestId);
  const attempt = request?.current;
  if (!request || attempt?.number !== message.attempt || request.state !== "running") return;
  if (attempt.server !== from.server) return;
  const { reason, detail } = message;
  if (reason === "stale" || reason === "refused") {
    onRaceLost(regulator, request, attempt, reason, detail);
    return;
  }
  const finding: Finding = { detector: detectorOf(reason), check: reason, detail };
  const others = othersInside(regulator, from.server, request, message.alsoInside);
  if (others.length === 0) {
    failAttempt(regulator, request, { ...finding, reads: [] });
    return;
  }
  // The named request was only the oldest. A hang or crash of a worker affects every request in it.
  screenCoResidents(regulator, [request, ...others], finding);
  discardServer(regulator, attempt, request.requestId, finding);
}

/**
 * The other requests that the server claims were in the worker. The claim is accepted for requests that it is running,
 * because that cannot harm them.
 */
function othersInside(
  { logs, leases: { servers } }: AttributionContext,
  server: ServerName,
  request: PendingRequest,
  named: ExecutionFailedMessage["alsoInside"],
): PendingRequest[] {
  const process = servers.get(server);
  const others = new Set<PendingRequest>();
  for (const requestId of named.slice(0, CAPACITY_MAX)) {
    const other = process?.running.has(requestId) ? logs.pending(requestId) : undefined;
    if (other && other !== request) others.add(other);
  }
  return [...others];
}

/** Members refused the change, or its epoch is over. Nobody is blamed unless this recurs. */
function onRaceLost(
  regulator: AttributionContext,
  request: PendingRequest,
  attempt: Attempt,
  reason: string,
  detail: string,
): void {
  if (request.isFenced) {
    // The request was closed earlier, and this regulator has forgotten that.
    request.disposition = "condemn";
    request.blamed = false;
  } else if (!attempt.sawOutage && ++request.softFailures > SOFT_FAILURES_MAX) {
    request.softFailures = 0;
    failAttempt(regulator, request, { detector: "refusal", check: reason, detail, reads: [] });
    return;
  }
  loseAttempt(regulator, request);
  const domain = regulator.leases.placement.domainOf(request.home);
  if (domain.epoch <= attempt.epoch) requestEpochChange(regulator, domain, `${reason} at ${attempt.server}`);
}

/** The manager reports that a process has exited. If the manager stopped it, its requests are not suspected. */
export function onServerGone(
  regulator: AttributionContext,
  { server, incarnation, cause, isOrdered }: ServerGoneMessage,
): void {
  const process = regulator.leases.servers.remove(server, incarnation);
  if (!process) return;
  if (isOrdered) loseAttempts(regulator, process);
  else onProcessGone(regulator, process, cause);
}

export function onProcessGone(regulator: AttributionContext, process: ExecutionServer, cause: string): void {
  const otherWork = process.running.size + regulator.attribution.shadows.at(process.server);
  if (endDryRunsOfCrash(regulator, process, otherWork)) {
    loseAttempts(regulator, process);
    return;
  }
  screenCoResidents(regulator, coResidentsOf(regulator, process), {
    detector: "crash",
    check: "process-gone",
    detail: cause,
  });
  regulator.leases.servers.strike(process.server, regulator.step.now);
  strikeLoneRun(regulator, process);
  loseAttempts(regulator, process);
}

const REFUSALS_PER_MEMBER_MAX = 256;

/** Recent refusals per member, so that a faulty member's flood evicts only its own reports. */
export class RefusalTally {
  readonly #reported = new Map<string, RecentKeys<string>>();

  /** Returns the number of distinct members that have reported it. */
  add(name: string, member: string): number {
    const own = this.#reported.get(member) ?? new RecentKeys(REFUSALS_PER_MEMBER_MAX);
    this.#reported.set(member, own);
    own.add(name);
    let members = 0;
    for (const names of this.#reported.values()) if (names.has(name)) members++;
    return members;
  }
}

/** Discards a server once t+1 members refuse something that no correct server sends (drills A9–A11, A23). */
export function onRefusalReport(
  regulator: AttributionContext,
  tally: RefusalTally,
  from: Sender,
  message: RefusalReportMessage,
): void {
  const { executionServer, requestId, reason, detail } = message;
  if (!regulator.wanted?.members.includes(from.server)) return;
  // A dry run may outlive its epoch, which is no sign of a former lease holder that still writes.
  if (isDryRunId(requestId) && !isSeriousRefusal(reason)) return;
  noteRefusal(regulator, from.server, message);
  if (!isSeriousRefusal(reason)) return;
  // Forged tickets and floods name arbitrary requests, so their periodic reports are tallied without the request.
  const about = reason === "ticket" || reason === "flood" ? "" : `${requestId} ${message.attempt}`;
  // Reports about one process do not count against its successor.
  const incarnation = regulator.leases.servers.get(executionServer)?.incarnation ?? "";
  const reporters = tally.add(`${executionServer} ${incarnation} ${about} ${reason}`, from.server);
  if (reporters < weakQuorum(regulator.wanted.faultsTolerated)) return;
  const finding: Finding = { detector: "refusal", check: reason, detail };
  const request = regulator.logs.pending(requestId);
  if (request?.current?.server === executionServer && request.current.number === message.attempt) {
    failAttempt(regulator, request, { ...finding, reads: [] });
    return;
  }
  const process = regulator.leases.servers.get(executionServer);
  if (process) discardServer(regulator, process, requestId, finding);
}
