/** Converts a date with a time of day to the form that a schema expects, without losing a digit. Pure. */
import type { JsonSchema } from "@redoubt/application/internal";
import { dateOf, type NotationOptions, RowProblem } from "./notation.ts";

const TIME = /^(.{6,20}?),?[T ](\d?\d:\d\d)(?:(:\d\d)(\.\d+)?)? ?(Z|UTC|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d){0,2})?$/;
const DAY_MS = 86_400_000;
const formats = new Map<string, Intl.DateTimeFormat>();

/** Throws a RangeError for an unknown zone. */
export function zoneFormat(timeZone: string): Intl.DateTimeFormat {
  const format = formats.get(timeZone) ?? new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  formats.set(timeZone, format);
  return format;
}

function offsetMs(zone: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = (zone.match(/\d\d/g) ?? []).map(Number);
  return (/[-−]/.test(zone) ? -1_000 : 1_000) * (3_600 * hours + 60 * minutes + seconds);
}

/** `clockMs` is the local time, read as if it were UTC. */
function offsetIn(timeZone: string | undefined, clockMs: number): number {
  if (timeZone === undefined)
    throw new RowProblem("has no time zone; add Z or an offset such as +01:00, or give --time-zone");
  const offsetAt = (ms: number): number => offsetMs(zoneFormat(timeZone).format(ms).split("GMT")[1] ?? "");
  const nearby = new Set([offsetAt(clockMs - DAY_MS), offsetAt(clockMs + DAY_MS)]);
  const [offset, another] = [...nearby].filter((each) => offsetAt(clockMs - each) === each);
  if (offset !== undefined && another === undefined) return offset;
  throw new RowProblem(`${offset === undefined ? "does not exist" : "occurs twice"} in ${timeZone}; add its offset`);
}

/** Text that is no time is returned as it is, for the schema to reject. */
export function timeOf(text: string, { pattern }: JsonSchema, options: NotationOptions): string {
  const fits = (each: string): boolean => typeof pattern !== "string" || new RegExp(pattern).test(each);
  const [, day, minute = "", second = "", fraction = "", zone = ""] = TIME.exec(text) ?? [];
  if (day === undefined) return text;
  const clock = `${dateOf(day, options)}T${minute.padStart(5, "0")}${second}`;
  const offset = zone.replace("UTC", "Z").replace(/^(.\d\d):?(\d\d)?$/, (_, hours, rest = "00") => `${hours}:${rest}`);
  if (fits(clock + fraction + offset)) return clock + fraction + offset;
  const clockMs = Date.parse(`${clock}Z`);
  // A Date rolls 30 February over.
  if (Number.isNaN(clockMs) || !new Date(clockMs).toISOString().startsWith(clock)) return text;
  const instant = new Date(clockMs - (zone === "" ? offsetIn(options.timeZone, clockMs) : offsetMs(zone)));
  const digits = fraction.slice(1).replace(/0+$/, "");
  // The schema may demand a number of decimals.
  const decimals = [
    digits.padEnd(digits === "" ? 0 : 3, "0"),
    ...Array.from({ length: 10 }, (_, at) => digits.padEnd(at, "0")),
  ];
  return decimals.map((each) => `${instant.toISOString().slice(0, -5)}${each && "."}${each}Z`).find(fits) ?? text;
}
