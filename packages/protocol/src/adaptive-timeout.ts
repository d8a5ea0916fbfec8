/**
 * An adaptive retry timeout, estimated from response times as in TCP (RFC 6298). Links are ordered and rarely lose
 * messages, so a late response is almost always still in flight. Retrying early adds load and can turn a brief overload
 * into a lasting one. The timeout has an upper bound, so a lost message is still retried promptly.
 *
 * Work in flight is weighted by size, because a few requests with hundreds of objects also form a queue.
 */
import type { ChangeRecord } from "@redoubt/shared";

const MEAN_SHARE = 1 / 8;
const DEVIATION_SHARE = 1 / 4;
const DEVIATIONS = 4;
/** An answer is waited for at most this many times as long as by an idle cluster. */
const STRETCH_MAX = 10;
/** With fewer questions under way than these, an answer that is late is no matter of a queue: something was lost, or somebody is away. */
const QUEUE_MIN = 10;
/** Reads and writes of a usual change. */
const USUAL_ACCESSES = 4;

/** As how many usual changes this one counts. */
export const changeWeight = ({ reads, writes }: Pick<ChangeRecord, "reads" | "writes">): number =>
  Math.max(1, (reads.length + writes.length) / USUAL_ACCESSES);

export class AdaptiveTimeout {
  readonly #idleMs: number;
  #meanMs = 0;
  #deviationMs = 0;

  /** `idleMs`: after how long one asks again in a cluster that has nothing to do. */
  constructor(idleMs: number) {
    this.#idleMs = idleMs;
  }

  /** An answer came after so many milliseconds. */
  took(ms: number): void {
    const error = ms - this.#meanMs;
    this.#meanMs += error * MEAN_SHARE;
    this.#deviationMs += (Math.abs(error) - this.#deviationMs) * DEVIATION_SHARE;
  }

  /** How many times as long as in an idle cluster one should wait while so many answers are awaited: 1 … 10. */
  stretch(underWay: number): number {
    const timeoutMs = this.#meanMs + DEVIATIONS * this.#deviationMs;
    return Math.max(1, Math.min(STRETCH_MAX, underWay / QUEUE_MIN, timeoutMs / this.#idleMs));
  }
}
