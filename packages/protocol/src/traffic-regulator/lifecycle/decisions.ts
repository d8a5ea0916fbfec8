/** Applies the masters' decisions, strictly in slot order (docs/internals/protocol.md §2, §4). */
import {
  type ChangeName,
  type ClusterRange,
  type Decision,
  type Digest,
  erasedRequestsOf,
  type Horizon,
  type PrimaryIsMessage,
  readErasurePlan,
  type RequestId,
  type StreamMessage,
  unreachable,
  type VerifiedDecision,
  verifiedRequests,
} from "@redoubt/shared";
import { put } from "../../core.ts";
import { inRanges } from "../../ranges.ts";
import { judgeDivergenceNow, loseAttempt, startRuns } from "../attribution/index.ts";
import { append, isPrimary, sendTo } from "../context.ts";
import { eraseBefore } from "../learning/index.ts";
import { domainOf, moveLeases, repeatSplit, reviewPlacement, sendTicketKey, sendTicketKeys } from "../leases/index.ts";
import { generationAt, noteById, type PendingRequest, reportEvent } from "../logs/index.ts";
import type { RepliesErasedRecord } from "../types.ts";
import { advance, finishFetching } from "./advance.ts";
import { settleChange } from "./completion.ts";
import { dispatchWaiting } from "./dispatch.ts";
import { startGenesis } from "./genesis.ts";
import { recoverRun } from "./intake.ts";
import { askOutcome } from "./master-queries.ts";
import { closedByMasters, expire, isBeforeHorizon, resolveAborted } from "./outcomes.ts";
import { applyVerified } from "./release/answers.ts";
import { reviewShortcut } from "./release/shortcut.ts";
import { noteSurvivors } from "./release/survivors.ts";
import type { LifecycleContext } from "./state.ts";
import { hasFailure, noteLostAttempt } from "./timeouts/attempt-limit.ts";

/** The position in the stream is journalled at least this often. After a restart or failover, nothing is served until the rest is read again. */
const SLOTS_PER_CHECKPOINT = 2_000;
const BYTES_PER_CHECKPOINT = 1024 * 1024;

export function onStream(regulator: LifecycleContext, message: StreamMessage): void {
  const { link } = regulator.leases;
  const { now } = regulator.step;
  let moved = skipToHorizon(regulator, message);
  const { slots, hole } = link.receive(message, now);
  if (hole && link.mayFollowForHole(now)) follow(regulator);
  for (const { decisions } of slots)
    for (const decision of decisions) {
      moved = applyDecision(regulator, decision) || moved;
      if (decision.kind === "verified") regulator.leases.unsavedStreamBytes += decision.summary?.length ?? 0;
    }
  const { placementSavedThrough, unsavedStreamBytes } = regulator.leases;
  const isDue =
    link.through - placementSavedThrough >= SLOTS_PER_CHECKPOINT || unsavedStreamBytes >= BYTES_PER_CHECKPOINT;
  if (moved || isDue) savePlacement(regulator);
}

/** The epochs that this regulator missed have all ended, so the rest of the stream corrects its placement. */
function skipToHorizon(regulator: LifecycleContext, { horizon, resume }: StreamMessage): boolean {
  const { link } = regulator.leases;
  if (!horizon || !resume || link.through >= horizon.slot) return false;
  link.through = horizon.slot;
  expireBefore(regulator, horizon, () => true);
  erase(regulator, horizon);
  // Of the erasures that it has missed, it knows only that they concern older requests.
  eraseReplies(regulator, { number: horizon.erasedBefore ?? 0, at: horizon.at, requestIds: [] });
  if (resume.lease) onPrimary(regulator, { kind: "primary", component: "traffic-regulator", ...resume.lease });
  return true;
}

/** Replies within the idempotency window stay, whatever the masters' clocks show. */
function erase(regulator: LifecycleContext, { at, slot }: Horizon): void {
  const { logs, leases } = regulator;
  const before = Math.min(at, Math.trunc(regulator.step.wall) - regulator.settings.windowMs);
  logs.seeds = generationAt(logs.seeds, slot, leases.link.through);
  append(regulator, { kind: "erased", before, seeds: logs.seeds });
  eraseBefore(regulator, before);
}

function eraseReplies(regulator: LifecycleContext, erasure: Omit<RepliesErasedRecord, "kind">): void {
  const { logs } = regulator;
  if (erasure.number <= logs.erased.number) return;
  for (const requestId of erasure.requestIds) {
    const request = logs.pending(requestId);
    if (!request) continue;
    request.ending = { kind: "expired", isErased: true };
    advance(regulator, request, "closed");
  }
  const record = { kind: "repliesErased", ...erasure } as const;
  append(regulator, record);
  logs.eraseReplies(record);
}

