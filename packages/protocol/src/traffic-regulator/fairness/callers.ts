/**
 * Tracks the recent callers and decides which are heavy (ADR 0051). That depends on their demand, the cost of their unanswered
 * requests, because the usage of a caller that is held back falls and its demand does not.
 */
import {
  type CallerClass,
  CLASS_WEIGHTS,
  callerClasses,
  HEAVIEST_REPORTED_MAX,
  type LoadReport,
} from "@redoubt/shared";
import { Policies } from "./policies.ts";
import { Streak, Usage } from "./usage.ts";

/** A caller is heavy if its demand is this many times that of another active caller. @limit Rate limits */
const HEAVY_RATIO = 6;
/** The average demand, in cost units, below which nobody is heavy. @limit Rate limits */
const HEAVY_DEMAND_MIN = 20;
/** A demand of this many times the threshold counts at once, before the average has risen. */
const BURST_FACTOR = 4;
/** After a failover every steady user has a backlog, so an established one needs this many times the demand. */
const BACKLOG_FACTOR = 10;
/** A heavy established user may have this many times the cost in flight that a light one has. */
const ENTITLED_FACTOR = 3;
const AVERAGE_MS = 1_500;
/** How long a caller counts as active after its last reply. @limit Rate limits */
const ACTIVE_MS = 1_000;
/** How long an account stays in the class of new accounts while that class is busy. @limit Rate limits */
const STAYS_NEW_MS = 3_600_000;
/** Above this number, callers without requests in progress are forgotten. */
const CALLERS_MAX = 20_000;
/** How long an idle caller or operation stays in the report. A caller is remembered twice as long. */
const LISTED_MS = 60_000;
const FORGET_EVERY_MS = 1_000;

/** A caller, or a class of them. */
class Party extends Usage {
  weight = 1;
  /** Of a class: without its heavy callers. */
  demand = 0;
  averageDemand = 0;
  isHeavy = false;
  /** What its requests have cost recently beyond their input, by operation. */
  readonly costs = new Map<string, number>();

  /** The demand that it was last compared with. */
  #lightest = Infinity;

  judge(lightest = this.#lightest, demandMin = HEAVY_DEMAND_MIN): void {
    this.#lightest = lightest;
    const threshold = this.weight * Math.max(demandMin, HEAVY_RATIO * lightest);
    this.isHeavy = Math.max(this.averageDemand, this.demand / BURST_FACTOR) >= threshold * (this.isHeavy ? 0.5 : 1);
  }
}

export class Caller extends Party {
  group: Party;
  readonly seenAt: number;
  activeAt: number;
  running = 0;
  /** The cost of its latest request. */
  latestCost = 1;

  constructor(principal: string, group: Party, now: number) {
    super(principal);
    this.group = group;
    this.seenAt = now;
    this.activeAt = now;
  }

  get class(): CallerClass {
    return this.group.name as CallerClass;
  }

  /** Anybody can have any number of such identities. */
  get isUnproven(): boolean {
    return this.class === "anonymous" || this.class === "new";
  }

  get isEndUser(): boolean {
    return this.isUnproven || this.class === "established";
  }

  get level(): number {
    return Math.max(this.averageDemand, this.demand, this.latestCost) / this.weight;
  }

  get isHeldBack(): boolean {
    return this.isHeavy || this.group.isHeavy;
  }
}

/** The two lowest levels of a sample. A burst must not raise the level that it is compared with. */
class Lightest {
  #caller: Caller | undefined;
  #level = Infinity;
  #nextLevel = Infinity;

  add(caller: Caller): void {
    const { level } = caller;
    this.#nextLevel = Math.min(this.#nextLevel, Math.max(this.#level, level));
    if (level >= this.#level) return;
    this.#caller = caller;
    this.#level = level;
  }

  levelWithout(caller: Caller): number {
    return caller === this.#caller ? this.#nextLevel : this.#level;
  }
}

export class Callers {
  readonly policies = new Policies();
  hasBacklog = false;
  /** What the heavy established users may have in flight together. With less, those who only have a backlog would never lose it. */
  entitledCost = 0;
  readonly #classes = Object.fromEntries(callerClasses.map((name) => [name, new Party(name)])) as Record<
    CallerClass,
    Party
  >;
  readonly #callers = new Map<string, Caller>();
  readonly #active = new Set<Caller>();
  readonly #operations = new Map<string, Usage>();
  readonly #newAccountsBusy = new Streak();
  /** At the last sample: of all active callers, and of the established users and clients. */
  #lightest = new Lightest();
  #lightestProven = new Lightest();
  #forgottenAt: number | undefined;

  get isEmpty(): boolean {
    return this.#callers.size === 0;
  }

  of(principal: string, callerClass: CallerClass, now: number): Caller {
    const group = this.#classes[callerClass];
    let caller = this.#callers.get(principal);
    if (!caller) {
      caller = new Caller(principal, group, now);
      this.#callers.set(principal, caller);
    }
    // Otherwise a flood would establish its own accounts.
    const staysNew = caller.class === "new" && this.#newAccountsBusy.isOn(now) && now - caller.seenAt < STAYS_NEW_MS;
    if (!staysNew) caller.group = group;
    caller.weight = this.policies.weightOf("caller", principal) ?? 1;
    caller.group.weight = this.policies.weightOf("class", caller.class) ?? CLASS_WEIGHTS[caller.class];
    return caller;
  }

