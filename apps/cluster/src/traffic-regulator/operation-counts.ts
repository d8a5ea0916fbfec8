/** Rate, errors and latency of each operation over the last quarter of an hour. Times are of a monotonic clock. */
import { LATENCY_BINS, latencyBinOf, latencyQuantile } from "@redoubt/protocol";
import { OPERATIONS_REPORTED_MAX, type OperationFigures, type OperationsReport } from "@redoubt/shared";
import type { Answer } from "./http/index.ts";
import { outcomeOf } from "./response-counts.ts";
import { SlowdownDetector } from "./slowdown-detector.ts";

const MINUTE_MS = 60_000;
const MINUTES_KEPT = 15;

class Counts {
  requests = 0;
  clientErrors = 0;
  serverErrors = 0;
  readonly latencies = new Array<number>(LATENCY_BINS).fill(0);

  add(other: Counts): void {
    this.requests += other.requests;
    this.clientErrors += other.clientErrors;
    this.serverErrors += other.serverErrors;
    for (let bin = 0; bin < LATENCY_BINS; bin++)
      this.latencies[bin] = (this.latencies[bin] ?? 0) + (other.latencies[bin] ?? 0);
  }
}

function countsOf(byOperation: Map<string, Counts>, operation: string): Counts {
  const known = byOperation.get(operation);
  if (known) return known;
  const counts = new Counts();
  byOperation.set(operation, counts);
  return counts;
}

export class OperationCounts {
  readonly #startedAt: number;
  readonly #waiting = new Map<string, { readonly operation: string; readonly at: number }>();
  /** By the number of minutes since the start. */
  readonly #minutes = new Map<number, Map<string, Counts>>();
  readonly #slowdowns = new Map<string, SlowdownDetector>();

  constructor(now: number) {
    this.#startedAt = now;
  }

  /** @param operation one of the contract's, so that clients cannot add rows */
  begin(exchange: string, operation: string, now: number): void {
    this.#waiting.set(exchange, { operation, at: now });
  }

  abandon(exchange: string): void {
    this.#waiting.delete(exchange);
  }

  end(exchange: string, answer: Answer, now: number): void {
    const begun = this.#waiting.get(exchange);
    if (!begun) return;
    this.#waiting.delete(exchange);
    const minute = this.#minuteOf(now);
    const byOperation = this.#minutes.get(minute) ?? new Map<string, Counts>();
    this.#minutes.set(minute, byOperation);
    const counts = countsOf(byOperation, begun.operation);
    counts.requests += 1;
    const outcome = outcomeOf(answer);
    if (outcome === "succeeded") {
      const bin = latencyBinOf(now - begun.at);
      counts.latencies[bin] = (counts.latencies[bin] ?? 0) + 1;
      if (!this.#slowdowns.has(begun.operation)) this.#slowdowns.set(begun.operation, new SlowdownDetector());
      this.#slowdowns.get(begun.operation)?.observe(now - begun.at, now);
    } else if (outcome !== undefined) counts[outcome] += 1;
  }

  /** Also drops what is too old. */
  report(now: number): OperationsReport {
    const first = Math.max(0, this.#minuteOf(now) - MINUTES_KEPT + 1);
    const sums = new Map<string, Counts>();
    for (const [minute, byOperation] of this.#minutes) {
      if (minute < first) this.#minutes.delete(minute);
      else for (const [operation, counts] of byOperation) countsOf(sums, operation).add(counts);
    }
    // A standby that relayed a request may have died, and then nobody abandons it.
    for (const [exchange, { at }] of this.#waiting) {
      if (this.#minuteOf(at) >= first) break;
      this.#waiting.delete(exchange);
    }
    const seconds = (now - this.#startedAt - first * MINUTE_MS) / 1_000;
    const operations = [...sums]
      .map(([operation, counts]) => {
        const slow = this.#slowdowns.get(operation)?.slow;
        return { ...figuresOf(operation, counts, seconds), ...(slow && { slow }) };
      })
      .sort((one, other) => other.requests - one.requests)
      .slice(0, OPERATIONS_REPORTED_MAX);
    return { seconds, operations };
  }

  #minuteOf(at: number): number {
    return Math.floor((at - this.#startedAt) / MINUTE_MS);
  }
}

function figuresOf(operation: string, { latencies, ...counts }: Counts, seconds: number): OperationFigures {
  return {
    operation,
    ...counts,
    requestsPerSecond: counts.requests / Math.max(1, seconds),
    p50Ms: latencyQuantile(latencies, 0.5),
    p99Ms: latencyQuantile(latencies, 0.99),
  };
}
