"use client";
/** A small line chart in plain SVG: the chart library of the other pages would not fit the Overview's JavaScript budget. */
import type { PointerEvent } from "react";

export interface TrafficChartProps {
  title: string;
  /** Oldest first; null is a gap. */
  lines: readonly { name: string; colour: string; values: readonly (number | null)[] }[];
  format: (value: number) => string;
  /** Index of the step under the pointer. */
  pointed: number | null;
  onPoint: (index: number | null) => void;
}

export function TrafficChart({ title, lines, format, pointed, onPoint }: TrafficChartProps) {
  const last = (lines[0]?.values.length ?? 2) - 1;
  const peak = Math.max(0, ...lines.flatMap(({ values }) => values.map((value) => value ?? 0)));
  const pathOf = (values: readonly (number | null)[]) =>
    values
      .map((value, index) =>
        value === null
          ? ""
          : `${values[index - 1] == null ? "M" : "L"}${index} ${(100 - (value / (peak || 1)) * 96).toFixed(1)}h0`,
      )
      .join("");
  const point = ({ clientX, currentTarget }: PointerEvent) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    onPoint(Math.round(((clientX - left) / width) * last));
  };
  return (
    <>
      <svg
        role="img"
        aria-label={`${title} over time, peak ${format(peak)}`}
        viewBox={`0 0 ${last} 100`}
        preserveAspectRatio="none"
        onPointerMove={point}
        onPointerLeave={() => onPoint(null)}
        className="mt-2 h-16 w-full overflow-visible rounded-sm bg-sunken fill-none *:[vector-effect:non-scaling-stroke]"
      >
        {pointed !== null && <path d={`M${pointed} 0V100`} className="stroke-line-strong" />}
        {lines.toReversed().map(({ name, colour, values }) => (
          <path key={name} d={pathOf(values)} stroke={`var(--${colour})`} strokeWidth="1.5" strokeLinecap="round" />
        ))}
      </svg>
      <span className="mt-1 flex flex-wrap gap-x-3 text-2xs text-ink-faint">
        {lines.map(({ name, colour }) => (
          <span key={name} className="flex items-center gap-1">
            <span className="w-2.5 border-t-2" style={{ borderColor: `var(--${colour})` }} />
            {name}
          </span>
        ))}
        <span className="ml-auto">peak {format(peak)}</span>
      </span>
    </>
  );
}
