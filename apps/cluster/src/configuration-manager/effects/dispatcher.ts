/**
 * The effects' side of the delivery loop. Each name has a dispatcher of its own, so that a dead destination delays no other. It
 * makes no request while nothing is due.
 */
import {
  OUTBOX_BATCH_MAX,
  OUTBOX_ERROR_LENGTH_MAX,
  type OutboxEffect,
  type OutboxInput,
  type OutboxOutput,
  type OutboxProgress,
} from "@redoubt/application/internal";
import { DeliveryLoop, EFFECT_RETRIES, retryDelayMs, SLOW_MS } from "@redoubt/delivery";
import { tryOr } from "../../adapters/try-or.ts";
import { messageOf } from "../../archive/file-errors.ts";
import { hasUnusedKey, withState } from "./call-state.ts";
import type { DeliveryOutcome } from "./deliver.ts";
import type { CallOutbox } from "./system-requests.ts";

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
/** Deliveries that are offered to the pacer at a time. An attempt that is slow goes on in the background. */
const CONCURRENCY = 8;
/** Attempts of one effect that may go on in the background; beyond that, its other deliveries wait. @limit Rate limits */
const BACKGROUND_ATTEMPTS_MAX = 64;
/** An attempt that has had no answer for this long opens an incident. */
const STALLED_MS = MINUTE_MS;
/** The pause of a delivery whose recipient already has a stalled attempt. */
const POSTPONED_MS = MINUTE_MS;
/** With more failed deliveries of one scheduled operation, retention keeps all history. @limit Retention */
const FAILED_READ_MAX = 1_000;
const DEFERRED_MS_MAX = 30 * SECOND_MS;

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

interface OpenAttempt {
  readonly id: string;
  readonly recipient: string | undefined;
  isStalled: boolean;
}

interface Result {
  readonly effect: OutboxEffect;
  readonly isSent?: boolean;
  readonly progress?: OutboxProgress;
  /** How long the pacer has asked it to wait. Such a delivery stays in the outbox as it is. */
  readonly deferredMs?: number | undefined;
}

export class Dispatcher {
  readonly #parts: DispatcherParts;
  readonly #open = new Set<OpenAttempt>();
  readonly loop = new DeliveryLoop<OutboxEffect, Result>({
    takeDue: () => this.#readDue(),
    attempt: (effect) => this.#attempt(effect),
    record: (results) => this.#record(results),
    onProblem: (error) => {
      this.problem = error === undefined ? null : messageOf(error);
    },
    batch: {
      waitMs: SLOW_MS,
      concurrency: CONCURRENCY,
      resultsMax: OUTBOX_BATCH_MAX,
      backgroundMax: BACKGROUND_ATTEMPTS_MAX,
    },
  });
  /** Null before the first reading. */
  counts: OutboxCounts | null = null;
  /** Why the outbox could not be read or written; null when it could. */
  problem: string | null = null;
  /** No pending delivery was attempted before this time; 0 if that is unknown. */
  #pendingFrom = 0;
  /** The same of the failed ones, until they change. */
  #failedFrom: Promise<number> | undefined;

  constructor(parts: DispatcherParts) {
    this.#parts = parts;
  }

  /** Records the counts from any read of the outbox. */
  noteCounts({ pending, failed }: OutboxCounts): void {
    if (failed !== this.counts?.failed) this.#failedFrom = undefined;
    this.counts = { pending, failed };
    this.#parts.onCounts(this.counts);
  }

