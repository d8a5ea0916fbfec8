/** Starts a regulator's tracing from its settings, and counts what becomes of the spans. */
import { openSpanExport } from "../../adapters/tracing/index.ts";
import {
  TRACE_LIMIT_DEFAULT,
  TRACE_RATIO_DEFAULT,
  tracingSchema,
} from "../../runtime/configuration/tracing-settings.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import { RequestTracer, type RequestTracerParts } from "./request-tracer.ts";

const LOG_PERIOD_MS = 60_000;

export interface Tracing {
  readonly tracer: RequestTracer;
  /** For health reports, from which the manager makes metrics. */
  readonly counters: Readonly<Record<string, number>>;
}

/** Undefined while tracing is off. */
export function startTracing(
  server: Pick<ServerProcess, "environment" | "log" | "onStop">,
  parts: Pick<RequestTracerParts, "isOperation" | "readHops">,
): Tracing | undefined {
  const { settings, server: instance } = server.environment;
  if (settings.tracing === undefined) return undefined;
  const given = tracingSchema.required({ endpoint: true }).parse(JSON.parse(settings.tracing));
  const { endpoint, ratio = TRACE_RATIO_DEFAULT, limit = TRACE_LIMIT_DEFAULT } = given;
  const counters = {
    "tracing.exported": 0,
    "tracing.failed": 0,
    "tracing.failing": 0,
    "tracing.rate-limit": 0,
    "tracing.queue-full": 0,
  };
  let loggedAt = Number.NEGATIVE_INFINITY;
  const spans = openSpanExport({
    endpoint,
    sampleRatio: ratio,
    instance,
    onQueueFull: () => counters["tracing.queue-full"]++,
    onExported({ accepted, failed, cause }) {
      counters["tracing.exported"] += accepted;
      counters["tracing.failed"] += failed;
      counters["tracing.failing"] = Number(failed > 0);
      if (failed === 0 || performance.now() - loggedAt < LOG_PERIOD_MS) return;
      loggedAt = performance.now();
      server.log.warn({ endpoint, cause }, "spans could not be exported");
    },
  });
  const onOverLimit = (): void => void counters["tracing.rate-limit"]++;
  const tracer = new RequestTracer({ ...parts, spans, rateLimit: limit, onOverLimit });
  server.onStop(() => tracer.close());
  return { tracer, counters };
}