function expireBefore(
  regulator: LifecycleContext,
  horizon: Horizon,
  isAffected: (request: PendingRequest) => boolean,
): void {
  for (const request of [...regulator.logs.allPending()])
    if (isBeforeHorizon(request, horizon) && isAffected(request)) expire(regulator, request);
}

/** Sent to all masters, because the next primary must know its followers. */
export function follow(regulator: LifecycleContext): void {
  for (const master of regulator.leases.link.masters)
    sendTo(regulator, "state-master", master, {
      kind: "follow",
      after: regulator.leases.link.through,
      restarted: false,
    });
}

function savePlacement(regulator: LifecycleContext): void {
  const through = regulator.leases.link.through;
  regulator.leases.placementSavedThrough = through;
  regulator.leases.unsavedStreamBytes = 0;
  const domains = regulator.leases.placement.export();
  const survivors = regulator.lifecycle.survivors.requestIds();
  regulator.leases.savedPlacement = {
    kind: "placement",
    through,
    domains,
    heads: regulator.lifecycle.ancestors.export(),
    ...(survivors.length > 0 ? { survivors } : {}),
  };
  append(regulator, regulator.leases.savedPlacement);
}

/** True when the placement and the position in the stream are to be saved. */
function applyDecision(regulator: LifecycleContext, decision: Decision): boolean {
  switch (decision.kind) {
    case "epochOpened":
      onEpochOpened(regulator, decision);
      return true;
    case "settled":
      onSettled(regulator, decision);
      return true;
    case "verified":
      onVerified(regulator, decision);
      return false;
    case "closed":
      noteById(regulator, decision.requestId, { kind: "decided", decision: "closed", attempt: null });
      closedByMasters(regulator, decision.requestId);
      return false;
    case "primary":
      onPrimary(regulator, decision);
      return false;
    // A restart must not fall behind a horizon at this mark.
    case "marked":
      return true;
    // The replicas are about to drop the replies that these requests wait for.
    case "horizon":
      expireBefore(regulator, decision.horizon, ({ state }) => state === "fetching");
      erase(regulator, decision.horizon);
      return false;
    case "erased": {
      const plan = readErasurePlan(decision.plan);
      eraseReplies(regulator, { number: plan.number, at: plan.at, requestIds: erasedRequestsOf(plan) });
      return false;
    }
    default:
      return unreachable(decision);
  }
}

function onPrimary(regulator: LifecycleContext, decision: Extract<Decision, { kind: "primary" }>): void {
  const { settings } = regulator;
  const { link } = regulator.leases;
  if (decision.component !== "traffic-regulator" || decision.epoch <= regulator.epoch) return;
  if (decision.server === settings.self && decision.nonce === link.nonce) {
    if (regulator.epoch > 0) return;
    link.granted(regulator.step.now);
    regulator.epoch = decision.epoch;
    sendTicketKeys(regulator);
    reviewShortcut(regulator);
    reviewPlacement(regulator);
    return;
  }
  if (!isPrimary(regulator)) return;
  if (decision.server !== settings.self) {
    regulator.demoted = true;
    put(regulator.step, { kind: "passedOver", server: decision.server, epoch: decision.epoch });
    return;
  }
  // A claim of this server's earlier process was decided late. Everything starts again under a new epoch.
  regulator.epoch = 0;
  link.claimAgain(regulator.dependencies.makeKey());
}

/** Handles the masters' response to a refused claim. */
export function onPrimaryIs(regulator: LifecycleContext, { server, epoch }: PrimaryIsMessage): void {
  const { link } = regulator.leases;
  if (link.claimed || server === "" || server === regulator.settings.self || epoch === link.replaces) return;
  put(regulator.step, { kind: "passedOver", server, epoch });
}

