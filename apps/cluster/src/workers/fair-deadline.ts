/**
 * A deadline that counts only time in which a process could run. On a busy machine a correct worker waits for a CPU,
 * and killing it for that would only add load. Nothing is checked during the first half of the timeout. After that, the
 * deadline is extended by the time the process waited for a CPU and the time by which this process itself was late.
 */

/** The time in which an execution waited for at least one object. That latency depends on other servers. */
export class AwaitedTime {
  #open = 0;
  #since = 0;
  #endedMs = 0;

  begin(): void {
    if (this.#open++ === 0) this.#since = performance.now();
  }

  end(): void {
    if (this.#open > 0 && --this.#open === 0) this.#endedMs += performance.now() - this.#since;
  }

  get ms(): number {
    return this.#endedMs + (this.#open > 0 ? performance.now() - this.#since : 0);
  }
}

/** The minimum interval between checks. */
const POLL_MIN_MS = 20;

export class FairDeadline {
  readonly #readWaitedMs: () => number | undefined;
  readonly #onOver: () => void;
  /** The remaining run time before the deadline. */
  #leftMs: number;
  #polledAt = 0;
  #waitedMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #isOver = false;

  /** @param readWaitedMs the process's total time waiting for a CPU or for others; undefined if unknown */
  constructor(limitMs: number, readWaitedMs: () => number | undefined, onOver: () => void) {
    this.#readWaitedMs = readWaitedMs;
    this.#onOver = onOver;
    this.#leftMs = limitMs / 2;
    this.#timer = setTimeout(() => this.#begin(), limitMs / 2);
  }

  clear(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
  }

  #begin(): void {
    this.#polledAt = performance.now();
    this.#waitedMs = this.#readWaitedMs() ?? 0;
    this.#wait();
  }

  #wait(): void {
    const delayMs = Math.max(POLL_MIN_MS, this.#leftMs);
    const dueAt = performance.now() + delayMs;
    this.#timer = setTimeout(() => this.#poll(performance.now() - dueAt), delayMs);
  }

  #poll(lateMs: number): void {
    const now = performance.now();
    const waitedMs = this.#readWaitedMs() ?? this.#waitedMs;
    const spanMs = now - this.#polledAt;
    this.#leftMs -= Math.max(0, spanMs - Math.max(0, waitedMs - this.#waitedMs, lateMs));
    this.#polledAt = now;
    this.#waitedMs = waitedMs;
    if (this.#leftMs >= 1) this.#wait();
    // A reply may already be waiting in the socket, which is read before setImmediate runs.
    else setImmediate(() => !this.#isOver && this.#onOver());
  }
}
