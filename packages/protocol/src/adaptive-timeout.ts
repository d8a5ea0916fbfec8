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
/** The timeout is at most this multiple of the idle timeout. */
const STRETCH_MAX = 10;
/** With fewer requests in flight, queueing does not explain a late response: a message was lost or a peer is down. */
const QUEUE_MIN = 10;
/** Number of reads and writes in a typical change. */
const USUAL_ACCESSES = 4;

/** The size of this change, in typical changes. */
export const changeWeight = ({ reads, writes }: Pick<ChangeRecord, "reads" | "writes">): number =>
  Math.max(1, (reads.length + writes.length) / USUAL_ACCESSES);

export class AdaptiveTimeout {
  readonly #idleMs: number;
  #meanMs = 0;
  #deviationMs = 0;

  /** `idleMs` is the retry timeout in an idle cluster. */
  constructor(idleMs: number) {
    this.#idleMs = idleMs;
  }

  /** Records a response time. */
  took(ms: number): void {
    const error = ms - this.#meanMs;
    this.#meanMs += error * MEAN_SHARE;
    this.#deviationMs += (Math.abs(error) - this.#deviationMs) * DEVIATION_SHARE;
  }

  get meanMs(): number {
    return this.#meanMs;
  }

  /** The multiplier of the idle timeout, 1 to 10, while `underWay` responses are outstanding. */
  stretch(underWay: number): number {
    const timeoutMs = this.#meanMs + DEVIATIONS * this.#deviationMs;
    return Math.max(1, Math.min(STRETCH_MAX, underWay / QUEUE_MIN, timeoutMs / this.#idleMs));
  }
}
