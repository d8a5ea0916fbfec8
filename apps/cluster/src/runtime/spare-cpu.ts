/**
 * Makes background work rest while the machine has no CPU time to spare. A low priority would not do, because Linux may
 * schedule by session, and then counts a priority only within one server.
 */
import { cpus } from "node:os";
import { setTimeout as pause } from "node:timers/promises";

/** Below this idle fraction of the machine, the rests grow. */
const IDLE_MIN = 0.15;
/** The work always gets a quarter of the time, so that it ends. */
const REST_FACTOR_MAX = 3;
const REST_FACTOR_STEP = 0.5;
const SLICE_MS = 25;
/** A long slice has mostly waited for a disk or a peer. */
const REST_MS_MAX = 500;
const SAMPLE_MS = 1_000;

interface ProcessorTimes {
  readonly times: Readonly<Record<"idle" | "user" | "sys" | "nice" | "irq", number>>;
}

/** The idle fraction between two CPU samples; 1 if no time has passed. */
export function idleShare(before: readonly ProcessorTimes[], after: readonly ProcessorTimes[]): number {
  const sum = (processors: readonly ProcessorTimes[], isAll: boolean): number =>
    processors.reduce(
      (total, { times: { idle, user, sys, nice, irq } }) => total + idle + (isAll ? user + sys + nice + irq : 0),
      0,
    );
  const passed = sum(after, true) - sum(before, true);
  return passed > 0 ? Math.min(1, Math.max(0, (sum(after, false) - sum(before, false)) / passed)) : 1;
}

/** Returns a function that reports whether the machine has had CPU time to spare since this call. */
export function watchSpareCpu(): () => boolean {
  const before = cpus();
  return () => idleShare(before, cpus()) >= IDLE_MIN;
}

export interface Machine {
  readonly cpus: () => readonly ProcessorTimes[];
  readonly now: () => number;
  readonly pause: (ms: number) => Promise<unknown>;
}

export class SpareCpu {
  readonly #machine: Machine;
  readonly #isBehind: () => boolean;
  #sample: { readonly atMs: number; readonly processors: readonly ProcessorTimes[] };
  #workingSinceMs: number;
  #restFactor = 0;

  /** The work does not rest while it is behind its schedule. */
  constructor(isBehind = (): boolean => false, machine: Machine = { cpus, now: () => performance.now(), pause }) {
    this.#machine = machine;
    this.#workingSinceMs = machine.now();
    this.#isBehind = isBehind;
    this.#sample = { atMs: this.#workingSinceMs, processors: machine.cpus() };
  }

  /** Call between small steps of the work. */
  async rest(): Promise<void> {
    const nowMs = this.#machine.now();
    const workedMs = nowMs - this.#workingSinceMs;
    if (workedMs < SLICE_MS) return;
    if (nowMs - this.#sample.atMs >= SAMPLE_MS) this.#adjust(nowMs);
    if (this.#restFactor > 0 && !this.#isBehind())
      await this.#machine.pause(Math.min(REST_MS_MAX, workedMs * this.#restFactor));
    this.#workingSinceMs = this.#machine.now();
  }

  #adjust(nowMs: number): void {
    const processors = this.#machine.cpus();
    const step = idleShare(this.#sample.processors, processors) < IDLE_MIN ? REST_FACTOR_STEP : -REST_FACTOR_STEP;
    this.#restFactor = Math.min(REST_FACTOR_MAX, Math.max(0, this.#restFactor + step));
    this.#sample = { atMs: nowMs, processors };
  }
}
