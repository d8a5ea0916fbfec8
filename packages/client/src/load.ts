/**
 * A load generator. In open-loop mode calls start on a fixed schedule and latency is measured from the scheduled time,
 * so a stall shows in full. In closed-loop mode a fixed number of callers each wait for their response. Every response
 * is passed to `onResult` unchecked.
 */
import { pause } from "./transport.ts";
import type { Client, Outcome } from "./types.ts";

export interface LoadOperation {
  readonly operation: string;
  readonly input: unknown;
  readonly idempotencyKey?: string;
}

export interface LoadResult<Operation extends LoadOperation> {
  readonly operation: Operation;
  readonly outcome: Outcome;
  /** The scheduled start, in milliseconds since 1970. */
  readonly startedAt: number;
  /** From the scheduled start to the outcome, in milliseconds. */
  readonly latencyMs: number;
}

interface CommonLoad<Operation extends LoadOperation> {
  /** Used round-robin. */
  readonly clients: readonly Pick<Client, "call">[];
  readonly durationMs: number;
  /** Total time for one call including retries, in milliseconds. */
  readonly deadlineMs: number;
  /** Returns operation number `index` (from 0), or undefined if none is available now. */
  readonly makeOperation: (index: number) => Operation | undefined;
  readonly onResult?: (result: LoadResult<Operation>) => void;
  /** Stops the load early; calls in flight are awaited. */
  readonly signal?: AbortSignal;
}

type Pacing =
  | { readonly kind: "open"; readonly ratePerSecond: number; readonly underWayMax?: number }
  | { readonly kind: "closed"; readonly callers: number };

export type LoadOptions<Operation extends LoadOperation> = CommonLoad<Operation> & Pacing;

export interface LoadSummary {
  readonly started: number;
  /** Calls skipped because no operation was available or too many were in flight. */
  readonly passedOver: number;
  readonly unanswered: number;
  readonly statuses: Readonly<Record<string, number>>;
  /** Calls that took more than one attempt. */
  readonly repeated: number;
  /** Milliseconds; 0 when nothing was started. */
  readonly latencyMs: { readonly p50: number; readonly p99: number; readonly max: number };
  readonly elapsedMs: number;
}

const IN_FLIGHT_MAX = 4_096;
const NOTHING_TO_ASK_PAUSE_MS = 5;

/** Resolves when every call that was started has its outcome. */
export async function runLoad<Operation extends LoadOperation>(options: LoadOptions<Operation>): Promise<LoadSummary> {
  const [first] = options.clients;
  if (first === undefined) throw new RangeError("clients is empty, expected at least one");
  const tally = new Tally();
  const startedAt = performance.now();
  let index = 0;

  const callOnce = async (scheduledAt: number): Promise<void> => {
    const operation = options.makeOperation(index);
    if (operation === undefined) {
      tally.passedOver++;
      if (options.kind === "closed") await pause(NOTHING_TO_ASK_PAUSE_MS);
      return;
    }
    const client = options.clients[index++ % options.clients.length] ?? first;
    tally.started++;
    const wallMs = Date.now() - (performance.now() - scheduledAt);
    const { idempotencyKey } = operation;
    const outcome = await client.call(operation.operation, operation.input, {
      deadlineMs: options.deadlineMs,
      ...(idempotencyKey === undefined ? {} : { idempotencyKey }),
    });
    const result = { operation, outcome, startedAt: wallMs, latencyMs: performance.now() - scheduledAt };
    tally.add(outcome, result.latencyMs);
    options.onResult?.(result);
    // A 429 whose wait exceeds the deadline returns at once, and this caller would ask again in a tight loop.
    if (options.kind === "closed" && outcome.kind === "answer" && outcome.status === 429 && outcome.retryAfterMs)
      await pause(Math.min(outcome.retryAfterMs, startedAt + options.durationMs - performance.now()), options.signal);
  };

  const isOver = (): boolean => options.signal?.aborted === true || performance.now() - startedAt >= options.durationMs;
  const pacing = options.kind === "open" ? { underWayMax: IN_FLIGHT_MAX, ...options } : options;
  const skipped = await driveLoad(pacing, isOver, ({ scheduledAt }) => callOnce(scheduledAt));
  tally.passedOver += skipped;
  return tally.summary(performance.now() - startedAt);
}

/**
 * The schedule of {@link runLoad}, for any transport. Calls `send` until `isOver` is true of the next call's number, and
 * waits for the calls in flight. Resolves to the number of calls that were skipped because too many were in flight.
 */
export async function driveLoad(
  pacing: Pacing,
  isOver: (number: number, caller: number) => boolean,
  send: (call: { readonly number: number; readonly caller: number; readonly scheduledAt: number }) => Promise<unknown>,
): Promise<number> {
  let number = 0;
  if (pacing.kind === "closed") {
    const { callers } = pacing;
    if (!Number.isInteger(callers) || callers < 1) throw new RangeError(`callers is ${callers}, expected 1 or more`);
    const keepCalling = async (_: unknown, caller: number): Promise<void> => {
      while (!isOver(number, caller)) await send({ number: number++, caller, scheduledAt: performance.now() });
    };
    await Promise.all(Array.from({ length: callers }, keepCalling));
    return 0;
  }
  const { ratePerSecond, underWayMax = Number.POSITIVE_INFINITY } = pacing;
  if (!(ratePerSecond > 0)) throw new RangeError(`ratePerSecond is ${ratePerSecond}, expected more than 0`);
  const inFlight = new Set<Promise<unknown>>();
  let skipped = 0;
  for (const startedAt = performance.now(); !isOver(number, 0); number++) {
    const scheduledAt = startedAt + (number * 1_000) / ratePerSecond;
    const waitMs = scheduledAt - performance.now();
    if (waitMs > 0) await pause(waitMs);
    if (isOver(number, 0)) break;
    if (inFlight.size >= underWayMax) skipped++;
    else {
      const call = send({ number, caller: 0, scheduledAt }).finally(() => inFlight.delete(call));
      inFlight.add(call);
    }
  }
  await Promise.all(inFlight);
  return skipped;
}

class Tally {
  started = 0;
  passedOver = 0;
  #unanswered = 0;
  #repeated = 0;
  readonly #statuses: Record<string, number> = {};
  readonly #latencies: number[] = [];

  add(outcome: Outcome, latencyMs: number): void {
    if (outcome.attempts > 1) this.#repeated++;
    if (outcome.kind === "answer") this.#statuses[outcome.status] = (this.#statuses[outcome.status] ?? 0) + 1;
    else this.#unanswered++;
    this.#latencies.push(latencyMs);
  }

  summary(elapsedMs: number): LoadSummary {
    const sorted = this.#latencies.sort((left, right) => left - right);
    return {
      started: this.started,
      passedOver: this.passedOver,
      unanswered: this.#unanswered,
      statuses: this.#statuses,
      repeated: this.#repeated,
      latencyMs: { p50: quantile(sorted, 0.5), p99: quantile(sorted, 0.99), max: sorted.at(-1) ?? 0 },
      elapsedMs,
    };
  }
}

/** The quantile of an ascending list; 0 when it is empty. */
export const quantile = (ascending: readonly number[], share: number): number =>
  ascending[Math.min(ascending.length - 1, Math.floor(ascending.length * share))] ?? 0;
