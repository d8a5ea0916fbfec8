/**
 * Sends requests to execution servers (docs/internals/protocol.md §3.1). A request is dispatched when all its object clusters are
 * in one settled domain without undecided survivors, whose lease holder is live and has capacity. Code that changes one of these conditions calls
 * {@link dispatchWaiting}.
 */

import type { DispatchOrder, ServerName } from "@redoubt/shared";
import {
  applicationOf,
  failureModeOf,
  BATCHED_MAX,
  enterShadowing,
  needsPin,
  needsShadowRunFirst,
  pinOf,
  testersOf,
} from "../attribution/index.ts";
import { publish } from "../context.ts";
import { routeOf } from "../learning/index.ts";
import {
  type Domain,
  domainOf,
  type ExecutionServer,
  isUsable,
  makeTicket,
  nextAttempt,
  requestEpochChange,
  sharedTesters,
  verdictsNeeded,
} from "../leases/index.ts";
import { type Attempt, note, type PendingRequest } from "../logs/index.ts";
import { carryOver, isHeld } from "./pause.ts";
import { tryDerivedRead } from "./reads/queue.ts";
import type { LifecycleContext } from "./state.ts";
import { FIRST_RETRY_MS, retryAdaptively, schedule } from "./timeouts/timers.ts";
import { transition } from "./transitions.ts";

/** Limit on requests in dedicated workers. Each starts a process, and many at once would all miss their deadlines. */
const ALONE_MAX = 2;
/** Extra time beyond the deadline for starting a dedicated worker. */
const ALONE_START_MS = 2_000;
/** Maximum number of waiting requests scanned when one completes. */
const SCANNED_MAX = 64;
/** What the regulator grants beyond the operation's own deadline, which the server enforces itself. */
const DEADLINE_GRACE_MS = 50;
const DEADLINE_GRACE_SHARE = 0.05;
/** This many answers to later requests cannot be a coincidence. */
const OVERTAKEN_BY = 16;

export function enterWaiting(regulator: LifecycleContext, request: PendingRequest): void {
  request.current = undefined;
  request.survivor = undefined;
  if (request.withheldFor !== undefined) return;
  regulator.lifecycle.waiting.add(request);
  tryDispatch(regulator, request);
  schedule(regulator, request);
}

/** True when it left the queue. */
export function tryDispatch(regulator: LifecycleContext, request: PendingRequest): boolean {
  if (isHeld(regulator, request) || isBehindEarlierRelease(regulator, request)) return false;
  const cancelledBy = carryOver(regulator, request);
  if (cancelledBy) {
    request.cancellation = { cause: "request-cancelled", detail: `cancelled by ${cancelledBy}` };
    regulator.attribution.callbacks.advance(request, "malformed");
    return true;
  }
  const domain = domainOf(regulator, request);
  if (!domain) {
    joinDomains(regulator, request);
    return false;
  }
  if (!isUsable(regulator, domain)) return false;
  const route = routeOf(regulator, request);
  if (route === "wait") return false;
  if (route === "shadow" || needsShadowRunFirst(regulator, request)) {
    if (transition(regulator, request, "suspended")) enterShadowing(regulator, request);
    return true;
  }
  const server = regulator.leases.servers.get(domain.holder);
  const disposable = route === "alone" || isForItsOwnWorker(regulator, request);
  if (!disposable && !regulator.lifecycle.survivors.holdsUp(domain) && tryDerivedRead(regulator, request)) return true;
  if (!server || regulator.lifecycle.survivors.holdsUp(domain)) return false;
  if (regulator.attribution.shadows.holdsUp(server.server) || !hasPlace(server, request, disposable)) return false;
  const isPinned = needsPin(regulator, request);
  const retry = (): void => void (regulator.lifecycle.waiting.has(request) && tryDispatch(regulator, request));
  request.pin = isPinned ? pinOf(regulator, request, domain, retry) : undefined;
  if (isPinned && !request.pin) return false;
  dispatch(regulator, request, domain, server, disposable);
  return true;
}

const hasPlace = (server: ExecutionServer, { isBatched }: PendingRequest, disposable: boolean): boolean =>
  server.running.size < server.capacity &&
  !(disposable && server.alone.size >= ALONE_MAX) &&
  !(isBatched && server.batched.size >= BATCHED_MAX);

export const isReleasedByReviewer = ({ internal, record }: PendingRequest): boolean =>
  internal === "rerun" || record.released === true;

/** Released requests run one after another, in the order of L3, since a later one may depend on an earlier one. */
function isBehindEarlierRelease({ logs }: LifecycleContext, request: PendingRequest): boolean {
  if (!isReleasedByReviewer(request)) return false;
  for (const other of logs.inProgress()) if (isReleasedByReviewer(other)) return other !== request;
  return false;
}

const isForItsOwnWorker = ({ attribution: { suspects }, step }: LifecycleContext, request: PendingRequest): boolean =>
  request.suspect || isReleasedByReviewer(request) || suspects.has(request.record.clientId, step.now);

export function dispatchWaiting(regulator: LifecycleContext): void {
  for (const request of [...regulator.lifecycle.waiting]) tryDispatch(regulator, request);
}

/** After a request completes, dispatches up to two of the oldest eligible ones: its replacement and one more. */
export function dispatchOldest(regulator: LifecycleContext): void {
  let scanned = 0;
  let dispatched = 0;
  for (const request of regulator.lifecycle.waiting) {
    if (tryDispatch(regulator, request)) dispatched++;
    if (!isReleasedByReviewer(request)) scanned++;
    if (dispatched === 2 || scanned >= SCANNED_MAX) return;
  }
}

