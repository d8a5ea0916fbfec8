"use client";
/** A line chart over time. All charts on a page share one cursor. The library is loaded after the first paint. */
import { lazy, Suspense } from "react";
import { classes } from "../classes";
import { useHydrated } from "../clock";
import { type ChartProps, chartHeight, type Line, lineLook, summaryOf } from "./lines";

const Plot = lazy(() => import("./plot"));

export function Chart(props: ChartProps) {
  const isHydrated = useHydrated();
  const label = `${props.title}: ${summaryOf(props.lines, props.format)}`;
  return (
    <div role="img" aria-label={label} className="min-w-0" style={{ height: chartHeight }}>
      <Suspense>{isHydrated && <Plot {...props} />}</Suspense>
    </div>
  );
}

export function Legend({ lines }: { lines: readonly Pick<Line, "name" | "colour">[] }) {
  return lines.map((line, index) => {
    const { colour, dash } = lineLook(line, index);
    return (
      <li key={line.name} className="flex items-center gap-1.5 whitespace-nowrap">
        <span
          aria-hidden
          className={classes("w-4 border-t-2", dash.length > 0 && "border-dashed")}
          style={{ borderColor: `var(--${colour})` }}
        />
        {line.name}
      </li>
    );
  });
}
