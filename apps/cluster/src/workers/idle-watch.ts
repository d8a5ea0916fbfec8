/**
 * Kills workers that use CPU while running no request. Otherwise threads or timers left behind by a request would keep
 * consuming CPU (drill A19); during a request, its deadline bounds the time. It reads the kernel's counters, which the
 * worker cannot falsify. Usage below 5% of a core is not detected.
 */
import { availableParallelism } from "node:os";
import { inStep } from "../runtime/in-step.ts";

const POLL_MS = 1_000;
/** The limit: this share of one core in consecutive intervals. On a busy machine, a spinning worker gets no more. */
const SHARE_MAX = 0.05;
const INTERVALS_MAX = 4;

interface Watched {
  /** CPU time of its process with all threads so far. */
  readonly worker: { cpuMs(): number | undefined };
  readonly running: ReadonlyMap<string, unknown>;
  /** The total time in which it was running a request, up to the end of the last one. */
  readonly occupiedMs: number;
  readonly ready: boolean;
}

interface Sample {
  readonly atMs: number;
  /** CPU time, minus the most that requests can have used. */
  readonly usedMs: number;
  readonly busyIntervals: number;
}

export class IdleWatch<Member extends Watched> {
  readonly #members: () => readonly Member[];
  readonly #onBusy: (member: Member, detail: string) => void;
  readonly #rest: () => void;
  readonly #cores = availableParallelism();
  #samples = new Map<Member, Sample>();

  constructor(members: () => readonly Member[], onBusy: (member: Member, detail: string) => void) {
    this.#members = members;
    this.#onBusy = onBusy;
    this.#rest = inStep(() => this.#poll(performance.now()), POLL_MS);
  }

  close(): void {
    this.#rest();
  }

  #poll(atMs: number): void {
    const samples = new Map<Member, Sample>();
    const busy: Member[] = [];
    for (const member of this.#members()) {
      const cpuMs = member.ready ? member.worker.cpuMs() : undefined;
      // A running request is bounded by its deadline. Counting restarts after it.
      if (cpuMs === undefined || member.running.size > 0) continue;
      // Short requests may start and finish between two checks.
      const usedMs = cpuMs - this.#cores * member.occupiedMs;
      const last = this.#samples.get(member);
      const isBusy = last !== undefined && usedMs - last.usedMs > SHARE_MAX * (atMs - last.atMs);
      const busyIntervals = isBusy ? last.busyIntervals + 1 : 0;
      if (busyIntervals >= INTERVALS_MAX) busy.push(member);
      else samples.set(member, { atMs, usedMs, busyIntervals });
    }
    this.#samples = samples;
    for (const member of busy) this.#onBusy(member, "the worker uses CPU while it has no request");
  }
}
