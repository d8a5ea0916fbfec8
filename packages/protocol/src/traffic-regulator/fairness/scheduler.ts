/**
 * Decides when each new request is admitted, and which are shed (ADR 0051). A waiting request is in no log, so shedding it
 * costs nothing and leaves no doubt about its outcome.
 */
import { type CallerClass, WORK_PER_UNIT } from "@redoubt/shared";
import type { AdmitRequest } from "../request-types.ts";
import { type Caller, Callers } from "./callers.ts";
import { FairQueue } from "./fair-queue.ts";
import { InFlight, type Seat } from "./in-flight.ts";
import type { Usage } from "./usage.ts";

/** Characters of input or reply that count as one cost unit. @limit Rate limits */
const UNIT_CHARACTERS = 20_000;
/** Characters of input in the queue; beyond that the heaviest callers get 429 `too-many-requests`. @limit Rate limits */
const QUEUED_CHARACTERS_MAX = 64 * 1024 * 1024;
/** A queue of this many requests is shortened by shedding. @limit Rate limits */
const LONG_QUEUE = 256;
/** Waiting requests that each caller keeps then. @limit Rate limits */
const KEPT_PER_CALLER = 8;
/** Time after which its other requests get 429 `too-many-requests`. @limit Rate limits */
const SHED_AFTER_MS = 1_000;
/** The share of a full queue that heavy callers keep. */
const HEAVY_PLACES = 1 / 16;
/** What a caller's concurrent requests count for at least, until one of its requests has been measured. */
const UNMEASURED_COST = 32;
/** Requests in progress up to which a heavy client with a key counts as modest. @limit Rate limits */
const MODEST_REQUESTS = 16;
/** Wait after which a modest client's request starts at its turn, even if the heavy callers' window is full. @limit Rate limits */
const MODEST_WAIT_MS = 3_000;
const REVIEW_MS = 50;
/** Without a reply for this long, requests are waiting for a failover and not for each other. */
const STALL_MS = 500;
/** A shorter wait is not reported as being held back. */
const NOTICEABLE_MS = 100;

/** A request between its arrival and its admission. */
export interface Turn {
  readonly request: AdmitRequest;
  readonly caller: Caller;
  /** Of its caller, its class and its operation. */
  readonly usages: readonly Usage[];
  readonly address: string;
  readonly arrivedAt: number;
  /** Its estimated cost, divided by its operation's weight. */
  demand: number;
}

/** What is known about a request that was answered at its first attempt. */
export interface Measured {
  /** As the replicas counted it. */
  readonly work: number;
  readonly replyCharacters: number;
  readonly kind: "read" | "write";
}

export interface Conditions<Key> {
  readonly waitMaxMs: number;
  /** A failover or a pause has left a backlog, which is no sign of overload. */
  readonly hasBacklog: boolean;
  readonly isMachineSlow?: boolean;
  /** True for a request that now waits for something else, such as the suspect lane. */
  readonly isSetAside: (key: Key) => boolean;
}

const inputCostOf = ({ request }: Turn): number => 1 + request.inputText.length / UNIT_CHARACTERS;

function estimateOf(turn: Turn): number {
  const { caller, request } = turn;
  return inputCostOf(turn) + (caller.costs.get(request.operation) ?? caller.group.costs.get(request.operation) ?? 0);
}

export class Scheduler<Key> {
  readonly callers = new Callers();
  readonly #inFlight: InFlight;
  readonly #running = new Map<Key, { readonly turn: Turn; seat: Seat }>();
  readonly #ordinary = new FairQueue<Turn>((turn) => this.#demandOf(turn));
  readonly #heavy = new FairQueue<Turn>((turn) => this.#demandOf(turn));
  #characters = 0;
  #reviewedAt = Number.NEGATIVE_INFINITY;

  constructor(windowScale = 1) {
    this.#inFlight = new InFlight(windowScale);
  }

  get waiting(): number {
    return this.#ordinary.size + this.#heavy.size;
  }

