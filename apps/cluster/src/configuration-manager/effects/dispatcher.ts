/**
 * Delivers the effects of one name: reads those that are due, attempts them, and records the outcomes. Each name has a dispatcher of its
 * own, so that a dead destination delays no other. A slow attempt goes on in the background, so that one recipient delays no
 * other. It makes no request while nothing is due.
 */
import {
  OUTBOX_BATCH_MAX,
  OUTBOX_ERROR_LENGTH_MAX,
  type OutboxEffect,
  type OutboxInput,
  type OutboxOutput,
  type OutboxProgress,
} from "@redoubt/application/internal";
import { EFFECT_RETRIES, retryDelayMs, SLOW_MS } from "@redoubt/delivery";
import { messageOf } from "../../archive/file-errors.ts";
import type { DeliveryOutcome } from "./deliver.ts";
import type { CallOutbox } from "./system-requests.ts";

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
/** Deliveries that are offered to the pacer at a time. An attempt that is slow goes on in the background. */
const CONCURRENCY = 8;
/** Attempts of one effect that may go on in the background; beyond that, its other deliveries wait. @limit Rate limits */
const BACKGROUND_ATTEMPTS_MAX = 64;
/** An attempt that has been in the background for this long opens an incident. */
const STALLED_MS = 55 * SECOND_MS;
/** The pause of a delivery whose recipient already has a stalled attempt. */
const POSTPONED_MS = MINUTE_MS;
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
  /** Deliveries to one recipient are likely to hang together. */
  readonly recipientOf: (effect: OutboxEffect) => string | undefined;
  /** Takes out of a text for operators what it must not quote of this effect. */
  readonly mask: (text: string, effect: OutboxEffect) => string;
  /** With null when no attempt hangs any more. */
  readonly onStalled: (text: string | null) => void;
  readonly onCounts: (counts: OutboxCounts) => void;
  readonly onAttempted: (results: AttemptResults) => void;
}

export type AttemptResults = Omit<OutboxInput<"$outbox-record">, "nonce">;

interface BackgroundAttempt {
  readonly effect: OutboxEffect;
  readonly recipient: string | undefined;
  isStalled: boolean;
  outcome?: DeliveryOutcome;
}

export class Dispatcher {
  readonly #parts: DispatcherParts;
  #isWanted = false;
  #isRunning = false;
  #running: Promise<void> | undefined;
  #isPaused = false;
  #isClosed = false;
  #timer: NodeJS.Timeout | undefined;
  /** Kept while the outbox is unavailable, so that nothing is sent again for that reason. */
  #unrecorded: AttemptResults | undefined;
  /** By the effect's id. An attempt stays here until its outcome is about to be recorded. */
  readonly #background = new Map<string, BackgroundAttempt>();
  /** How long the pacer asked the last deferred delivery to wait. Such a delivery stays in the outbox as it is. */
  #deferredMs: number | undefined;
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
    if (!this.#isRunning) this.#running = this.#run();
  }

  /** Resolves when the deliveries under way are recorded or have moved to the background. No other begins until {@link resume}. */
  async pause(): Promise<void> {
    this.#isPaused = true;
    await this.#running;
  }

