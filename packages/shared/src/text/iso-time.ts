/** Milliseconds since 1970 as ISO 8601 in UTC, rounded up to a second. It reads no clock. */
export const isoTime = (at: number): string =>
  new Date(Math.ceil(at / 1_000) * 1_000).toISOString().replace(".000", "");

const MONTHS = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const ISO_TIME = /\b(\d{4})-(0[1-9]|1[0-2])-(\d\d)T(\d\d:\d\d):\d\d(?:\.\d+)?Z/g;

/** Rewrites each ISO 8601 time in a text as in "29 Dec 2026 at 15:52 UTC", for readers whose time zone is unknown. */
export const withReadableTimes = (text: string): string =>
  text.replace(ISO_TIME, (_, year, month, day, time) => `${Number(day)} ${MONTHS[month - 1]} ${year} at ${time} UTC`);
