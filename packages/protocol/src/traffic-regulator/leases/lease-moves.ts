/**
 * Load balancing: moves part of an overloaded domain to an idle execution server (docs/internals/protocol.md §4, ADR 0013). A
 * move starts when a lease holder has been overloaded for a while, another server is idle, and recent requests split
 * into two sets of object clusters. One domain at a time passes through these phases:
 *
 *   draining   nothing is dispatched there for 100 ms, so that running requests can finish;
 *   closing    the domain gets a new epoch with the same holder, whose settlement decides all pending changes;
 *   splitting  no ticket names that epoch, so no change spans the cut, and the masters open an epoch for the part;
 *   burning    if the masters are too slow, the domain gets another epoch, so that a late answer has no effect.
 *
 * Dispatch to the domain is paused throughout (`isUsable`). Any other change of its epoch cancels the move.
 */
import type { ClusterRange, Epoch, ObjectClusterNumber, ServerName } from "@redoubt/shared";
import { toRanges } from "../../ranges.ts";
import { isPrimary } from "../context.ts";
import type { OverloadRules } from "../types.ts";
import { requestEpochChange } from "./epoch-changes.ts";
import { sendToMasters } from "./messages.ts";
import type { Domain, PlacementTable } from "./placement.ts";
import { planSplit, RecentTouches } from "./split-plan.ts";
import type { LeasesContext } from "./state.ts";

export const OVERLOAD: OverloadRules = { running: 128, sustainedMs: 3_000, requestsMin: 1_024 };

const DRAIN_MS = 100;
const MOVE_MS = 3_000;
const REPEAT_MS = 300;
const TOUCHES_MAX = 4_096;
/** Minimum time between moves. Doubled whenever a join follows, so that related clusters stay together. */
const PAUSE_MS = 60_000;
const PAUSE_MAX_MS = 60 * 60_000;

interface Move {
  phase: "draining" | "closing" | "splitting" | "burning";
  readonly part: readonly ClusterRange[];
  /** One cluster of the part being moved. Dispatch to its domain is paused. */
  readonly cluster: ObjectClusterNumber;
  readonly target: { readonly server: ServerName; readonly incarnation: string };
  /** Epoch that is being left; in `splitting` and `burning` the one in which nothing was dispatched. */
  epoch: Epoch;
  readonly holder: ServerName;
  readonly since: number;
  sentAt: number;
}

export class LeaseMoves {
  readonly touches = new RecentTouches(TOUCHES_MAX);
  current: Move | undefined;
  /** When each overloaded holder became overloaded. */
  readonly overloadedSince = new Map<ServerName, number>();
  /** Requests in the fair queue, which count towards the load of every busy holder. */
  queued = 0;
  notBefore = 0;
  pauseMs = PAUSE_MS;
  readonly rules: OverloadRules;

  constructor(rules: OverloadRules = OVERLOAD) {
    this.rules = rules;
  }

  /** Nothing may be dispatched in this domain now. */
  holds(placement: PlacementTable, domain: Domain): boolean {
    return this.current !== undefined && placement.domainOf(this.current.cluster) === domain;
  }

  /** Backs off after a request needed clusters from different domains, which shows that the move did not pay. */
  joined(now: number): void {
    if (now < this.notBefore - this.pauseMs / 2) return;
    this.pauseMs = Math.min(PAUSE_MAX_MS, this.pauseMs * 2);
    this.notBefore = now + this.pauseMs;
  }
}

/**
 * Starts a move if one is due, or advances the current one. Called during maintenance and after decisions. Returns true
 * when a move has finished and paused requests may be dispatched.
 */
export function moveLeases(regulator: LeasesContext): boolean {
  const { moves } = regulator.leases;
  if (!isPrimary(regulator)) {
    moves.current = undefined;
    return false;
  }
  if (moves.current) proceed(regulator, moves.current);
  else {
    considerMove(regulator);
    return false;
  }
  return moves.current === undefined;
}

/** The masters refuse to split a domain that has undecided survivors, so the request is repeated once those are verified. */
export function repeatSplit(regulator: LeasesContext): void {
  const move = regulator.leases.moves.current;
  if (move?.phase !== "splitting") return;
  move.sentAt = Number.NEGATIVE_INFINITY;
  moveLeases(regulator);
}

