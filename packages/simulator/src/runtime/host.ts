/**
 * One simulated process: a core, its disk, and the driver's duties from `core.ts`. Effects are performed in order, and
 * those after a synced append wait for the disk. A crash loses the core's memory and all effects not yet performed; any
 * prefix of the batch being synced may have reached the disk. A power cut also loses unsynced writes. A frozen process
 * handles no input and catches up afterwards. A checkpointed core makes checkpoints at random moments, restarts from
 * any of them or from none, and reads its records back.
 */
import {
  type CheckpointedCore,
  type CheckpointedEffect,
  type Core,
  type Hasher,
  type ListKeysEffect,
  MemoryRows,
  type MissingHistory,
  type SendEffect,
  type StateReplicaDurable,
  type SweepEffect,
  SweepHost,
} from "@redoubt/protocol";
import type { Component, ServerName, Slot } from "@redoubt/shared";
import { Disk, type SavedCheckpoint } from "./disk.ts";
import { FileWork, isFileEffect } from "./file-work.ts";
import { Gatherer } from "./gatherer.ts";
import type { SeededRandom } from "../random.ts";
import { compareWithReplay, drawCheckpoint, startInputs } from "./starting.ts";

type AppendEffect = { readonly kind: "append"; readonly record: unknown; readonly durability: "synced" | "written" };
export type HostEffect = AppendEffect | SendEffect | { readonly kind: string };
export type HostInput = { readonly kind: string; readonly now: number; readonly wall: number };
export type HostCore = Core<HostInput, HostEffect> &
  Partial<Pick<CheckpointedCore<HostInput, HostEffect>, "checkpoint">>;
type ReadEffect = Extract<CheckpointedEffect<unknown>, { kind: "readRecord" }>;
type RepairEffect = Extract<CheckpointedEffect<unknown>, { kind: "repairRecord" }>;

export interface HostPlan {
  readonly server: ServerName;
  readonly component: Component;
  readonly create: (life: number, rows: MemoryRows, openView?: (slot: Slot, prefix: string) => void) => HostCore;
  /** For a replica that may join from a snapshot. */
  readonly createGatherer?: (missing: MissingHistory, rows: MemoryRows) => HostCore;
  /** Hashes what a core has read back from its disk to scrub it. */
  readonly hasher?: Hasher;
  /**
   * Whether two checkpoints represent the same state. If absent, starts from checkpoints are not compared with replays.
   */
  readonly isSameState?: (one: Required<SavedCheckpoint>, other: Required<SavedCheckpoint>) => boolean;
}

/** Effects of one kind, or whichever the function picks, or all. */
export type EffectFilter = string | ((effect: HostEffect) => boolean) | undefined;

/** What the world does for a host. */
export interface HostDependencies {
  readonly now: () => number;
  readonly later: (delayMs: number, run: () => void) => void;
  readonly send: (from: Host, effect: SendEffect) => void;
  /** Every effect that is neither append nor send. */
  readonly perform: (from: Host, effect: HostEffect) => void;
}

/** Milliseconds since 1970 at virtual time zero; any constant will do. */
const WALL_AT_START = 1_700_000_000_000;
/** The maximum clock skew between hosts. */
const WALL_ERROR_MS = 40;
const SYNC_MS = 0.2;
const READ_MS = 0.3;
const LISTED_KEYS = 8;
/** Steps of the core per checkpoint, on average. */
const CHECKPOINT_STEPS = 150;

export class Host {
  readonly server: ServerName;
  readonly component: Component;
  /** The incarnation, which changes with every start. Events of an earlier one are dropped. */
  life = 0;
  running = false;
  core: HostCore;
  readonly disk = new Disk();
  /** The running core's store. A crash loses what no checkpoint has saved. */
  rows = new MemoryRows();
  readonly gatherer: Gatherer | undefined;
  #sweeps: SweepHost | undefined;
  #files: FileWork | undefined;
  readonly #plan: HostPlan;
  readonly #dependencies: HostDependencies;
  readonly #random: SeededRandom;
  readonly #checkpointRandom: SeededRandom;
  #outbox: HostEffect[] = [];
  #syncing = false;
  #frozen = false;
  #frozenAt = 0;
  #pausedMs = 0;
  #backlog: { readonly kind: string }[] = [];
  #wakeAt = Number.POSITIVE_INFINITY;
  /** Each process's monotonic clock has an arbitrary origin, so clocks of two processes must never be compared. */
  #clockOffset = 0;
  readonly #wallError: number;
  /** A wall clock fault: its offset, its drift rate, and when it began. */
  #wallFault = { shiftMs: 0, drift: 0, since: 0 };
  /** Armed by {@link crashAfter}. */
  #fuse: { left: number; readonly only: EffectFilter; readonly crash: (effect: string) => void } | undefined;
  /** Higher while a fault slows the disk. */
  syncMs = SYNC_MS;