  /** No idempotency key that a retry would use was used before this time. Infinite if there is none. */
  async keysUsedFrom(): Promise<number> {
    const before = this.#pendingFrom;
    if (!this.counts?.failed) return before;
    this.#failedFrom ??= this.#readFailed().catch((error: unknown) => {
      this.#failedFrom = undefined;
      throw error;
    });
    return Math.min(before, await this.#failedFrom, this.#pendingFrom);
  }

  async #readFailed(): Promise<number> {
    const { name, outbox } = this.#parts;
    let from = Number.POSITIVE_INFINITY;
    for (let page = await outbox("$outbox-list", { name, state: "failed" }); page.failed <= FAILED_READ_MAX;) {
      for (const entry of page.entries) if (!hasUnusedKey(entry)) from = Math.min(from, entry.emittedAt);
      if (page.next === null) return from;
      page = await outbox("$outbox-list", { name, state: "failed", after: page.next });
    }
    return 0;
  }

  async #readDue(): Promise<readonly OutboxEffect[] | number | undefined> {
    const { name, outbox } = this.#parts;
    const page = await outbox("$outbox-list", { name, state: "pending" });
    this.noteCounts(page);
    const times = page.entries.map(({ error, emittedAt, due }) => (error === null ? due : emittedAt));
    this.#pendingFrom = Math.min(...times);
    const entries = await this.#idleEntries(page);
    const now = Date.now();
    const ids = entries.filter(({ due }) => due <= now).map(({ id }) => id);
    return ids.length > 0 ? (await outbox("$outbox-read", { ids })).effects : entries[0] && entries[0].due - now;
  }

  /** The earliest entries that have no attempt under way. */
  async #idleEntries(first: OutboxOutput<"$outbox-list">): Promise<OutboxOutput<"$outbox-list">["entries"]> {
    const { name, outbox } = this.#parts;
    for (let page = first; ;) {
      const entries = page.entries.filter(({ id }) => !this.loop.underWay.has(id));
      if (entries.length > 0 || page.next === null) return entries;
      page = await outbox("$outbox-list", { name, state: "pending", after: page.next });
    }
  }

  async #attempt(effect: OutboxEffect): Promise<Result> {
    const { deliver, recipientOf, mask, onStalled } = this.#parts;
    const attempt = { id: effect.id, recipient: tryOr(() => recipientOf(effect), undefined), isStalled: false };
    if (this.#isWaitingFor(attempt.recipient)) return { effect, progress: postponed(effect) };
    const stall = (): void => {
      attempt.isStalled = true;
      const to = attempt.recipient === undefined ? "its destination" : mask(attempt.recipient, effect);
      if (!this.loop.isClosed) onStalled(`Delivery ${effect.id} to ${to} has had no answer for a minute.`);
    };
    const timer = setTimeout(stall, STALLED_MS).unref();
    this.#open.add(attempt);
    const outcome = await deliver(effect).catch(
      (error): DeliveryOutcome => ({ kind: "retry", reply: messageOf(error) }),
    );
    clearTimeout(timer);
    this.#open.delete(attempt);
    const wasSlow = attempt.isStalled || this.loop.isInBackground(effect.id);
    if (wasSlow && !this.loop.isClosed && ![...this.#open].some(({ isStalled }) => isStalled)) onStalled(null);
    if (outcome.kind === "sent") return { effect, isSent: true };
    if (outcome.kind === "retry" && outcome.isDeferred) return { effect, deferredMs: outcome.afterMs };
    return { effect, progress: afterFailure(effect, outcome) };
  }

  /** One recipient gets only a part of the background. */
  #isWaitingFor(recipient: string | undefined): boolean {
    if (recipient === undefined) return false;
    const slow = [...this.#open].filter((each) => each.recipient === recipient && this.loop.isInBackground(each.id));
    return slow.length >= CONCURRENCY || slow.some(({ isStalled }) => isStalled);
  }

  async #record(results: readonly Result[]): Promise<number | undefined> {
    const { outbox, mask, onAttempted } = this.#parts;
    const remove = results.filter(({ isSent }) => isSent).map(({ effect }) => effect.id);
    const update = results.flatMap(({ progress }) => progress ?? []);
    if (remove.length + update.length === 0) return Math.min(DEFERRED_MS_MAX, results.at(-1)?.deferredMs ?? 0);
    await outbox("$outbox-record", { remove, update });
    if (update.some(({ state }) => state === "failed")) this.#failedFrom = undefined;
    const masked = results.flatMap(({ effect, progress }) =>
      progress ? { ...progress, error: progress.error ? mask(progress.error, effect) : null } : [],
    );
    onAttempted({ remove, update: masked });
    return undefined;
  }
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
  if (outcome.kind === "failed" && outcome.isKeyClosed)
    return { ...failed, error: withState(effect, { kind: "closed", at: now }, error), closedKeys: closedKeys + 1 };
  if (outcome.kind === "failed") return failed;
  const delayMs = retryDelayMs(EFFECT_RETRIES, attempts, outcome);
  if (delayMs === undefined) return failed;
  return { ...failed, state: "pending", due: now + delayMs, ...(outcome.isThrottled && { attempts }) };
}