function considerMove(regulator: LeasesContext): void {
  const { moves, placement } = regulator.leases;
  const { now } = regulator.step;
  const overloaded = findOverloaded(regulator);
  if (!overloaded || now < moves.notBefore) return;
  const target = findIdle(regulator);
  if (!target) return;
  const part = planSplit(
    moves.touches.all,
    (cluster) => placement.domainOf(cluster) === overloaded,
    moves.rules.requestsMin,
  );
  const [cluster] = part ?? [];
  if (!part || cluster === undefined) return;
  moves.notBefore = now + moves.pauseMs;
  moves.overloadedSince.clear();
  moves.current = {
    phase: "draining",
    part: toRanges(part),
    cluster,
    target: { server: target.server, incarnation: target.incarnation },
    epoch: overloaded.epoch,
    holder: overloaded.holder,
    since: now,
    sentAt: Number.NEGATIVE_INFINITY,
  };
}

function findOverloaded({
  epoch,
  leases: { moves, placement, servers },
  step: { now },
}: LeasesContext): Domain | undefined {
  const { running, sustainedMs } = moves.rules;
  let found: Domain | undefined;
  for (const domain of placement.domains) {
    const holder = servers.get(domain.holder);
    if (
      !holder?.running.size ||
      holder.running.size + moves.queued < running ||
      !domain.settled ||
      domain.epoch <= epoch
    ) {
      moves.overloadedSince.delete(domain.holder);
      continue;
    }
    const since = moves.overloadedSince.get(domain.holder) ?? now;
    moves.overloadedSince.set(domain.holder, since);
    if (now - since >= sustainedMs) found ??= domain;
  }
  return found;
}

/** A live server that holds nothing, runs nothing and has no strikes. */
const findIdle = ({ leases: { servers, placement }, step: { now } }: LeasesContext) =>
  servers.live.find(
    ({ server, running }) =>
      running.size === 0 &&
      servers.strikes(server, now) === 0 &&
      placement.domains.every((domain) => domain.holder !== server),
  );

function proceed(regulator: LeasesContext, move: Move): void {
  const domain = regulator.leases.placement.domainOf(move.cluster);
  switch (move.phase) {
    case "draining":
      if (domain.epoch !== move.epoch) end(regulator);
      else if (
        regulator.step.now - move.since >= DRAIN_MS ||
        regulator.leases.servers.get(move.holder)?.running.size === 0
      ) {
        move.phase = "closing";
        requestEpochChange(regulator, domain, `part of its object clusters goes to ${move.target.server}`);
      }
      return;
    case "closing":
      if (domain.epoch === move.epoch) return;
      if (domain.holder !== move.holder) end(regulator);
      else if (domain.settled) {
        move.phase = "splitting";
        move.epoch = domain.epoch;
        split(regulator, move, domain);
      }
      return;
    case "splitting":
      if (domain.epoch !== move.epoch) end(regulator);
      else split(regulator, move, domain);
      return;
    case "burning":
      if (domain.epoch !== move.epoch) end(regulator);
      return;
  }
}

function split(regulator: LeasesContext, move: Move, domain: Domain): void {
  const { now } = regulator.step;
  const { servers, placement } = regulator.leases;
  const { server, incarnation } = move.target;
  const isTaken = placement.domains.some(({ holder }) => holder === server);
  if (now - move.since >= MOVE_MS || isTaken || !servers.isLive(server, incarnation)) {
    move.phase = "burning";
    requestEpochChange(regulator, domain, "a lease move timed out");
    return;
  }
  if (now - move.sentAt < REPEAT_MS) return;
  move.sentAt = now;
  sendToMasters(regulator, {
    kind: "requestEpoch",
    clusters: move.part,
    epochMax: move.epoch,
    holder: server,
    members: domain.wanted ?? domain.members,
    faultsTolerated: domain.faultsTolerated,
    invalid: [],
    part: true,
  });
}

function end(regulator: LeasesContext): void {
  regulator.leases.moves.current = undefined;
  regulator.leases.moves.touches.clear();
}
