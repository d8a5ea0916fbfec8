/** Milliseconds since 1970 as ISO 8601 in UTC, rounded up to a second. It reads no clock. */
export const isoTime = (at: number): string =>
  new Date(Math.ceil(at / 1_000) * 1_000).toISOString().replace(".000", "");