function onEpochOpened(regulator: LifecycleContext, decision: Extract<Decision, { kind: "epochOpened" }>): void {
  const replaced = regulator.leases.placement.open(decision, regulator.step.now);
  // A domain that lost only some of its clusters still exists, and keeps its pending epoch-change request.
  const gone = replaced.filter((domain) => !regulator.leases.placement.domains.includes(domain));
  const reason =
    regulator.leases.epochChanges.fulfilled(gone) ?? (gone.length > 0 ? "state masters" : "lease of a part moved");
  for (const request of [...regulator.logs.allPending()]) {
    const { current } = request;
    if (request.state !== "running" || !current || current.epoch >= decision.epoch) continue;
    if (!inRanges(decision.clusters, request.home)) continue;
    judgeDivergenceNow(regulator, request, current);
    loseAttempt(regulator, request);
  }
  for (const member of decision.members) if (isPrimary(regulator)) sendTicketKey(regulator, member);
  // Reported once by the primary at the time, and not again by one that replays the stream.
  if (isPrimary(regulator))
    reportEvent(regulator, {
      kind: "epochOpened",
      epoch: decision.epoch,
      objectClusters: decision.clusters.reduce((sum, { from, to }) => sum + to - from + 1, 0),
      holder: decision.holder,
      reason,
    });
  if (moveLeases(regulator)) dispatchWaiting(regulator);
  reviewPlacement(regulator);
}

function onSettled(regulator: LifecycleContext, decision: Extract<Decision, { kind: "settled" }>): void {
  const { clusters, epoch, survivors } = decision;
  regulator.leases.placement.settle(epoch, clusters);
  noteSurvivors(regulator, decision);
  regulator.lifecycle.shortcut.settled(clusters, survivors);
  const kept = new Map(survivors.map((change) => [change.requestId, change]));
  const requests = [...regulator.logs.allPending()].filter(({ home }) => inRanges(clusters, home));
  const isBlameless = !hasFailure(requests);
  for (const request of requests) settleRequest(regulator, request, epoch, kept, isBlameless);
  if (moveLeases(regulator)) dispatchWaiting(regulator);
  dispatchWaiting(regulator);
  startRuns(regulator);
  checkAgain(regulator, clusters);
  if (isPrimary(regulator)) startGenesis(regulator);
}

function settleRequest(
  regulator: LifecycleContext,
  request: PendingRequest,
  epoch: number,
  kept: ReadonlyMap<RequestId, ChangeName>,
  isBlameless: boolean,
): void {
  const survivor = kept.get(request.requestId);
  if (survivor) {
    request.survivor = survivor;
    forgetRivals(request, survivor.digest);
    if (!advance(regulator, request, "survived")) regulator.lifecycle.toJudge.add(request);
    return;
  }
  // The assigned server left no change, so one that survives a later epoch is another server's.
  if (request.assigned && request.assigned.epoch < epoch) request.assigned = undefined;
  const isOver =
    (request.state === "running" && (request.current?.epoch ?? epoch) < epoch) ||
    (request.state === "doomed" && request.abortedAfter < epoch) ||
    request.state === "surviving";
  if (!isOver) return;
  if (isBlameless) noteLostAttempt(regulator, request);
  resolveAborted(regulator, request);
}

/** All members now hold the survivor. Votes for other changes are stale, so those servers must be asked again. */
function forgetRivals({ current }: PendingRequest, survivor: Digest): void {
  for (const words of [current?.votes, current?.acceptance])
    for (const [server, { changeDigest }] of words ?? []) if (changeDigest !== survivor) words?.delete(server);
}

/** Sends the outcome queries and the replies that were waiting for the settlement. */
function checkAgain(regulator: LifecycleContext, clusters: readonly ClusterRange[]): void {
  for (const request of [...regulator.logs.allPending()]) {
    if (!inRanges(clusters, request.home)) continue;
    if (request.state === "checking" && domainOf(regulator, request)) askOutcome(regulator, request);
    else if (request.state === "fetching") finishFetching(regulator, request);
  }
}

function onVerified(regulator: LifecycleContext, decision: VerifiedDecision): void {
  const { logs, lifecycle } = regulator;
  const { digest } = decision.change;
  lifecycle.shortcut.released.delete(digest);
  if (!decision.readOnly) {
    settleChange(regulator, logs.pending(decision.change.requestId), digest);
    lifecycle.ancestors.verified(digest, decision.clusters);
    for (const cluster of decision.clusters)
      lifecycle.reads.points.verified(regulator.leases.placement.domainOf(cluster), digest);
  }
  for (const { change, replyDigest } of verifiedRequests(decision)) {
    const request = logs.pending(change.requestId) ?? recoverRun(regulator, change.requestId);
    noteById(regulator, change.requestId, { kind: "decided", decision: "verified", attempt: change.attempt });
    if (request) applyVerified(regulator, request, { kind: "verified", change, replyDigest });
  }
  const { byDigest } = lifecycle.survivors;
  const survivor = byDigest.get(digest);
  if (!survivor) return;
  byDigest.delete(digest);
  if (lifecycle.survivors.holdsUp(survivor)) return;
  repeatSplit(regulator);
  dispatchWaiting(regulator);
  startRuns(regulator);
}