  constructor(plan: HostPlan, dependencies: HostDependencies, random: SeededRandom) {
    this.server = plan.server;
    this.component = plan.component;
    this.#plan = plan;
    this.#dependencies = dependencies;
    this.#random = random;
    this.#checkpointRandom = random.fork(`checkpoints of ${plan.server}`);
    this.#wallError = Math.round(random.between(-WALL_ERROR_MS, WALL_ERROR_MS));
    this.core = plan.create(this.life, this.rows);
    this.gatherer = plan.createGatherer && new Gatherer(this, plan, dependencies, random, (...all) => new Host(...all));
  }

  /** It has performed all of its effects. */
  get isIdle(): boolean {
    return this.#outbox.length === 0;
  }

  /** @param first what the core is told before it reads its journal */
  start(first: readonly { readonly kind: string }[] = []): void {
    this.life += 1;
    this.running = true;
    const random = this.#checkpointRandom;
    const checkpoint = this.core.checkpoint && drawCheckpoint(this.disk, random);
    this.rows = checkpoint?.rows?.copy() ?? new MemoryRows();
    this.disk.shelf.started();
    this.core = this.#plan.create(this.life, this.rows, (slot, prefix) =>
      this.disk.shelf.view(slot, prefix, this.rows),
    );
    this.gatherer?.started();
    const { hasher } = this.#plan;
    const read = (number: number) => this.disk.read(number) as StateReplicaDurable | undefined;
    this.#sweeps = hasher && new SweepHost(hasher, read, (slot, range) => this.disk.shelf.read(slot, range));
    this.#files =
      hasher &&
      new FileWork(this, hasher, {
        answer: (...all) => this.#answer(...all),
        crashesAt: (kind) => this.#burn({ kind }),
      });
    this.#forget();
    this.#wakeAt = Number.POSITIVE_INFINITY;
    this.#clockOffset = this.#random.below(1_000_000);
    if (!this.core.checkpoint) {
      const start = { kind: "start", durable: [...this.disk.records] };
      this.deliver(start);
      return;
    }
    for (const input of first) this.deliver(input);
    for (const input of hasher ? this.disk.shelf.startInputs(hasher, !checkpoint) : []) this.deliver(input);
    for (const input of startInputs(this.disk, checkpoint, random)) this.deliver(input);
    if (checkpoint) compareWithReplay(this, this.#plan, this.disk, random, first);
  }

