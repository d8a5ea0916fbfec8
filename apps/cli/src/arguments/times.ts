/** Parses the points in time that options such as `--from` and `--to` take. Anything ambiguous is refused. */
import { InvalidArgumentError } from "commander";

const DAY_MS = 86_400_000;
/** The last time with a four-digit year; the manager refuses later ones. */
const LATEST = Date.parse("9999-12-31T23:59:59.999Z");
const DATE = /^(\d{4})[-/](\d\d)[-/](\d\d)(?:[T ](.+))?$/i;
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
/** As `date -R`, mail headers and JavaScript's `Date` print it. */
const NAMED_MONTH = /^(?:[a-z]{3},? )?(?:(\d\d?) ([a-z]{3})[a-z]*|([a-z]{3})[a-z]* (\d\d?)),? (\d{4}) (.+)$/i;
/** As `date` and `git log` print it, with the time before the year. */
const YEAR_LAST = /^([a-z]{3} [a-z]{3} \d\d?) ([\d:]+)( [a-z]+)? (\d{4})( [+-]\d{4})?$/i;
const CLOCK = /^(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)? ?(?:Z|UTC|GMT|(?:UTC|GMT)?([+-]\d\d)(?::?(\d\d))?)$/i;

interface Parsed {
  readonly at: number;
  readonly isWholeDay: boolean;
}

/** The time in UTC, in ISO 8601. A date alone means the start of that day in UTC. */
export const readTime = (text: string): string => new Date(parseTime(text).at).toISOString();

/** For the end of a range: a date alone includes that whole day. */
export function readEndTime(text: string): string {
  const { at, isWholeDay } = parseTime(text);
  return new Date(Math.min(isWholeDay ? at + DAY_MS : at, LATEST)).toISOString();
}

function parseTime(text: string): Parsed {
  const [, year, month, day, clock] = DATE.exec(withNumericMonth(withClockLast(text))) ?? [];
  const date = `${year}-${month}-${day}`;
  const midnight = Date.parse(`${date}T00:00:00Z`);
  // Date.parse turns 30 February into 2 March.
  const isDate = !Number.isNaN(midnight) && new Date(midnight).toISOString().startsWith(date);
  const sinceMidnight = clock === undefined ? 0 : parseClock(clock);
  if (!isDate || sinceMidnight === undefined)
    throw new InvalidArgumentError(
      "expected a date such as 2026-03-01, or a time with its zone such as 2026-03-01T12:00Z",
    );
  return { at: midnight + sinceMidnight, isWholeDay: clock === undefined };
}

/** Also drops the zone's name that JavaScript appends in brackets. A date followed by `Z` is midnight in UTC. */
function withClockLast(text: string): string {
  return text
    .trim()
    .replace(/\s+/g, " ")
    .replace(/(?<=[+-]\d{4}) \(.*\)$/, "")
    .replace(/^([\d/-]{10}) ?Z$/i, "$1 00:00Z")
    .replace(YEAR_LAST, "$1 $4 $2$3$5");
}

function withNumericMonth(text: string): string {
  const [, dayFirst, nameSecond, nameFirst, daySecond, year, clock] = NAMED_MONTH.exec(text) ?? [];
  const month = MONTHS.indexOf((nameFirst ?? nameSecond ?? "").toLowerCase()) + 1;
  if (month === 0) return text;
  return `${year}-${String(month).padStart(2, "0")}-${(dayFirst ?? daySecond ?? "").padStart(2, "0")} ${clock}`;
}

/** Milliseconds since midnight UTC of the stated day. */
function parseClock(text: string): number | undefined {
  const match = CLOCK.exec(text);
  if (!match) return undefined;
  const [, hours = "", minutes, seconds = "00", fraction = "", zoneHours = "+00", zoneMinutes = "00"] = match;
  const milliseconds = fraction.padEnd(3, "0").slice(0, 3);
  const clock = `${hours.padStart(2, "0")}:${minutes}:${seconds}.${milliseconds}`;
  const at = Date.parse(`1970-01-01T${clock}${zoneHours}:${zoneMinutes}`);
  return Number.isNaN(at) ? undefined : at;
}
