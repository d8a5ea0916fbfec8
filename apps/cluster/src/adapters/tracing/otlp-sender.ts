/**
 * The official OTLP/HTTP exporter, with a deadline and a report of each batch's outcome. The exporter's own timeout only
 * detects a silent receiver, not one that answers without end.
 */
import { Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { DiagLogLevel, diag } from "@opentelemetry/api";
import { type ExportResult, ExportResultCode } from "@opentelemetry/core";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import type { ReadableSpan, SpanExporter } from "@opentelemetry/sdk-trace";
import type { SpanExportOptions } from "./index.ts";

/** The exporter reports a partial success only to its logger, just before it calls back. */
let rejectedSpans = 0;
const ignore = (): void => undefined;
const warn = (message: string, partialSuccess: unknown): void => {
  if (message.startsWith("Received Partial Success"))
    rejectedSpans = Number(/"rejectedSpans":"?(\d+)/.exec(String(partialSuccess))?.[1] ?? 0);
};
diag.setLogger({ warn, error: ignore, info: ignore, debug: ignore, verbose: ignore }, DiagLogLevel.WARN);

export class OtlpSender implements SpanExporter {
  readonly #exporter: OTLPTraceExporter;
  readonly #agent: HttpAgent;
  readonly #timeoutMs: number;
  readonly #report: SpanExportOptions["onExported"];
  /** Each fails one export that is in progress. */
  readonly #open = new Set<() => void>();

  constructor({ endpoint }: SpanExportOptions, timeoutMs: number, report: SpanExportOptions["onExported"]) {
    const Agent = new URL(endpoint).protocol === "https:" ? HttpsAgent : HttpAgent;
    this.#agent = new Agent({ keepAlive: true });
    this.#timeoutMs = timeoutMs;
    this.#report = report;
    // It reads OTEL_EXPORTER_OTLP_HEADERS itself.
    this.#exporter = new OTLPTraceExporter({
      url: endpoint,
      // It gives up before the deadline, and so can name the cause.
      timeoutMillis: 0.9 * timeoutMs,
      httpAgentOptions: () => this.#agent,
    });
  }

  export(spans: ReadableSpan[], done: (result: ExportResult) => void): void {
    const finish = (failed: number, cause: string): void => {
      if (!this.#open.delete(giveUp)) return;
      clearTimeout(timer);
      this.#report({ accepted: spans.length - failed, failed, cause });
      // After a failure the batch processor would start a second export beside the next one.
      done({ code: ExportResultCode.SUCCESS });
    };
    const giveUp = (): void => finish(spans.length, TIMEOUT);
    const timer = setTimeout(() => this.abort(), this.#timeoutMs);
    this.#open.add(giveUp);
    this.#exporter.export(spans, ({ code, error }) => {
      const rejected = Math.min(rejectedSpans, spans.length);
      rejectedSpans = 0;
      if (code !== ExportResultCode.SUCCESS) finish(spans.length, causeOf(error));
      else finish(rejected, rejected > 0 ? "the receiver rejected some spans" : "");
    });
  }

  /** Closes the connections and fails the exports in progress. */
  abort(): void {
    this.#agent.destroy();
    for (const giveUp of [...this.#open]) giveUp();
  }

  async shutdown(): Promise<void> {
    this.abort();
  }
}

const TIMEOUT = "timeout";

/** An error's message may quote the response, and that may quote the credentials. */
function causeOf(error: (Error & { readonly code?: unknown }) | undefined): string {
  if (typeof error?.code === "number") return `HTTP status ${error.code}`;
  if (typeof error?.code === "string") return error.code;
  if (error?.message.includes("retryable status")) return "HTTP status 429, 502, 503 or 504";
  return error?.message.includes("timed out") ? TIMEOUT : "invalid response";
}
