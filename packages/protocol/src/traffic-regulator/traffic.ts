/** Counters for the console's topology: totals, sizes of the logs, and the latency of the last second. */
import type { Finding } from "@redoubt/shared";
import { latencyBinOf } from "../latency-histogram.ts";

const LATENCIES_MAX = 4_096;
const IDLE_ENDS: ReadonlySet<string> = new Set(["state-master", "configuration-manager"]);

export class TrafficCounters {
  readonly #totals = new Map<string, number>();
  readonly #edges: { readonly from: string; readonly to: string; readonly name: string }[] = [];
  #latencies: number[] = [];
  #changed = false;
  /** The total of blocked requests at the last report. */
  #reportedBlocked = 0;
  #recent: Record<string, number> = {};

  count(name: string, by = 1): void {
    this.#totals.set(name, (this.#totals.get(name) ?? 0) + by);
    this.#changed = true;
  }

  /** Counts a message on a topology edge. Traffic with masters and managers continues when idle, so it is no change. */
  countEdge(from: string, to: string): void {
    const name = this.#nameOfEdge(from, to);
    this.#totals.set(name, (this.#totals.get(name) ?? 0) + 1);
    if (!IDLE_ENDS.has(from) && !IDLE_ENDS.has(to)) this.#changed = true;
  }

  /** Cached, because every message is counted. */
  #nameOfEdge(from: string, to: string): string {
    const known = this.#edges.find((edge) => edge.from === from && edge.to === to);
    if (known) return known.name;
    const name = `edge.${from}.${to}`;
    this.#edges.push({ from, to, name });
    return name;
  }

  /** The driver counts responses by their status, except holds and rejections, whose cause it does not know. */
  noteQuarantined(finding: Finding, status: number): void {
    if (status !== 202 && status !== 403) return;
    const name = finding === "attack" ? "recent.attacks" : status === 202 ? "recent.held" : "recent.rejected";
    this.#recent[name] = (this.#recent[name] ?? 0) + 1;
  }

  /** Time from arrival to reply. */
  answered(latencyMs: number): void {
    if (this.#latencies.length < LATENCIES_MAX) this.#latencies.push(latencyMs);
  }

  get changed(): boolean {
    return this.#changed;
  }

  total(name: string): number {
    return this.#totals.get(name) ?? 0;
  }

  /** The totals that count requests, without the edges of the topology. */
  get requestTotals(): Record<string, number> {
    return Object.fromEntries([...this.#totals].filter(([name]) => !name.startsWith("edge.")));
  }

  /** Everything so far plus the latencies since the last call. */
  report(gauges: Readonly<Record<string, number>>): Record<string, number> {
    const sorted = this.#latencies.sort((left, right) => left - right);
    const quantile = (share: number): number =>
      sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
    const latency: Record<string, number> =
      sorted.length === 0 ? {} : { "latency.p50Ms": quantile(0.5), "latency.p99Ms": quantile(0.99) };
    const recent = this.#takeRecent();
    this.#latencies = [];
    this.#changed = false;
    return { ...Object.fromEntries(this.#totals), ...gauges, ...latency, ...recent };
  }

  /** Counts since the last report, for the traffic history. Zeros are left out. */
  #takeRecent(): Record<string, number> {
    const blocked = this.total("rejected.blocked") + this.total("rejected.known-malformed");
    const recent = this.#recent;
    this.#recent = {};
    if (blocked > this.#reportedBlocked) recent["recent.blocked"] = blocked - this.#reportedBlocked;
    this.#reportedBlocked = blocked;
    for (const latencyMs of this.#latencies) {
      const name = `recent.latency.${latencyBinOf(latencyMs)}`;
      recent[name] = (recent[name] ?? 0) + 1;
    }
    return recent;
  }
}
