/** Formats numbers, durations and times. Pure; server and client give the same result for the same time zone. */
import { formatBytes, formatDuration, formatRole } from "@redoubt/shared";

const plain = new Intl.NumberFormat("en-GB", { maximumFractionDigits: 0 });
const oneDigit = new Intl.NumberFormat("en-GB", { maximumFractionDigits: 1, minimumFractionDigits: 1 });
const twoSignificant = new Intl.NumberFormat("en-GB", { maximumSignificantDigits: 2 });

/** 12 345 → "12,345". */
export function formatCount(count: number): string {
  return plain.format(count);
}

/** Per second: two significant digits below 1, one decimal below 100, none above. Only a true zero is "0". */
export function formatRate(ratePerSecond: number): string {
  if (ratePerSecond === 0) return "0";
  if (ratePerSecond < 1) return twoSignificant.format(ratePerSecond);
  return ratePerSecond < 100 ? oneDigit.format(ratePerSecond) : plain.format(ratePerSecond);
}

export const formatPercent = (percent: number): string => `${formatRate(percent)} %`;

export { formatBytes, formatDuration, formatRole };

/** "1 fault", "2 faults", "no faults". */
export function plural(count: number, singular: string, many = `${singular}s`): string {
  return `${count === 0 ? "no" : plain.format(count)} ${count === 1 ? singular : many}`;
}

const timeParts: Intl.DateTimeFormatOptions = { hour: "2-digit", minute: "2-digit", second: "2-digit", hour12: false };
const dateParts: Intl.DateTimeFormatOptions = { day: "2-digit", month: "short" };

/** Time of day in the zone given (undefined = the reader's), with the date unless it is today's. */
export function formatTime(iso: string, nowMs: number | null, timeZone: string | undefined): string {
  const at = new Date(iso);
  const zone = timeZone === undefined ? {} : { timeZone };
  const time = at.toLocaleTimeString("en-GB", { ...timeParts, ...zone });
  const day = at.toLocaleDateString("en-GB", { ...dateParts, ...zone });
  const today = nowMs === null ? day : new Date(nowMs).toLocaleDateString("en-GB", { ...dateParts, ...zone });
  return day === today ? time : `${day}, ${time}`;
}

/** The unambiguous form, shown on hover: "2026-03-01 12:04:31.250 UTC". */
export function formatUtc(iso: string): string {
  return `${iso.replace("T", " ").replace("Z", "")} UTC`;
}

/** "just now", "12 s ago", "4 m 10 s ago". */
export function formatAgo(iso: string, nowMs: number): string {
  const ageMs = nowMs - Date.parse(iso);
  return ageMs < 2000 ? "just now" : `${formatDuration(ageMs)} ago`;
}

/** "traffic-regulator" → "Traffic regulator". */
export function titleOf(kebab: string): string {
  const words = kebab.replaceAll("-", " ");
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** What a field for date and time takes, in the reader's zone: "2026-03-01T12:04". */
export function toLocalInput(atMs: number): string {
  const offsetMs = new Date(atMs).getTimezoneOffset() * 60_000;
  return new Date(atMs - offsetMs).toISOString().slice(0, 16);
}