  /** @param name one of the contract's */
  operation(name: string): Usage {
    let usage = this.#operations.get(name);
    if (!usage) {
      usage = new Usage(name);
      this.#operations.set(name, usage);
    }
    return usage;
  }

  addDemand(caller: Caller, cost: number, now: number): void {
    if (!this.#active.has(caller)) {
      caller.averageDemand *= Math.exp(-Math.max(0, now - caller.activeAt - ACTIVE_MS) / AVERAGE_MS);
      caller.isHeavy &&= caller.averageDemand >= HEAVY_DEMAND_MIN / 2;
      this.#active.add(caller);
    }
    caller.demand += cost;
    caller.latestCost = Math.abs(cost);
    caller.activeAt = now;
    if (caller.isHeavy) return;
    caller.group.demand += cost;
    // A burst could fill the wide window before the next sample.
    this.#judgeCaller(caller);
    if (caller.isUnproven && !caller.group.isHeavy) caller.group.judge();
  }

  #judgeCaller(caller: Caller): void {
    const lightest = caller.isEndUser ? this.#lightest : this.#lightestProven;
    const factor = this.hasBacklog && caller.class === "established" ? BACKLOG_FACTOR : 1;
    caller.judge(lightest.levelWithout(caller), factor * HEAVY_DEMAND_MIN);
  }

  /** Samples the demands, `elapsedMs` after the last sample, and decides who is heavy. */
  judge(now: number, elapsedMs: number): void {
    const share = 1 - Math.exp(-elapsedMs / AVERAGE_MS);
    this.#lightest = new Lightest();
    this.#lightestProven = new Lightest();
    for (const caller of this.#active) {
      if (caller.running + caller.waiting === 0 && now - caller.activeAt > ACTIVE_MS) {
        this.#active.delete(caller);
        continue;
      }
      caller.averageDemand += (caller.demand - caller.averageDemand) * share;
      if (caller.class === "system") continue;
      // The members of a flood are each light, but must not get others held back.
      if (!caller.group.isHeavy) this.#lightest.add(caller);
      if (!caller.isUnproven) this.#lightestProven.add(caller);
    }
    for (const caller of this.#active) this.#judgeCaller(caller);
    this.#judgeClasses(share, now);
    const users = [...this.#active].filter(({ group }) => group === this.#classes.established);
    const light = users.filter(({ isHeavy }) => !isHeavy);
    const lightDemand = light.reduce((sum, { averageDemand }) => sum + averageDemand, 0) / Math.max(1, light.length);
    this.entitledCost = ENTITLED_FACTOR * (users.length - light.length) * lightDemand;
  }

  #judgeClasses(share: number, now: number): void {
    const { anonymous, new: newAccounts, system } = this.#classes;
    const demands = new Map<Party, number>();
    let ofNewAccounts = 0;
    for (const { group, demand, isHeavy } of this.#active) {
      if (!isHeavy && group !== system) demands.set(group, (demands.get(group) ?? 0) + demand);
      if (group === newAccounts) ofNewAccounts += Math.min(demand, HEAVY_DEMAND_MIN / 2);
    }
    if (ofNewAccounts >= 2 * HEAVY_DEMAND_MIN) this.#newAccountsBusy.note(now);
    for (const group of Object.values(this.#classes)) {
      group.demand = demands.get(group) ?? 0;
      group.averageDemand += (group.demand - group.averageDemand) * share;
    }
    for (const group of [anonymous, newAccounts]) {
      const others = [...demands.keys()].filter((other) => other !== group);
      group.judge(Math.min(...others.map(({ averageDemand, weight }) => averageDemand / weight)));
    }
  }

  forgetIdle(now: number): void {
    this.#forgottenAt ??= now;
    if (now - this.#forgottenAt < FORGET_EVERY_MS) return;
    this.#forgottenAt = now;
    for (const caller of this.#callers.values()) {
      const isOld = now - Math.max(caller.activeAt, caller.usedAt) > 2 * LISTED_MS;
      if ((!isOld && this.#callers.size <= CALLERS_MAX) || caller.running + caller.waiting > 0) continue;
      this.#callers.delete(caller.name);
      this.#active.delete(caller);
    }
  }

  report(now: number): LoadReport {
    const heaviest = <Each extends Usage>(all: Iterable<Each>) =>
      [...all]
        .filter(({ usedAt, waiting }) => now - usedAt <= LISTED_MS || waiting > 0)
        .map((usage) => ({ usage, figures: usage.figures(now) }))
        .sort(
          ({ figures: one, usage: first }, { figures: other, usage: second }) =>
            Math.sign(other.heldBackSeconds) - Math.sign(one.heldBackSeconds) ||
            other.costPerSecond - one.costPerSecond ||
            other.refusedPerSecond - one.refusedPerSecond ||
            second.usedAt - first.usedAt,
        )
        .slice(0, HEAVIEST_REPORTED_MAX);
    return {
      classes: Object.values(this.#classes).map((group) => group.figures(now)),
      callers: heaviest(this.#callers.values()).map(({ usage, figures }) => ({ class: usage.class, ...figures })),
      operations: heaviest(this.#operations.values()).map(({ figures }) => figures),
    };
  }
}
