/** The `Retry-After` of an answer (RFC 9110, 10.2.3): seconds, or a date in any of the three forms of HTTP. */

/** Milliseconds to wait; undefined when there is no such header or it says nothing. `wallMs`: now, since 1970. */
export function readRetryAfter(header: string | null | undefined, wallMs: number): number | undefined {
  const text = header?.trim() ?? "";
  if (/^\d{1,9}$/.test(text)) return Number(text) * 1_000;
  // A day's name begins each form; anything else that JavaScript takes for a date is none here.
  const at = /^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)/.test(text) ? Date.parse(inUtc(text)) : Number.NaN;
  return Number.isNaN(at) ? undefined : Math.max(0, at - wallMs);
}

/** Of the three only that of C's asctime does not name its zone, which is always Greenwich. */
const inUtc = (date: string): string => (date.endsWith("GMT") ? date : `${date} GMT`);
