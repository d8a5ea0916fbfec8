"use client";
/** A chart of one metric for several servers. It is loaded separately, with its chart library. */
import { memo, useEffect, useRef } from "react";
import UPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { HealthMark } from "@/live/types";
import { colourOf, drawGaps, drawMarks, lineLook } from "./drawing";
import { tooltip } from "./tooltip";
import { aloneIn, gapsOf } from "./words";

export interface ChartProps {
  /** The label for screen readers. */
  label: string;
  /** Seconds since 1970. */
  from: number;
  step: number;
  count: number;
  lines: readonly { name: string; values: readonly (number | null)[] }[];
  format: (value: number) => string;
  /** Byte values need different axis ticks. */
  isBytes: boolean;
  marks: readonly HealthMark[];
}

const height = 150;
const daySeconds = 86_400;
const axisWidth = 66;
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power);

/** Memoised: redrawn when its data changes, not whenever the page renders. */
export default memo(function Chart(props: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const { from, step, count, lines } = props;
    const times = Array.from({ length: count }, (_, index) => from + index * step);
    const values = lines.map((line) => [...line.values]);
    const plot = new UPlot(optionsOf(props, element.clientWidth), [times, ...values], element);
    const resized = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }));
    resized.observe(element);
    // The theme is a class on the document.
    const recoloured = new MutationObserver(() => plot.redraw(false, false));
    recoloured.observe(document.documentElement, { attributeFilter: ["class"] });
    return () => {
      resized.disconnect();
      recoloured.disconnect();
      plot.destroy();
    };
  }, [props]);
  return <div ref={box} role="img" aria-label={props.label} className="min-w-0" style={{ height }} />;
});

function optionsOf(props: ChartProps, width: number): UPlot.Options {
  const { from, step, count, lines, format, isBytes, marks } = props;
  const to = from + count * step;
  const gaps = gapsOf(lines, count).map(([first, end]) => [from + first * step, from + end * step] as const);
  const isLong = to - from > daySeconds;
  const grid = { stroke: () => colourOf("line"), width: 1 };
  const looks = { stroke: () => colourOf("ink-faint"), font: "11px sans-serif", grid, ticks: { show: false } };
  return {
    width,
    height,
    legend: { show: false },
    padding: [8, 16, 0, 0],
    cursor: { sync: { key: "health" }, drag: { x: false, y: false }, y: false, points: { size: 6 } },
    scales: {
      x: { range: () => [from, to] },
      y: { range: (_, _low, high) => [0, high > 0 ? high * 1.1 : 1] },
    },
    axes: [
      { ...looks, size: 24, gap: 4, values: (_, splits) => splits.map((at) => timeLabel(at, isLong)) },
      {
        ...looks,
        size: axisWidth,
        gap: 6,
        space: 28,
        ...(isBytes ? { incrs: powersOfTwo } : {}),
        values: (_, splits) => splits.map((value) => (value === 0 ? "0" : format(value).replace(".0 ", " "))),
      },
    ],
    series: [{}, ...lines.map((line, index) => lineOf(line, index))],
    hooks: { drawClear: [(plot) => drawGaps(plot, gaps)], draw: [(plot) => drawMarks(plot, marks)] },
    plugins: [tooltip({ lines, format, marks, step })],
  };
}

function lineOf({ name, values }: ChartProps["lines"][number], index: number): UPlot.Series {
  const { colour, dash } = lineLook(index);
  const stroke = () => colourOf(colour);
  const alone = aloneIn(values);
  return {
    label: name,
    stroke,
    width: 1.5,
    dash,
    points: { show: false, filter: () => (alone.length === 0 ? null : alone), size: 4, fill: stroke },
  };
}

function timeLabel(atSeconds: number, isLong: boolean): string {
  const at = new Date(atSeconds * 1_000);
  const isMidnight = at.getHours() === 0 && at.getMinutes() === 0;
  return isLong || isMidnight
    ? at.toLocaleDateString("en-GB", { day: "2-digit", month: "short" })
    : at.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
}