  /** It still has to be woken. */
  resume(): void {
    this.#isPaused = false;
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
    this.#unrecorded ??= this.#takeFinished();
    if (this.#unrecorded) await outbox("$outbox-record", this.#unrecorded);
    this.#unrecorded = undefined;
    if (this.#isPaused) return;
    if ([...this.#background.values()].some(({ outcome }) => outcome)) this.#isWanted = true;
    const page = await outbox("$outbox-list", { name, state: "pending" });
    this.noteCounts(page);
    const times = page.entries.map(({ error, emittedAt, due }) => (error === null ? due : emittedAt));
    this.attemptedFrom = page.failed > 0 ? 0 : Math.min(...times);
    const entries = await this.#idleEntries(page);
    const now = Date.now();
    const ids = entries.filter(({ due }) => due <= now).map(({ id }) => id);
    if (ids.length > 0) {
      const { effects } = await outbox("$outbox-read", { ids });
      const results = await this.#attemptAll(effects);
      const deferredMs = this.#deferredMs;
      this.#deferredMs = undefined;
      if (results.remove.length + results.update.length > 0) this.#unrecorded = results;
      this.#report(results, effects);
      if (this.#unrecorded || deferredMs === undefined) this.#isWanted = true;
      else this.#wakeIn(Math.min(UNAVAILABLE_MS_MAX, deferredMs));
    } else if (entries[0]) this.#wakeIn(Math.min(SLEEP_MS_MAX, entries[0].due - now));
  }

  /** The earliest entries that have no attempt in the background. */
  async #idleEntries(first: OutboxOutput<"$outbox-list">): Promise<OutboxOutput<"$outbox-list">["entries"]> {
    const { name, outbox } = this.#parts;
    for (let page = first; ; ) {
      const entries = page.entries.filter(({ id }) => !this.#background.has(id));
      if (entries.length > 0 || page.next === null) return entries;
      page = await outbox("$outbox-list", { name, state: "pending", after: page.next });
    }
  }

  /** The outcomes of attempts that have finished in the background, as far as one request can record them. */
  #takeFinished(): AttemptResults | undefined {
    const finished = [...this.#background.values()].filter(({ outcome }) => outcome).slice(0, OUTBOX_BATCH_MAX);
    if (finished.length === 0) return undefined;
    const results: AttemptResults = { remove: [], update: [] };
    for (const { effect, outcome } of finished) {
      this.#background.delete(effect.id);
      if (outcome) addOutcome(results, effect, outcome);
    }
    if (![...this.#background.values()].some(({ isStalled }) => isStalled)) this.#parts.onStalled(null);
    this.#report(
      results,
      finished.map(({ effect }) => effect),
    );
    return results;
  }

  #report({ remove, update }: AttemptResults, effects: readonly OutboxEffect[]): void {
    const masked = update.map((progress) => {
      const effect = effects.find(({ id }) => id === progress.id);
      return { ...progress, error: effect && progress.error ? this.#parts.mask(progress.error, effect) : null };
    });
    this.#parts.onAttempted({ remove, update: masked });
  }

  async #attemptAll(effects: readonly OutboxEffect[]): Promise<AttemptResults> {
    const results: AttemptResults = { remove: [], update: [] };
    const queue = effects.values();
    const work = async (): Promise<void> => {
      for (const effect of queue) {
        if (this.#isClosed) return;
        const recipient = this.#parts.recipientOf(effect);
        if (this.#isWaitingFor(recipient)) results.update.push(postponed(effect));
        else {
          const outcome = await this.#attempt({ effect, recipient, isStalled: false });
          if (outcome?.kind === "retry" && outcome.isDeferred) this.#deferredMs = outcome.afterMs;
          if (outcome) addOutcome(results, effect, outcome);
        }
      }
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
    return results;
  }

  /** One recipient gets only a part of the background. */
  #isWaitingFor(recipient: string | undefined): boolean {
    if (recipient === undefined) return false;
    const open = [...this.#background.values()].filter((each) => each.recipient === recipient && !each.outcome);
    return open.length >= CONCURRENCY || open.some(({ isStalled }) => isStalled);
  }

  /** Undefined if the attempt goes on in the background. */
  async #attempt(attempt: BackgroundAttempt): Promise<DeliveryOutcome | undefined> {
    const { effect, recipient } = attempt;
    const running = this.#parts
      .deliver(effect)
      .catch((error: unknown): DeliveryOutcome => ({ kind: "retry", reply: messageOf(error) }));
    const early = await within(SLOW_MS, running);
    if (early || this.#background.size >= BACKGROUND_ATTEMPTS_MAX) return running;
    this.#background.set(effect.id, attempt);
    void within(STALLED_MS, running).then(async (outcome) => {
      attempt.isStalled = !outcome;
      if (!outcome && !this.#isClosed) {
        const to = recipient === undefined ? "its destination" : this.#parts.mask(recipient, effect);
        this.#parts.onStalled(`Delivery ${effect.id} to ${to} has had no answer for a minute.`);
      }
      attempt.outcome = await running;
      this.wake();
    });
    return undefined;
  }

  #wakeIn(ms: number): void {
    if (!this.#isClosed) this.#timer = setTimeout(() => this.wake(), ms);
  }
}

/** Undefined if the work takes longer. */
function within<Value>(ms: number, work: Promise<Value>): Promise<Value | undefined> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(undefined), ms).unref();
    void work.then(resolve).then(() => clearTimeout(timer));
  });
}

function addOutcome({ remove, update }: AttemptResults, effect: OutboxEffect, outcome: DeliveryOutcome): void {
  if (outcome.kind === "sent") remove.push(effect.id);
  else if (outcome.kind === "failed" || !outcome.isDeferred) update.push(afterFailure(effect, outcome));
}

/** This does not count as an attempt. */
function postponed({ id, attempts, closedKeys }: OutboxEffect): OutboxProgress {
  const error = "An earlier mail to this recipient is waiting for the mail server's answer.";
  return { id, state: "pending", due: Date.now() + POSTPONED_MS, attempts, error, closedKeys };
}

function afterFailure(effect: OutboxEffect, outcome: Exclude<DeliveryOutcome, { kind: "sent" }>): OutboxProgress {
  const { id, attempts, closedKeys } = effect;
  const now = Date.now();
  // Cutting may split a surrogate pair, and canonical JSON has no lone surrogates.
  const error = Buffer.from(outcome.reply.slice(0, OUTBOX_ERROR_LENGTH_MAX)).toString();
  const failed = { id, state: "failed", due: now, attempts: attempts + 1, error, closedKeys } as const;
  if (outcome.kind === "failed") return outcome.isKeyClosed ? { ...failed, closedKeys: closedKeys + 1 } : failed;
  const delayMs = retryDelayMs(EFFECT_RETRIES, attempts, outcome);
  if (delayMs === undefined) return failed;
  return { ...failed, state: "pending", due: now + delayMs, ...(outcome.isThrottled && { attempts }) };
}