  wakeAt(now: number): number {
    if (this.waiting === 0) return Infinity;
    const { pausedUntil } = this.#inFlight;
    return Math.min(this.#reviewedAt + REVIEW_MS, pausedUntil > now ? pausedUntil : Infinity);
  }

  isStalled(now: number, forMs = STALL_MS): boolean {
    return !this.#inFlight.isEmpty && now - this.#inFlight.progressAt > forMs;
  }

  /** The average number of requests in flight in about the last second, without those of heavy callers. */
  occupancyAt(now: number): number {
    return this.#inFlight.occupancyAt(now);
  }

  #demandOf(turn: Turn): number {
    const { costs, running } = turn.caller;
    const cost = Math.max(estimateOf(turn), running > 0 && costs.size === 0 ? UNMEASURED_COST : 0);
    return cost / (this.callers.policies.weightOf("operation", turn.request.operation) ?? 1);
  }

  #heavyCostOf(turn: Turn): number {
    const { caller } = turn;
    return this.#demandOf(turn) / caller.weight / (caller.isUnproven ? caller.group.weight : 1);
  }

  #hasRoomForHeavy(turn: Turn, now: number): boolean {
    const { isEndUser, running, waiting } = turn.caller;
    // Its cost may be the time of a slow cluster, such as one with a faulty tester.
    if (!isEndUser && running + waiting <= MODEST_REQUESTS && now - turn.arrivedAt >= MODEST_WAIT_MS) return true;
    return this.#inFlight.hasRoomForHeavy(this.#heavyCostOf(turn), isEndUser, now, this.callers.entitledCost);
  }

  arrive(request: AdmitRequest, principal: string, callerClass: CallerClass, address: string, now: number): Turn {
    const caller = this.callers.of(principal, callerClass, now);
    const usages = [caller, caller.group, this.callers.operation(request.operation)];
    return { request, caller, usages, address, arrivedAt: now, demand: 0 };
  }

  /** Returns 0, or the milliseconds until all of the administrators' rates allow the request. */
  limit({ caller, request, usages }: Turn, now: number): number {
    const { policies } = this.callers;
    const waitMs = Math.max(
      policies.waitMs("caller", caller.name, now),
      policies.waitMs("class", caller.class, now),
      policies.waitMs("operation", request.operation, now),
    );
    if (waitMs > 0) for (const usage of usages) usage.refused(now);
    return waitMs;
  }

  /** Counts an accepted request against those rates. */
  charge({ caller, request }: Turn, now: number): void {
    const { policies } = this.callers;
    policies.charge("caller", caller.name, now);
    policies.charge("class", caller.class, now);
    policies.charge("operation", request.operation, now);
  }

  mayStart(turn: Turn, now: number): boolean {
    if (turn.caller.waiting > 0) return false;
    if (!turn.caller.isHeldBack) return this.#ordinary.size === 0 && this.#inFlight.hasRoom;
    return this.#heavy.size === 0 && this.#hasRoomForHeavy(turn, now);
  }

  /** Returns the requests that are shed so that at most `waitingMax` wait. This one may be among them. */
  enqueue(turn: Turn, waitingMax: number, now: number): Turn[] {
    turn.demand = this.#demandOf(turn);
    this.#countWaiting(turn, 1, now);
    this.#push(turn);
    const shed: Turn[] = [];
    while (this.waiting > Math.max(0, waitingMax) || this.#characters > QUEUED_CHARACTERS_MAX) {
      const queue = this.#heavy.size > HEAVY_PLACES * this.waiting ? this.#heavy : this.#ordinary;
      shed.push(this.#shed(queue.evict() as Turn, now));
    }
    return shed;
  }

  #push(turn: Turn): void {
    const { caller, address } = turn;
    const path =
      caller.class === "new"
        ? [caller.group, { name: address, weight: caller.weight }, caller]
        : [caller.group, caller];
    (caller.isHeldBack ? this.#heavy : this.#ordinary).push(path, turn);
  }

  #countWaiting({ caller, usages, demand, request }: Turn, sign: number, now: number): void {
    for (const usage of usages) usage.waiting += sign;
    this.#characters += sign * request.inputText.length;
    this.callers.addDemand(caller, sign * demand, now);
  }

  #shed(turn: Turn, now: number): Turn {
    this.#countWaiting(turn, -1, now);
    for (const usage of turn.usages) usage.refused(now);
    if (!this.isStalled(now)) noteHeldBack(turn, now);
    return turn;
  }

  /** Takes the next request for which there is room. */
  next(now: number): Turn | undefined {
    const heavy = this.#heavy.next;
    const isHeavy = heavy !== undefined && this.#hasRoomForHeavy(heavy, now);
    const turn = isHeavy ? this.#heavy.shift() : this.#inFlight.hasRoom ? this.#ordinary.shift() : undefined;
    if (!turn) return undefined;
    this.#countWaiting(turn, -1, now);
    if (isHeavy && now - turn.arrivedAt >= NOTICEABLE_MS) noteHeldBack(turn, now);
    return turn;
  }

  takeAll(now: number): Turn[] {
    const turns = [this.#ordinary, this.#heavy].flatMap((queue) => queue.remove(() => true));
    for (const turn of turns) this.#countWaiting(turn, -1, now);
    return turns;
  }

  start(key: Key, turn: Turn, now: number): void {
    const { caller } = turn;
    turn.demand = this.#demandOf(turn);
    caller.running++;
    this.callers.addDemand(caller, turn.demand, now);
    const seat = this.#inFlight.add(estimateOf(turn), caller.isHeldBack ? this.#heavyCostOf(turn) : 0, now);
    this.#running.set(key, { turn, seat });
  }

  /** Frees the request's place and charges it. Without a measurement, the estimate stands. */
  end(key: Key, now: number, measured?: Measured): void {
    const running = this.#running.get(key);
    if (!running) return;
    const { turn, seat } = running;
    this.#running.delete(key);
    this.#inFlight.remove(seat, now);
    turn.caller.running--;
    this.callers.addDemand(turn.caller, -turn.demand, now);
    const cost = measured ? this.#measure(turn, seat, measured, now) : seat.cost;
    for (const usage of turn.usages) usage.ended(cost, now);
  }

  #measure(turn: Turn, seat: Seat, { work, replyCharacters, kind }: Measured, now: number): number {
    const { caller, request } = turn;
    const sizeCost = inputCostOf(turn) + work / WORK_PER_UNIT + replyCharacters / UNIT_CHARACTERS;
    const cost = this.#inFlight.answered(seat, sizeCost, kind, now);
    const beyondInput = cost - inputCostOf(turn);
    for (const { costs } of [caller, caller.group])
      costs.set(request.operation, (beyondInput + (costs.get(request.operation) ?? beyondInput)) / 2);
    return cost;
  }

  isReviewDue(now: number): boolean {
    return now >= this.#reviewedAt + REVIEW_MS && !this.callers.isEmpty;
  }

  /** Decides anew who is heavy, and returns the requests that are shed. */
  review(now: number, { waitMaxMs, hasBacklog, isMachineSlow = false, isSetAside }: Conditions<Key>): Turn[] {
    this.#inFlight.isMachineSlow = isMachineSlow;
    this.callers.hasBacklog = hasBacklog;
    for (const key of this.#running.keys()) if (isSetAside(key)) this.end(key, now);
    const isServing = !this.isStalled(now);
    // The demand that builds up during a stall stays out of the averages.
    this.callers.judge(now, isServing ? Math.min(now - this.#reviewedAt, STALL_MS) : 0);
    this.callers.forgetIdle(now);
    this.#reviewedAt = now;
    for (const running of this.#running.values())
      if (running.turn.caller.isHeldBack && running.seat.heavyCost === 0)
        running.seat = this.#inFlight.makeHeavy(running.seat, this.#heavyCostOf(running.turn), now);
    if (this.waiting === 0) return [];
    const mayShed = isServing && !hasBacklog && this.waiting > LONG_QUEUE;
    const shed = new Set<Turn>();
    const moved = [this.#ordinary, this.#heavy].flatMap((queue) =>
      queue.remove((turn) => {
        const { caller, arrivedAt } = turn;
        const isExcess = mayShed && caller.waiting > KEPT_PER_CALLER && caller.class !== "system";
        if (now - arrivedAt < (isExcess ? SHED_AFTER_MS : waitMaxMs))
          return caller.isHeldBack !== (queue === this.#heavy);
        shed.add(this.#shed(turn, now));
        return true;
      }),
    );
    for (const turn of moved) if (!shed.has(turn)) this.#push(turn);
    return [...shed];
  }
}

/** A class is held back only if that is not down to single callers. */
function noteHeldBack({ caller, usages }: Turn, now: number): void {
  for (const usage of usages) if (usage !== caller.group || !caller.isHeavy) usage.heldBack.note(now);
}