  #forget(): void {
    this.#outbox = [];
    this.#backlog = [];
    this.#syncing = false;
    this.#frozen = false;
    this.#fuse = undefined;
  }

  /** Returns the number of records lost while being written (`torn`) and from the page cache (`tail`). */
  crash(how: "killed" | "power-cut"): { readonly torn: number; readonly tail: number } {
    this.running = false;
    this.gatherer?.crash(how);
    const batch = this.#syncing ? leadingAppends(this.#outbox) : [];
    // The batch that was being synced may have reached the disk in part: any prefix of it.
    const reached = this.#random.below(batch.length + 1);
    for (const effect of batch.slice(0, reached)) this.disk.write(effect.record, this.#dependencies.now());
    this.#forget();
    this.disk.forgetPending();
    const tail = how === "power-cut" ? this.disk.tear(this.#dependencies.now(), this.#random) : 0;
    return { torn: batch.length - reached, tail };
  }

  freeze(forMs: number): void {
    if (!this.running || this.#frozen) return;
    this.#frozen = true;
    this.#frozenAt = this.#dependencies.now();
    const life = this.life;
    this.#dependencies.later(forMs, () => {
      if (life === this.life) this.thaw();
    });
  }

  /** Time in which it was not frozen. */
  get awakeMs(): number {
    const now = this.#dependencies.now();
    return now - this.#pausedMs - (this.#frozen ? now - this.#frozenAt : 0);
  }

  /** Processes the inputs that arrived while frozen; does nothing if the host is not frozen. */
  thaw(): void {
    if (!this.#frozen) return;
    this.#frozen = false;
    this.#pausedMs += this.#dependencies.now() - this.#frozenAt;
    for (const input of this.#backlog.splice(0)) this.deliver(input);
    this.#drain();
  }

  /** Gives the core one input; `now` and `wall` are added here. */
  deliver(input: { readonly kind: string }): void {
    if (!this.running) return;
    if (this.#frozen) {
      this.#backlog.push(input);
      return;
    }
    this.gatherer?.deliver(input);
    const now = this.#now();
    const effects = this.core.step({ ...input, now, wall: this.#wall() });
    if (effects.length > 0) {
      this.#outbox.push(...effects);
      this.#drain();
      // One of them may have crashed the process.
      if (!this.running) return;
    }
    this.#takeCheckpoint(input.kind);
    this.#armTick();
  }

  #takeCheckpoint(after: string): void {
    if (!this.core.checkpoint || ["based", "basePart", "restore", "replay"].includes(after)) return;
    if (!this.#checkpointRandom.chance(1 / CHECKPOINT_STEPS)) return;
    const checkpoint = this.core.checkpoint();
    if (checkpoint) this.disk.saveCheckpoint({ ...checkpoint, rows: this.rows.copy() });
  }

  #now(): number {
    return this.#dependencies.now() + this.#clockOffset;
  }

  #wall(): number {
    const now = this.#dependencies.now();
    const { shiftMs, drift, since } = this.#wallFault;
    return WALL_AT_START + this.#wallError + Math.floor(now + shiftMs + drift * (now - since));
  }

  /** The wall clock jumps and then runs too fast or too slowly; the monotonic one never does. */
  disturbClock(shiftMs: number, drift: number): void {
    this.#wallFault = { shiftMs, drift, since: this.#dependencies.now() };
  }

  /**
   * Calls `crash` after that many effects (matching the filter, if given) have been performed: before the next one, or
   * during it if it is a synced append.
   */
  crashAfter(effects: number, only: EffectFilter, crash: (effect: string) => void): void {
    if (this.running) this.#fuse = { left: effects, only, crash };
  }

  /** Returns whether the process crashed. */
  #burn(effect: HostEffect): boolean {
    const fuse = this.#fuse;
    if (!fuse || !passes(effect, fuse.only) || --fuse.left >= 0) return false;
    this.#fuse = undefined;
    fuse.crash(effect.kind);
    return !this.running;
  }

  #armTick(): void {
    const wakeAt = this.core.wakeAt;
    if (wakeAt === undefined || wakeAt >= this.#wakeAt) return;
    this.#wakeAt = wakeAt;
    const life = this.life;
    this.#dependencies.later(Math.max(0.05, wakeAt - this.#now()), () => {
      if (life !== this.life || !this.running || this.#wakeAt !== wakeAt) return;
      this.#wakeAt = Number.POSITIVE_INFINITY;
      this.deliver({ kind: "tick" });
    });
  }

  #drain(): void {
    while (!this.#syncing && !this.#frozen && this.#outbox.length > 0) {
      const effect = this.#outbox[0] as HostEffect;
      if (isAppend(effect) && effect.durability === "synced") {
        this.#sync();
        this.#burn(effect);
        return;
      }
      if (this.#burn(effect)) return;
      this.#outbox.shift();
      if (isAppend(effect)) this.disk.write(effect.record, this.#dependencies.now());
      else if (effect.kind === "send") this.#dependencies.send(this, effect as SendEffect);
      else if (effect.kind === "readRecord") this.#read(effect as ReadEffect);
      else if (effect.kind === "repairRecord") this.#repair(effect as RepairEffect);
      else if (effect.kind === "listKeys") this.#listKeys(effect as ListKeysEffect);
      else if (effect.kind === "sweep") this.#sweep(effect as SweepEffect);
      else if (isFileEffect(effect)) this.#files?.perform(effect);
      else this.#dependencies.perform(this, effect);
    }
  }

  #read({ number, token }: ReadEffect): void {
    this.#answer(() => ({ kind: "recordRead", number, token, record: this.disk.read(number) }));
  }

  /** The rows change while the answer is on its way. */
  #listKeys({ token, prefix, after }: ListKeysEffect): void {
    const keys = this.rows.keysAfter(prefix, after, LISTED_KEYS);
    this.#answer(() => ({ kind: "keysListed", token, keys }), 10 * READ_MS);
  }

  #sweep(effect: SweepEffect): void {
    const { sweep } = effect;
    this.#answer(() => {
      const news = this.#sweeps?.order(effect);
      return news && { kind: "swept", sweep, news };
    });
  }

  #repair({ number, record, isReplacement }: RepairEffect): void {
    this.#answer(() => ({ kind: "recordRepaired", number, ok: this.disk.repair(number, record, isReplacement) }));
  }

  /** The disk's answers come in any order. */
  #answer(compose: () => { readonly kind: string } | undefined, meanMs = READ_MS): void {
    const life = this.life;
    this.#dependencies.later(meanMs * this.#checkpointRandom.between(0.1, 2), () => {
      const answer = life === this.life && this.running ? compose() : undefined;
      if (answer) this.deliver(answer);
    });
  }

  /** Group commit: all appends at the head of the outbox go to the disk together. */
  #sync(): void {
    this.#syncing = true;
    const count = leadingAppends(this.#outbox).length;
    const life = this.life;
    this.#dependencies.later(this.syncMs * this.#random.between(0.3, 2), () => {
      if (life !== this.life || !this.running) return;
      this.#syncing = false;
      for (const effect of this.#outbox.splice(0, count))
        this.disk.write((effect as AppendEffect).record, this.#dependencies.now());
      this.disk.sync();
      this.#drain();
    });
  }

  /** Resets the disk, the clock and any armed crash. */
  heal(): void {
    this.syncMs = SYNC_MS;
    this.#fuse = undefined;
    this.disturbClock(0, 0);
  }

  healDisk(): void {
    this.syncMs = SYNC_MS;
  }
}

const passes = (effect: HostEffect, filter: EffectFilter): boolean =>
  typeof filter === "function" ? filter(effect) : filter === undefined || filter === effect.kind;

const isAppend = (effect: HostEffect): effect is AppendEffect => effect.kind === "append";

function leadingAppends(effects: readonly HostEffect[]): AppendEffect[] {
  const appends: AppendEffect[] = [];
  for (const effect of effects) {
    if (!isAppend(effect)) break;
    appends.push(effect);
  }
  return appends;
}
