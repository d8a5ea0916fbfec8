/** Health metrics over a time range, as a chart series: one value per step, and null where there is no data. Pure. */
import type { HealthFigures } from "./minute-figures.ts";

export const HEALTH_FIGURES = ["cpu", "memoryBytes", "diskBytes", "requestMs", "writeMs", "lagMs"] as const;
export type HealthFigureName = (typeof HEALTH_FIGURES)[number];

const HOUR_S = 3_600;

/** The selectable ranges and their step sizes, with at most 720 steps each. */
export const HEALTH_RANGES = {
  "1h": { seconds: HOUR_S, step: 60 },
  "6h": { seconds: 6 * HOUR_S, step: 60 },
  "24h": { seconds: 24 * HOUR_S, step: 600 },
  "7d": { seconds: 7 * 24 * HOUR_S, step: HOUR_S },
  "30d": { seconds: 30 * 24 * HOUR_S, step: HOUR_S },
} as const;
export type HealthRange = keyof typeof HEALTH_RANGES;

export interface HealthRow extends HealthFigures {
  readonly subject: string;
  /** Beginning of its step, milliseconds since 1970. */
  readonly at: number;
}

export interface HealthSeries extends Readonly<Record<HealthFigureName, readonly (number | null)[]>> {
  readonly subject: string;
}

/** The steps of a range, excluding the current incomplete one. Seconds since 1970. */
export function stepsOf(
  range: HealthRange,
  now: number,
): { readonly from: number; readonly step: number; count: number } {
  const { seconds, step } = HEALTH_RANGES[range];
  const count = seconds / step;
  return { from: (Math.floor(now / 1_000 / step) - count) * step, step, count };
}

/** One series for each name, in the order of their numbers; rows outside the steps are left out. */
export function seriesOf(
  rows: readonly HealthRow[],
  { from, step, count }: { readonly from: number; readonly step: number; readonly count: number },
): HealthSeries[] {
  const series = new Map<string, Record<HealthFigureName, (number | null)[]>>();
  for (const row of rows) {
    const index = (row.at / 1_000 - from) / step;
    if (!Number.isInteger(index) || index < 0 || index >= count) continue;
    const known = series.get(row.subject) ?? emptySeries(count);
    series.set(row.subject, known);
    for (const figure of HEALTH_FIGURES) known[figure][index] = row[figure];
  }
  return [...series]
    .map(([subject, figures]) => ({ subject, ...figures }))
    .sort((one, other) => one.subject.localeCompare(other.subject, "en", { numeric: true }));
}

const emptySeries = (count: number): Record<HealthFigureName, (number | null)[]> => {
  const nothing = (): null[] => Array.from({ length: count }, () => null);
  const figures = { cpu: nothing(), memoryBytes: nothing(), diskBytes: nothing() };
  return { ...figures, requestMs: nothing(), writeMs: nothing(), lagMs: nothing() };
};
