/** Metrics of the regulators' span export. A regulator has series only while tracing is on. */
import type { LabelledValue, Metrics } from "../../../adapters/metrics/index.ts";
import type { ServerView } from "../../membership/views.ts";

export function addTracingMetrics(metrics: Metrics, registry: { readonly servers: readonly ServerView[] }): void {
  const series = (counter: string, labels: Record<string, string> = {}): LabelledValue[] =>
    registry.servers.flatMap(({ server, component, health }) => {
      const value = component === "traffic-regulator" ? health?.counters[`tracing.${counter}`] : undefined;
      return value === undefined ? [] : [{ labels: { server, ...labels }, value }];
    });
  metrics.counter(
    { name: "redoubt_trace_spans_total", help: "Spans sent to the receiver", labelNames: ["server", "result"] },
    () => ["exported", "failed"].flatMap((result) => series(result, { result })),
  );
  metrics.counter(
    { name: "redoubt_traces_dropped_total", help: "Sampled requests without spans", labelNames: ["server", "reason"] },
    () => ["rate-limit", "queue-full"].flatMap((reason) => series(reason, { reason })),
  );
  metrics.gauge(
    { name: "redoubt_trace_export_failing", help: "1 if the last export failed", labelNames: ["server"] },
    () => series("failing"),
  );
}
