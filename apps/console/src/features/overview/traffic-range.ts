/** The range of the Overview's charts, kept in the URL. */
import { type inferParserType, parseAsStringLiteral } from "nuqs/server";
import { periodOf, urlPeriod } from "../../ui/chart/period.ts";
import { ranges } from "../../ui/ranges.ts";

export const trafficRanges = [{ value: "15m", label: "15 min", spoken: "the last 15 minutes" }, ...ranges] as const;

export const trafficView = {
  ...urlPeriod,
  range: parseAsStringLiteral(trafficRanges.map(({ value }) => value)).withDefault("15m"),
};

/** A zoom takes the place of the range. */
export function trafficInput(
  { range, ...moments }: inferParserType<typeof trafficView> = { range: "15m", from: 0, to: 0 },
) {
  const period = periodOf(moments);
  return period ? { period } : { range, fitted: true };
}
