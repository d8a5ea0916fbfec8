/**
 * Notices when an operation becomes much slower than it usually is. It compares medians of consecutive windows, so single
 * slow requests and one pause count for nothing. Slow windows stay out of the baseline, so slowness never becomes usual.
 */
import type { OperationFigures } from "@redoubt/shared";
import { LATENCY_BINS, latencyBinOf, latencyQuantile } from "@redoubt/protocol";

/** A window ends when it has both. */
const WINDOW_MS = 10_000;
const WINDOW_REQUESTS = 10;
const BASELINE_WINDOWS = 360;
/** Consecutive windows that begin or end a slowdown. */
const CONFIRMING_WINDOWS = 3;
const SLOW_MIN_MS = 100;
const SLOW_FACTOR = 20;
/** Requests queue when there are over twice as many as in any window of the baseline. */
const SLOW_FACTOR_IN_SURGE = 100;

export class SlowdownDetector {
  readonly #latencies = new Array<number>(LATENCY_BINS).fill(0);
  readonly #baseline: { readonly p50Ms: number; readonly rate: number }[] = [];
  #requests = 0;
  #startedAtMs = 0;
  /** Consecutive windows that contradict the present state. */
  #contrary = 0;
  #slow: OperationFigures["slow"];

  get slow(): OperationFigures["slow"] {
    return this.#slow;
  }

  observe(latencyMs: number, nowMs: number): void {
    if (this.#requests++ === 0) this.#startedAtMs = nowMs;
    const bin = latencyBinOf(latencyMs);
    this.#latencies[bin] = (this.#latencies[bin] ?? 0) + 1;
    const spanMs = nowMs - this.#startedAtMs;
    if (spanMs < WINDOW_MS || this.#requests < WINDOW_REQUESTS) return;
    this.#judge(latencyQuantile(this.#latencies, 0.5) ?? latencyMs, this.#requests / spanMs);
    this.#latencies.fill(0);
    this.#requests = 0;
  }

  #judge(p50Ms: number, rate: number): void {
    const medians = this.#baseline.map((window) => window.p50Ms).sort((one, other) => one - other);
    const usualMs = medians[Math.floor(medians.length / 2)] ?? p50Ms;
    const wasSlow = this.#slow !== undefined;
    const isSurge = !wasSlow && this.#baseline.every((window) => rate > 2 * window.rate);
    const isUsual = p50Ms < Math.max(SLOW_MIN_MS, usualMs * SLOW_FACTOR);
    const isSlow = !isUsual && (!isSurge || p50Ms >= usualMs * SLOW_FACTOR_IN_SURGE);
    if (isUsual && this.#baseline.push({ p50Ms, rate }) > BASELINE_WINDOWS) this.#baseline.shift();
    if (isSlow !== wasSlow && ++this.#contrary < CONFIRMING_WINDOWS) return;
    this.#contrary = 0;
    this.#slow = isSlow ? { p50Ms, usualMs } : undefined;
  }
}
