/** Parses the points in time that options such as `--from` and `--to` take. Anything ambiguous is refused. */
import { InvalidArgumentError } from "commander";

const DAY_MS = 86_400_000;
const DATE = /^(\d{4})[-/](\d\d)[-/](\d\d)(?:[T ](.+))?$/i;
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
/** As `date -R`, mail headers and JavaScript's `Date` print it. */
const NAMED_MONTH = /^(?:[a-z]{3},? )?(?:(\d\d?) ([a-z]{3})[a-z]*|([a-z]{3})[a-z]* (\d\d?)),? (\d{4}) (.+)$/i;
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
  return new Date(isWholeDay ? at + DAY_MS : at).toISOString();
}

function parseTime(text: string): Parsed {
  const [, year, month, day, clock] = DATE.exec(withNumericMonth(text.trim())) ?? [];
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
