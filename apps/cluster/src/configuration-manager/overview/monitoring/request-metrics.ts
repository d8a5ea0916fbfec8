/** Metrics for requests: the regulator's counters and latencies. */
import { latencyBinLimitMs, latencyBinMiddleMs } from "@redoubt/protocol";
import { type ConflictSubject, quarantineReasons } from "@redoubt/shared";
import type { Metrics } from "../../../adapters/metrics/index.ts";
import type { ServerView } from "../../membership/views.ts";
import type { TrafficView } from "../health/traffic.ts";

export interface RequestMetricsParts {
  readonly regulator: { readonly name: string };
  readonly registry: { readonly servers: readonly ServerView[] };
  readonly traffic: Pick<TrafficView, "logs" | "latest" | "current" | "latencyBins">;
  readonly conflicts: { readonly rows: readonly (ConflictSubject & { readonly total: number })[] };
}

const OUTCOMES = ["admitted", "released", "replayed", "held", "withheld", "outcome-unknown"];
export const REFUSAL_REASONS = [
  "access",
  "below-quorum",
  "blocked",
  "client-limit",
  "credential",
  "input",
  "key-expired",
  "key-reused",
  "known-malformed",
  "lane-full",
  "learned-signature",
  "not-ready",
  "operation",
  "overload",
  "quota",
  "role",
  "rule",
];
/** Every fourth bin doubles the limit, from 1 ms to 56 s. */
const BINS_PER_BUCKET = 4;

const COUNTERS = [
  { name: "redoubt_requests_total", help: "Requests by outcome", prefix: "", known: OUTCOMES },
  {
    name: "redoubt_refused_requests_total",
    help: "Requests refused at admission, by reason",
    prefix: "rejected.",
    known: REFUSAL_REASONS,
  },
  {
    name: "redoubt_quarantined_requests_total",
    help: "Requests quarantined, by reason",
    prefix: "quarantined.",
    known: quarantineReasons,
  },
];

/**
 * Traffic reports are sent only when something changes, so a new manager learns the totals from health reports. Undefined until it
 * has either: zeros would look like a reset, and the true totals after them like an increase.
 */
function totalsOf({ regulator, registry, traffic }: RequestMetricsParts): Record<string, number> | undefined {
  const health = registry.servers.find(({ server }) => server === regulator.name)?.health;
  if (health === undefined && Object.keys(traffic.latest).length === 0) return undefined;
  return { ...traffic.latest, ...health?.counters };
}

export function addRequestMetrics(metrics: Metrics, parts: RequestMetricsParts): void {
  const { traffic } = parts;
  for (const { name, help, prefix, known } of COUNTERS) {
    const label = prefix === "" ? "outcome" : "reason";
    metrics.counter({ name, help, labelNames: [label] }, () => {
      const totals = totalsOf(parts);
      if (totals === undefined) return [];
      const seen = prefix === "" ? [] : Object.keys(totals).filter((counter) => counter.startsWith(prefix));
      // Known values start at 0, because Prometheus sees no increase in a series that starts at 1.
      const values = new Set([...known, ...seen.map((counter) => counter.slice(prefix.length))]);
      return [...values].map((value) => ({ labels: { [label]: value }, value: totals[prefix + value] ?? 0 }));
    });
  }
  const conflicts = {
    name: "redoubt_conflicts_total",
    help: "Requests that ended with a conflict, exceeded a limit or named an unreadable object",
  };
  metrics.counter({ ...conflicts, labelNames: ["operation", "kind", "object_type", "name"] }, () =>
    parts.conflicts.rows.map(({ operation, kind, objectType, name, total }) => ({
      labels: { operation, kind, object_type: objectType, name },
      value: total,
    })),
  );
  const latency = { name: "redoubt_request_latency_seconds", help: "Time from arrival to reply in the last second" };
  metrics.gauge({ ...latency, labelNames: ["percentile"] }, () => {
    const { latencyMs } = traffic.current;
    if (!latencyMs) return [];
    return [
      { labels: { percentile: "50" }, value: latencyMs.p50 / 1_000 },
      { labels: { percentile: "99" }, value: latencyMs.p99 / 1_000 },
    ];
  });
  metrics.histogram({ name: "redoubt_request_duration_seconds", help: "Time from arrival to reply" }, () => {
    const buckets: { limit: number; count: number }[] = [];
    let count = 0;
    let sum = 0;
    for (const [bin, inBin] of traffic.latencyBins.entries()) {
      count += inBin;
      sum += (inBin * latencyBinMiddleMs(bin)) / 1_000;
      if (bin % BINS_PER_BUCKET === 0)
        buckets.push({ limit: Number((latencyBinLimitMs(bin) / 1_000).toPrecision(3)), count });
    }
    return { buckets, count, sum };
  });
  const logs = { name: "redoubt_log_requests", help: "Requests in L1 (quarantined), L2 (answered) and L3 (pending)" };
  metrics.gauge({ ...logs, labelNames: ["log"] }, () =>
    Object.entries(traffic.logs).map(([log, value]) => ({ labels: { log }, value })),
  );
}
