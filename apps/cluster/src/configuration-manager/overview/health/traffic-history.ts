/**
 * Client traffic over time. Samples of ten seconds are collected in memory and saved once a minute, so a manager that is killed
 * loses at most a minute. While the database is down, an hour of samples is kept for later.
 */
import type { TrafficSample } from "@redoubt/database";
import { LATENCY_BINS, latencyQuantile } from "@redoubt/protocol";
import { serialQueue } from "../../../runtime/async/promises.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { Increase } from "./counter-increases.ts";
import { type TrafficHistoryView, type TrafficRange, trafficRanges, type TrafficSummary } from "./traffic-types.ts";

const SAMPLE_MS = 10_000;
const SAVE_EVERY_MS = 60_000;
const UNSAVED_MAX = 360;
const COUNTS = ["observedSeconds", "succeeded", "clientErrors", "serverErrors", "attacks", "blocked"] as const;

export class TrafficHistory {
  readonly #database: Pick<ManagerDatabase, "store" | "answering">;
  /** Oldest first. */
  #unsaved: TrafficSample[] = [];
  #savedAt: number | undefined;
  /** Saves and queries run one at a time, so that a query sees each sample exactly once. */
  readonly #inOrder = serialQueue();

  constructor(database: Pick<ManagerDatabase, "store" | "answering">) {
    this.#database = database;
  }

  /** From a regulator's health report. */
  takeResponses(increase: Increase, now: number): void {
    const sample = this.#sampleAt(now);
    for (const name of ["succeeded", "clientErrors", "serverErrors"] as const)
      sample[name] += increase.of(`responses.${name}`);
  }

  /** From a regulator's traffic counters. */
  takeRecent(counters: Readonly<Record<string, number>>, now: number): void {
    const sample = this.#sampleAt(now);
    sample.attacks += counters["recent.attacks"] ?? 0;
    sample.succeeded += counters["recent.held"] ?? 0;
    sample.clientErrors += counters["recent.rejected"] ?? 0;
    sample.blocked += counters["recent.blocked"] ?? 0;
    sample.latencies = sample.latencies.map((count, bin) => count + (counters[`recent.latency.${bin}`] ?? 0));
  }

  /** To be called once a second. */
  beat(now: number): void {
    this.#sampleAt(now).observedSeconds += 1;
    this.#savedAt ??= now;
    if (Math.abs(now - this.#savedAt) >= SAVE_EVERY_MS) void this.save(now);
  }

  /** Never rejects: samples that could not be saved are retried the next time. */
  save(now: number): Promise<void> {
    this.#savedAt = now;
    return this.#inOrder(async () => {
      const buckets = this.#database.store?.trafficBuckets;
      if (buckets === undefined) return;
      const samples = this.#unsaved.splice(0);
      try {
        await buckets.add(samples);
      } catch {
        this.#unsaved = [...samples, ...this.#unsaved].slice(-UNSAVED_MAX);
        return;
      }
      await buckets.prune(new Date(now)).catch(() => undefined);
    });
  }

  show(range: TrafficRange, now: number = Date.now()): Promise<TrafficHistoryView> {
    const { seconds, step } = trafficRanges[range];
    const count = seconds / step;
    const from = (Math.floor(now / 1_000 / step) - count + 1) * step;
    return this.#database.answering((store) =>
      this.#inOrder(async () => {
        const saved = await store.trafficBuckets.since(new Date(from * 1_000), step);
        const steps = Array.from({ length: count }, (): TrafficSample[] => []);
        for (const sample of [...saved, ...this.#unsaved])
          steps[Math.floor((sample.at.getTime() / 1_000 - from) / step)]?.push(sample);
        return {
          asOf: new Date(now).toISOString(),
          from,
          step,
          steps: steps.map((samples) => (samples.length === 0 ? null : summaryOf(samples))),
          total: summaryOf(steps.flat()),
        };
      }),
    );
  }

  #sampleAt(now: number): TrafficSample {
    const at = now - (now % SAMPLE_MS);
    const last = this.#unsaved.at(-1);
    if (last?.at.getTime() === at) return last;
    const sample = emptySample(at);
    if (this.#unsaved.push(sample) > UNSAVED_MAX) this.#unsaved.shift();
    return sample;
  }
}

const emptySample = (at: number): TrafficSample => ({
  at: new Date(at),
  observedSeconds: 0,
  succeeded: 0,
  clientErrors: 0,
  serverErrors: 0,
  attacks: 0,
  blocked: 0,
  latencies: new Array<number>(LATENCY_BINS).fill(0),
});

function summaryOf(samples: readonly TrafficSample[]): TrafficSummary {
  const sum = emptySample(0);
  for (const sample of samples) {
    for (const name of COUNTS) sum[name] += sample[name];
    sum.latencies = sum.latencies.map((count, bin) => count + (sample.latencies[bin] ?? 0));
  }
  const { succeeded, clientErrors, serverErrors, attacks, blocked, latencies, observedSeconds } = sum;
  const requests = succeeded + clientErrors + serverErrors + attacks + blocked;
  return {
    requests,
    requestsPerSecond: requests / Math.max(1, observedSeconds),
    clientErrors,
    serverErrors,
    attacks,
    blocked,
    p50Ms: latencyQuantile(latencies, 0.5),
    p99Ms: latencyQuantile(latencies, 0.99),
  };
}
