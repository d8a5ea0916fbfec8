/** Samples, batches and sends spans with the OpenTelemetry SDK. Only `index.ts` loads it, as a bundle of its own. */
import { ROOT_CONTEXT, type Span, SpanKind, SpanStatusCode, type Tracer, trace } from "@opentelemetry/api";
import { parseTraceParent } from "@opentelemetry/core";
import { resourceFromAttributes } from "@opentelemetry/resources";
import {
  BatchSpanProcessor,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import type { SpanExport, SpanExportOptions, SpanTree } from "./index.ts";
import { OtlpSender } from "./otlp-sender.ts";

/** Spans that a regulator has not yet delivered; further traces are dropped. @limit Tracing */
export const QUEUED_SPANS_MAX = 4_096;
/** Timeout of one export, with its retries. @limit Tracing */
const EXPORT_TIMEOUT_MS = 10_000;
/** A batch is encoded in one turn of the event loop, during which requests wait. */
const BATCH_SPANS_MAX = 256;
const BATCH_DELAY_MS = 1_000;
const CLOSE_MS = 1_000;

export function openOtlpExport(options: SpanExportOptions): SpanExport {
  const { timeoutMs = EXPORT_TIMEOUT_MS, delayMs = BATCH_DELAY_MS } = options;
  let queued = 0;
  const sender = new OtlpSender(options, timeoutMs, (result) => {
    queued -= result.accepted + result.failed;
    options.onExported(result);
  });
  const processor = new BatchSpanProcessor({
    exporter: sender,
    maxQueueSize: QUEUED_SPANS_MAX,
    maxExportBatchSize: BATCH_SPANS_MAX,
    scheduledDelayMillis: delayMs,
    exportTimeoutMillis: 2 * timeoutMs,
  });
  const provider = new TracerProvider({
    resource: resourceFromAttributes({ "service.name": "redoubt", "service.instance.id": options.instance }),
    sampler: new ParentBasedSampler({ root: new TraceIdRatioBasedSampler(options.sampleRatio) }),
    spanProcessors: [processor],
  });
  const tracer = provider.getTracer("redoubt");
  return {
    begin(traceparent, from) {
      // Repeated headers arrive joined by commas, and are invalid.
      const parent = traceparent === undefined || traceparent.includes(",") ? null : parseTraceParent(traceparent);
      const context = parent ? trace.setSpanContext(ROOT_CONTEXT, { ...parent, isRemote: true }) : ROOT_CONTEXT;
      const span = tracer.startSpan("request", { kind: SpanKind.SERVER, startTime: from }, context);
      if (!span.isRecording()) return undefined;
      const { traceId, spanId } = span.spanContext();
      return {
        traceparent: `00-${traceId}-${spanId}-01`,
        finish(tree) {
          const size = sizeOf(tree);
          if (queued + size > QUEUED_SPANS_MAX) return options.onQueueFull();
          queued += size;
          endTree(tracer, span.updateName(tree.name), tree);
        },
      };
    },
    async close() {
      const timer = setTimeout(() => sender.abort(), CLOSE_MS);
      // Failures have been reported through `onExported`.
      await provider.shutdown().catch(() => undefined);
      clearTimeout(timer);
      sender.abort();
    },
  };
}

const sizeOf = ({ children }: SpanTree): number => children.reduce((sum, child) => sum + sizeOf(child), 1);

function endTree(tracer: Tracer, span: Span, { attributes, events, children, isError, to }: SpanTree): void {
  span.setAttributes(attributes);
  for (const event of events) span.addEvent(event.name, event.attributes, event.at);
  if (isError) span.setStatus({ code: SpanStatusCode.ERROR });
  span.end(to);
  const context = trace.setSpan(ROOT_CONTEXT, span);
  for (const child of children)
    endTree(tracer, tracer.startSpan(child.name, { startTime: child.from }, context), child);
}
