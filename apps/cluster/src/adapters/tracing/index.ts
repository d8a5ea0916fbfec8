/** Exports spans to an OpenTelemetry receiver. */
import { createRequire } from "node:module";
import { join } from "node:path";

export type SpanAttributes = Record<string, string | number | boolean>;

/** Times are milliseconds since 1970. */
export interface SpanEvent {
  readonly name: string;
  readonly at: number;
  readonly attributes: SpanAttributes;
}

export interface SpanTree {
  name: string;
  from: number;
  to: number;
  isError: boolean;
  readonly attributes: SpanAttributes;
  events: SpanEvent[];
  children: SpanTree[];
}

/** A sampled server span. Nothing is exported unless it is finished. */
export interface OpenSpan {
  /** Makes another process's span a child of this one. */
  readonly traceparent: string;
  /** Queues the whole tree, or drops all of it. */
  finish(tree: SpanTree): void;
}

export interface SpanExport {
  /** Undefined if the request is not sampled. An invalid header counts as none. */
  begin(traceparent: string | undefined, from: number): OpenSpan | undefined;
  /** Sends what is queued, for a second at most. */
  close(): Promise<void>;
}

export interface SpanExportOptions {
  readonly endpoint: string;
  /** The share of the requests without a `traceparent` that is sampled. */
  readonly sampleRatio: number;
  /** `service.instance.id` */
  readonly instance: string;
  readonly onQueueFull: () => void;
  /** `cause` quotes neither the endpoint, the headers nor the receiver's response. */
  readonly onExported: (result: { readonly accepted: number; readonly failed: number; readonly cause: string }) => void;
  readonly timeoutMs?: number;
  readonly delayMs?: number;
}

export type OpenSpanExport = (options: SpanExportOptions) => SpanExport;

/** The OpenTelemetry packages are a bundle of their own, which is loaded only when tracing is on. */
export const openSpanExport: OpenSpanExport = (options) => {
  const bundle = join(import.meta.dirname, "..", "..", "servers", "otlp-export.cjs");
  const { openOtlpExport } = createRequire(import.meta.url)(bundle) as { openOtlpExport: OpenSpanExport };
  return openOtlpExport(options);
};
