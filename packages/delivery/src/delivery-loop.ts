/**
 * Drains an outbox, of alerts or of an effect: takes the deliveries that are due, attempts them, records the results, and sleeps
 * until the next one is due. A slow attempt goes on in the background, so that one receiver delays no other.
 */
import { WakeLoop } from "./wake-loop.ts";

const UNAVAILABLE_FIRST_MS = 250;
const UNAVAILABLE_MAX_MS = 30_000;

export interface DeliveryLoopParts<Delivery, Result> {
  /** The due deliveries. If there are none, the time until there may be some; undefined to sleep until `wake`. */
  readonly takeDue: () => Promise<readonly Delivery[] | number | undefined>;
  /** Must not reject. Resolves with undefined if nothing is left to record. */
  readonly attempt: (delivery: Delivery) => Promise<Result | undefined>;
  /**
   * If it rejects, it gets the same results again, so that nothing is sent twice for that reason.
   * @returns how long to wait before the next deliveries are taken; undefined to go on
   */
  readonly record?: (results: readonly Result[]) => Promise<number | undefined>;
  /** With undefined when the outbox has answered. */
  readonly onProblem: (error: unknown) => void;
  /** For an outbox whose writes are costly: attempts are awaited this long, so that their results are recorded together. */
  readonly batch?: {
    readonly waitMs: number;
    readonly concurrency: number;
    readonly resultsMax: number;
    /** Beyond this, slow attempts are awaited to their end. */
    readonly backgroundMax: number;
  };
}

export class DeliveryLoop<Delivery extends { readonly id: string }, Result = never> extends WakeLoop {
  readonly #parts: DeliveryLoopParts<Delivery, Result>;
  readonly #underWay = new Map<string, Promise<true>>();
  readonly #background = new Set<string>();
  readonly #unrecorded = new Map<string, Result>();
  #isPaused = false;
  #failures = 0;

  constructor(parts: DeliveryLoopParts<Delivery, Result>) {
    super(() => this.#tryStep());
    this.#parts = parts;
  }

  /** The attempts that have not ended or have not been recorded, by the delivery's ID. Each resolves at its end. */
  get underWay(): ReadonlyMap<string, Promise<unknown>> {
    return this.#underWay;
  }

  isInBackground(id: string): boolean {
    return this.#background.has(id);
  }

  /** Resolves when the attempts under way are recorded or in the background. No other begins until {@link resume}. */
  async pause(): Promise<void> {
    this.#isPaused = true;
    await this.settled();
  }

  /** It still has to be woken. */
  resume(): void {
    this.#isPaused = false;
  }

  async #tryStep(): Promise<number | undefined> {
    try {
      const sleepMs = await this.#step();
      this.#failures = 0;
      this.#parts.onProblem(undefined);
      return sleepMs;
    } catch (error) {
      this.#parts.onProblem(error);
      return Math.min(UNAVAILABLE_MAX_MS, UNAVAILABLE_FIRST_MS * 2 ** this.#failures++);
    }
  }

  /** Resolves with the time until the next step. */
  async #step(): Promise<number | undefined> {
    await this.#record();
    if (this.#isPaused || this.isClosed) return undefined;
    const due = await this.#parts.takeDue();
    if (typeof due !== "object") return due;
    const queue = due.values();
    const work = async (): Promise<void> => {
      for (const delivery of queue) if (!this.#underWay.has(delivery.id)) await this.#attempt(delivery);
    };
    await Promise.all(Array.from({ length: this.#parts.batch?.concurrency ?? 1 }, work));
    const pauseMs = await this.#record();
    if (pauseMs === undefined) this.wake();
    return pauseMs;
  }

  /** Resolves when the attempt has ended or has moved to the background. */
  async #attempt(delivery: Delivery): Promise<void> {
    const { id } = delivery;
    const { attempt, batch } = this.#parts;
    // Its result could not be recorded.
    if (batch && this.isClosed) return;
    const ended = attempt(delivery).then((result): true => {
      if (this.#background.has(id) || !batch) this.wake();
      if (result === undefined) this.#forget(id);
      else this.#unrecorded.set(id, result);
      return true;
    });
    this.#underWay.set(id, ended);
    if (!batch || (await within(batch.waitMs, ended))) return;
    if (this.#background.size < batch.backgroundMax) this.#background.add(id);
    else await ended;
  }

  async #record(): Promise<number | undefined> {
    let pauseMs: number | undefined;
    while (this.#unrecorded.size > 0 && !this.isClosed) {
      const entries = [...this.#unrecorded].slice(0, this.#parts.batch?.resultsMax);
      pauseMs = await this.#parts.record?.(entries.map(([, result]) => result));
      for (const [id] of entries) this.#forget(id);
    }
    return pauseMs;
  }

  #forget(id: string): void {
    for (const each of [this.#underWay, this.#background, this.#unrecorded]) each.delete(id);
  }
}

/** False if the work takes longer. */
function within(ms: number, work: Promise<true>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(false), ms).unref();
    void work.then(resolve).then(() => clearTimeout(timer));
  });
}
