/** The regulator's counters as the console shows them: totals and rates on the edges of Figure 1, depths of the logs, and history. */
import { LATENCY_BINS } from "@redoubt/protocol";
import { componentOf, type TrafficCounters, trafficEndSchema } from "@redoubt/shared";
import { inStep } from "../../../runtime/in-step.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { ManagerFeed } from "../../storage/feed.ts";
import { CounterIncreases, type Totals } from "./counter-increases.ts";
import { InnerEdges } from "./inner-edges.ts";
import { TrafficHistory } from "./traffic-history.ts";

const INTERVAL_MS = 1_000;
/** Older counters are stale: an idle regulator sends none. */
const FRESH_MS = 2_500;

interface Sample {
  readonly at: number;
  readonly counters: Readonly<Record<string, number>>;
}

const EMPTY: Sample = { at: 0, counters: {} };

export class TrafficView {
  readonly history: TrafficHistory;
  /** Replies by latency since this manager started. */
  readonly latencyBins = new Array<number>(LATENCY_BINS).fill(0);
  readonly #increases = new CounterIncreases(Date.now());
  readonly #innerEdges = new InnerEdges();
  readonly #rest: () => void;
  #newest: Sample = EMPTY;
  #previous: Sample = EMPTY;
  #logs = { L1: 0, L2: 0, L3: 0 };

  constructor(feed: ManagerFeed, database: Pick<ManagerDatabase, "store" | "answering">) {
    this.history = new TrafficHistory(database);
    this.#rest = inStep(() => {
      feed.traffic(this.current);
      this.history.beat(Date.now());
    }, INTERVAL_MS);
  }

  close(): void {
    this.#rest();
  }

  takeHealth(health: Totals): void {
    const now = Date.now();
    const increase = this.#increases.take(health, now);
    if (increase === undefined) return;
    if (componentOf(health.server) === "traffic-regulator") this.history.takeResponses(increase, now);
    else this.#innerEdges.take(health.server, increase, now);
  }

  take(counters: Readonly<Record<string, number>>): void {
    this.history.takeRecent(counters, Date.now());
    for (const [bin, count] of this.latencyBins.entries())
      this.latencyBins[bin] = count + (counters[`recent.latency.${bin}`] ?? 0);
    this.#previous = this.#newest;
    this.#newest = { at: Date.now(), counters };
    const { L1, L2, L3 } = this.#logs;
    this.#logs = {
      L1: counters["log.L1"] ?? L1,
      L2: counters["log.L2"] ?? L2,
      L3: counters["log.L3"] ?? L3,
    };
  }

  takeLogs(counts: { readonly L1: number; readonly L2: number; readonly L3: number }): void {
    this.#logs = { ...counts };
  }

  /** The regulator's latest counters. */
  get latest(): Readonly<Record<string, number>> {
    return this.#newest.counters;
  }

  get logs(): { L1: number; L2: number; L3: number } {
    return { ...this.#logs };
  }

  get current(): TrafficCounters {
    const now = Date.now();
    const { counters, at } = this.#newest;
    const isFresh = now - at < FRESH_MS;
    const p50 = counters["latency.p50Ms"];
    const p99 = counters["latency.p99Ms"];
    return {
      at: new Date(now).toISOString(),
      edges: [...this.#regulatorEdges(isFresh), ...this.#innerEdges.current(now)],
      logs: this.logs,
      oldestPendingMs: this.#logs.L3 > 0 ? (counters.oldestPendingMs ?? 0) + (now - at) : null,
      requestsPerSecond: isFresh ? this.#rate("released") : 0,
      latencyMs: isFresh && p50 !== undefined && p99 !== undefined ? { p50, p99 } : null,
    };
  }

  #regulatorEdges(isFresh: boolean): TrafficCounters["edges"] {
    return Object.entries(this.#newest.counters).flatMap(([name, total]) => {
      const [, from, to] = /^edge\.([^.]+)\.([^.]+)$/.exec(name) ?? [];
      const ends = [trafficEndSchema.safeParse(from), trafficEndSchema.safeParse(to)] as const;
      if (!ends[0].success || !ends[1].success) return [];
      return [{ from: ends[0].data, to: ends[1].data, total, ratePerSecond: isFresh ? this.#rate(name) : 0 }];
    });
  }

  #rate(name: string): number {
    const seconds = (this.#newest.at - this.#previous.at) / 1000;
    const difference = (this.#newest.counters[name] ?? 0) - (this.#previous.counters[name] ?? 0);
    // A restarted regulator counts from 0.
    return this.#previous.at === 0 || seconds <= 0 || difference < 0 ? 0 : difference / Math.max(seconds, 1);
  }
}
