/** Returns a function that freezes the clock at a time and resets the random number generator. */
export function steadyClockAndRandomness(): (time: number) => void {
  let [now, state] = [0, 0];
  Math.random = () => {
    state = (Math.imul(state ^ (state >>> 15), 0x85ebca6b) + 0x6d2b79f5) | 0;
    return (state >>> 0) / 2 ** 32;
  };
  globalThis.Date = class extends Date {
    constructor(...parts: [] | [number | string | Date]) {
      if (parts.length === 0) super(now);
      else super(...parts);
    }
    static override now(): number {
      return now;
    }
  } as DateConstructor;
  const instant = (): Temporal.Instant => Temporal.Instant.fromEpochMilliseconds(now);
  const zoned = (zone: Temporal.TimeZoneLike = "UTC"): Temporal.ZonedDateTime => instant().toZonedDateTimeISO(zone);
  Object.assign(Temporal.Now, {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone) => zoned(zone).toPlainTime(),
  } satisfies Partial<typeof Temporal.Now>);
  return (time) => {
    [now, state] = [time, 0x9e3779b9];
  };
}