/** If a request's clusters have different holders, joins their domains under one (docs/internals/protocol.md §3.1). */
function joinDomains(regulator: LifecycleContext, request: PendingRequest): void {
  const domains = new Set(request.clusters.map((cluster) => regulator.leases.placement.domainOf(cluster)));
  const newest = [...domains].reduce((best, each) => (each.epoch > best.epoch ? each : best));
  regulator.leases.moves.joined(regulator.step.now);
  if (newest.epoch > 0) requestEpochChange(regulator, newest, "clusters of one request", { join: [...domains] });
}

function dispatch(
  regulator: LifecycleContext,
  request: PendingRequest,
  domain: Domain,
  server: ExecutionServer,
  disposable: boolean,
): void {
  const { dependencies, wanted } = regulator;
  const { now } = regulator.step;
  const { record, requestId } = request;
  if (!wanted) return;
  const number = nextAttempt(regulator, request);
  const { profile } = wanted;
  const { dispatches } = regulator.lifecycle;
  const { silent } = regulator.leases;
  const testers =
    disposable || profile === "basic"
      ? testersOf(regulator, wanted, { domain, requestId, attempt: number, everybody: disposable })
      : dispatches.testers(server.server, domain.epoch, () => sharedTesters(domain, silent, now));
  if (silent.size > 0 && domain.members.some((member) => silent.has(member))) request.isForReadBatch = false;
  const graceMs = DEADLINE_GRACE_MS + (disposable ? ALONE_START_MS : 0);
  const { applicationVersion, operation } = record;
  const limitMs = regulator.attribution.lateness.attemptTimeouts.limitMs(
    applicationVersion,
    operation,
    request.deadlineMs,
  );
  const timeoutMs = Math.ceil(limitMs * (1 + DEADLINE_GRACE_SHARE)) + graceMs;
  const ticket = makeTicket(dependencies.hasher, regulator.leases.keys, {
    record,
    attempt: number,
    applicationVersion: applicationOf(regulator, record).version,
    readOnly: request.isForReadBatch,
    domain,
    executionServer: server.server,
    regulatorEpoch: regulator.epoch,
    profile,
    testers,
    expiresAt: Math.trunc(regulator.step.wall) + timeoutMs,
    pin: request.pin,
  });
  const order = { ticket, input: record.inputText, disposable, ...failureModeOf(regulator, request) };
  request.current = makeAttempt({
    number,
    domain,
    testers,
    server,
    disposable,
    dispatch: order,
    startedAt: now,
    limitMs,
    overtakenAt: server.served + server.running.size + OVERTAKEN_BY,
    deadlineAt: now + timeoutMs,
  });
  if (number === 1) request.cameSuspect = disposable;
  request.disposition = "retry";
  request.blamed = true;
  request.blame = undefined;
  request.abortedAfter = domain.epoch;
  server.running.add(requestId);
  regulator.leases.moves.touches.add(request.clusters);
  if (disposable) server.alone.add(requestId);
  if (request.isBatched) server.batched.add(requestId);
  note(regulator, request, {
    kind: "dispatched",
    attempt: number,
    server: server.server,
    epoch: domain.epoch,
    testers,
    members: domain.members,
    alone: disposable,
  });
  if (transition(regulator, request, "dispatched")) enterRunning(regulator, request);
  regulator.traffic.count("dispatched");
  publish(regulator, { kind: "dispatched", requestId, attempt: number, server: server.server, disposable });
  dispatches.add(regulator, server.server, order);
}

/** Resends the dispatch if no member has seen the attempt, in case it was lost. Servers ignore duplicates. */
export function dispatchAgain(
  regulator: LifecycleContext,
  { server, incarnation, dispatch: order, votes }: Attempt,
): void {
  if (order && votes.size === 0 && regulator.leases.servers.isLive(server, incarnation))
    regulator.lifecycle.dispatches.add(regulator, server, order);
}

export function enterRunning(regulator: LifecycleContext, request: PendingRequest): void {
  request.retryDelayMs = FIRST_RETRY_MS;
  retryAdaptively(regulator, request, FIRST_RETRY_MS);
}

export function makeAttempt(options: {
  readonly number: number;
  readonly domain: Domain;
  readonly testers: readonly ServerName[];
  readonly server: Pick<ExecutionServer, "server" | "incarnation" | "publicKey">;
  readonly disposable: boolean;
  readonly dispatch?: DispatchOrder;
  readonly startedAt: number;
  readonly limitMs: number;
  readonly overtakenAt: number;
  readonly deadlineAt: number;
}): Attempt {
  const { number, domain, testers, server, disposable, dispatch: order } = options;
  const { startedAt, limitMs, overtakenAt, deadlineAt } = options;
  return {
    number,
    epoch: domain.epoch,
    testers,
    server: server.server,
    incarnation: server.incarnation,
    publicKey: server.publicKey,
    members: domain.members,
    homeMembers: domain.members,
    disposable,
    dispatch: order,
    votes: new Map(),
    acceptance: undefined,
    designated: order?.ticket.body.profile === "basic" ? testers.slice(0, verdictsNeeded(testers)) : [...testers],
    startedAt,
    limitMs,
    overtakenAt,
    deadlineAt,
    divergence: undefined,
    escalated: false,
    replyAsked: false,
    sawOutage: false,
  };
}
