/**
 * Delivers the effects of one name: reads those that are due, attempts them, and records the outcomes. Each name has a dispatcher of its
 * own, so that a dead destination delays no other. It makes no request while nothing is due.
 */
import {
  OUTBOX_ERROR_LENGTH_MAX,
  type OutboxEffect,
  type OutboxInput,
  type OutboxProgress,
} from "@redoubt/application";
import type { DeliveryOutcome } from "./deliver.ts";
import type { CallOutbox } from "./system-requests.ts";

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
/** The pause after each failed attempt. When none is left, the delivery has failed. */
const BACKOFF_MS: readonly number[] = [
  ...[1, 5, 30].map((seconds) => seconds * SECOND_MS),
  ...[2, 10, 30].map((minutes) => minutes * MINUTE_MS),
  ...[1, 2, 4, 8, 12].map((hours) => hours * HOUR_MS),
];
const RETRY_AFTER_MS_MAX = 12 * HOUR_MS;
const CONCURRENCY = 8;
/** Timers do not follow the wall clock, and cannot wait for months. */
const SLEEP_MS_MAX = HOUR_MS;
const UNAVAILABLE_MS_MAX = 30 * SECOND_MS;

export interface OutboxCounts {
  readonly pending: number;
  readonly failed: number;
}

export interface DispatcherParts {
  readonly name: string;
  readonly outbox: CallOutbox;
  readonly deliver: (effect: OutboxEffect) => Promise<DeliveryOutcome>;
  readonly onCounts: (counts: OutboxCounts) => void;
  readonly onAttempted: (results: AttemptResults) => void;
}

export type AttemptResults = Omit<OutboxInput<"$outbox-record">, "nonce">;

export class Dispatcher {
  readonly #parts: DispatcherParts;
  #isWanted = false;
  #isRunning = false;
  #isClosed = false;
  #timer: NodeJS.Timeout | undefined;
  /** Kept while the outbox is unavailable, so that nothing is sent again for that reason. */
  #unrecorded: AttemptResults | undefined;
  #failures = 0;
  /** Null before the first reading. */
  counts: OutboxCounts | null = null;
  /** Why the outbox could not be read or written; null when it could. */
  problem: string | null = null;
  /** No delivery that is still in the outbox was attempted before this time; 0 if that is unknown. */
  attemptedFrom = 0;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
  }

  /** Something may be due. */
  wake(): void {
    this.#isWanted = true;
    if (!this.#isRunning) void this.#run();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** Records the counts from any read of the outbox. */
  noteCounts({ pending, failed }: OutboxCounts): void {
    this.counts = { pending, failed };
    this.#parts.onCounts(this.counts);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#isWanted && !this.#isClosed) {
      this.#isWanted = false;
      clearTimeout(this.#timer);
      try {
        await this.#step();
        this.problem = null;
        this.#failures = 0;
      } catch (error) {
        this.problem = messageOf(error);
        this.#wakeIn(Math.min(UNAVAILABLE_MS_MAX, 250 * 2 ** this.#failures++));
      }
    }
    this.#isRunning = false;
  }

  async #step(): Promise<void> {
    const { name, outbox } = this.#parts;
    if (this.#unrecorded) await outbox("$outbox-record", this.#unrecorded);
    this.#unrecorded = undefined;
    const page = await outbox("$outbox-list", { name, state: "pending" });
    this.noteCounts(page);
    const times = page.entries.map(({ error, emittedAt, due }) => (error === null ? due : emittedAt));
    this.attemptedFrom = page.failed > 0 ? 0 : Math.min(...times);
    const now = Date.now();
    const ids = page.entries.filter(({ due }) => due <= now).map(({ id }) => id);
    if (ids.length > 0) {
      const { effects } = await outbox("$outbox-read", { ids });
      this.#unrecorded = await this.#attempt(effects);
      this.#parts.onAttempted(this.#unrecorded);
      this.#isWanted = true;
    } else if (page.entries[0]) this.#wakeIn(Math.min(SLEEP_MS_MAX, page.entries[0].due - now));
  }

  async #attempt(effects: readonly OutboxEffect[]): Promise<AttemptResults> {
    const results: AttemptResults = { remove: [], update: [] };
    const queue = effects.values();
    const work = async (): Promise<void> => {
      for (const effect of queue) {
        if (this.#isClosed) return;
        const outcome = await this.#parts
          .deliver(effect)
          .catch((error: unknown): DeliveryOutcome => ({ kind: "retry", reply: messageOf(error) }));
        if (outcome.kind === "sent") results.remove.push(effect.id);
        else results.update.push(afterFailure(effect, outcome));
      }
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
    return results;
  }

  #wakeIn(ms: number): void {
    if (!this.#isClosed) this.#timer = setTimeout(() => this.wake(), ms);
  }
}

function afterFailure(effect: OutboxEffect, outcome: Exclude<DeliveryOutcome, { kind: "sent" }>): OutboxProgress {
  const { id, attempts, closedKeys } = effect;
  const now = Date.now();
  // Cutting may split a surrogate pair, and canonical JSON has no lone surrogates.
  const error = Buffer.from(outcome.reply.slice(0, OUTBOX_ERROR_LENGTH_MAX)).toString();
  const failed = { id, state: "failed", due: now, attempts: attempts + 1, error, closedKeys } as const;
  if (outcome.kind === "failed") return outcome.isKeyClosed ? { ...failed, closedKeys: closedKeys + 1 } : failed;
  const backoffMs = BACKOFF_MS[attempts];
  if (backoffMs === undefined) return failed;
  const pauseMs = Math.max(backoffMs, Math.min(RETRY_AFTER_MS_MAX, outcome.afterMs ?? 0));
  return { ...failed, state: "pending", due: now + Math.ceil(pauseMs) };
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
