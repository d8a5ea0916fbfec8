/** The settings of tracing (docs/operate/tracing.md), as flags and as they are stored with the client listener's. */
import { z } from "zod";
import { UsageError } from "../command-errors.ts";

export const TRACE_RATIO_DEFAULT = 0.01;
export const TRACE_LIMIT_DEFAULT = 100;
/** The highest `trace-limit`, in traces per second. @limit Tracing */
const TRACE_LIMIT_MAX = 1_000;
/** Characters in `trace-endpoint`. @limit Tracing */
const ENDPOINT_LENGTH_MAX = 2_048;

/** Tracing is on if there is an endpoint. The other values are kept while it is off. */
export const tracingSchema = z.object({
  endpoint: z.string().optional(),
  ratio: z.number().optional(),
  limit: z.number().optional(),
});
export type TracingSettings = z.infer<typeof tracingSchema>;

export const tracingOptionsSchema = z.object({
  traceEndpoint: z.string().optional(),
  traceRatio: z.string().optional(),
  traceLimit: z.string().optional(),
});

/** Each given flag replaces its saved value, and `none` clears it. Throws UsageError naming the flag. */
export function tracingOf(
  saved: TracingSettings = {},
  given: z.infer<typeof tracingOptionsSchema>,
): TracingSettings | undefined {
  const next = <Value>(before: Value, text: string | undefined, parse: (text: string) => Value): Value | undefined => {
    if (text === undefined) return before;
    return text === "none" ? undefined : parse(text);
  };
  const entries = Object.entries({
    endpoint: next(saved.endpoint, given.traceEndpoint, parseEndpoint),
    ratio: next(saved.ratio, given.traceRatio, parseRatio),
    limit: next(saved.limit, given.traceLimit, parseLimit),
  }).filter(([, value]) => value !== undefined);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

/** The error does not quote the URL, which may hold a credential. */
function parseEndpoint(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !/^https?:$/.test(url.protocol) || url.href !== url.origin + url.pathname)
    throw new UsageError(
      "--trace-endpoint: an http or https URL such as http://127.0.0.1:4318 expected, without credentials, query or fragment",
    );
  if (url.href.length > ENDPOINT_LENGTH_MAX)
    throw new UsageError(`--trace-endpoint: at most ${ENDPOINT_LENGTH_MAX} characters expected`);
  return url.pathname === "/" ? `${url.href}v1/traces` : url.href;
}

function parseRatio(text: string): number {
  if (/^\d*\.?\d+(e-\d+)?$/.test(text) && Number(text) <= 1) return Number(text);
  throw new UsageError("--trace-ratio: a number from 0 to 1 expected, such as 0.05");
}

function parseLimit(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= TRACE_LIMIT_MAX) return Number(text);
  throw new UsageError(`--trace-limit: a whole number from 1 to ${TRACE_LIMIT_MAX} expected`);
}
