/** The flags of `redoubt up` for tracing. */
import type { Command } from "commander";

export interface TracingOptions {
  readonly traceEndpoint?: string | undefined;
  readonly traceRatio?: string | undefined;
  readonly traceLimit?: string | undefined;
}

export const withTracing = (command: Command): Command =>
  command
    .option("--trace-endpoint <url>", "send traces to this OpenTelemetry receiver, over OTLP/HTTP; none to stop")
    .option("--trace-ratio <share>", "share of the requests without a traceparent header to trace (default: 0.01)")
    .option("--trace-limit <n>", "most traces per second and regulator (default: 100)");

export const tracingOf = ({ traceEndpoint, traceRatio, traceLimit }: TracingOptions): TracingOptions => ({
  traceEndpoint,
  traceRatio,
  traceLimit,
});
