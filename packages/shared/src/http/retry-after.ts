/** The `Retry-After` of an answer (RFC 9110, 10.2.3): seconds, or a date in any of the three forms of HTTP. */

/** Milliseconds to wait; undefined if the header is missing or invalid. `wallMs` is the current time since 1970. */
export function readRetryAfter(header: string | null | undefined, wallMs: number): number | undefined {
  const text = header?.trim() ?? "";
  if (/^\d{1,9}$/.test(text)) return Number(text) * 1_000;
  // All three HTTP date formats start with the weekday. Reject anything else that `Date.parse` would accept.
  const at = /^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)/.test(text) ? Date.parse(inUtc(text)) : Number.NaN;
  return Number.isNaN(at) ? undefined : Math.max(0, at - wallMs);
}

/** Only the asctime format omits the time zone, which is always GMT. */
const inUtc = (date: string): string => (date.endsWith("GMT") ? date : `${date} GMT`);
