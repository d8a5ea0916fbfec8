"use client";
/** Draws a chart with uPlot. New data updates the plot in place, so that the cursor stays. */
import { memo, useEffect, useRef } from "react";
import UPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { colourOf, drawGaps, drawMarks } from "./drawing";
import { aloneIn, type ChartProps, chartHeight, type Line, lineLook, snapped } from "./lines";
import { tooltip } from "./tooltip";
import { useSetZoom } from "./zoom";

const daySeconds = 86_400;
const dragMin = 6;
const axisWidth = 62;
const ticks = {
  bytes: Array.from({ length: 50 }, (_, power) => 2 ** power),
  whole: Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat(),
};

export default memo(function Plot(props: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>(null);
  const latest = useRef(props);
  const setZoom = useSetZoom();
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const names = ({ lines }: ChartProps) => lines.map(({ name }) => name).join();
    if (names(props) !== names(latest.current)) {
      plot.current?.destroy();
      plot.current = null;
    }
    latest.current = props;
    if (plot.current) plot.current.setData(dataOf(props));
    else plot.current = new UPlot(optionsOf(latest, element.clientWidth, setZoom), dataOf(props), element);
  }, [props, setZoom]);
  useEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const resized = new ResizeObserver(() =>
      plot.current?.setSize({ width: element.clientWidth, height: chartHeight }),
    );
    resized.observe(element);
    // The theme is a class on the document.
    const recoloured = new MutationObserver(() => plot.current?.redraw(false, false));
    recoloured.observe(document.documentElement, { attributeFilter: ["class"] });
    return () => {
      resized.disconnect();
      recoloured.disconnect();
      plot.current?.destroy();
      plot.current = null;
    };
  }, []);
  return <div ref={box} />;
});

const dataOf = ({ from, step, count, lines }: ChartProps): UPlot.AlignedData => [
  Array.from({ length: count }, (_, index) => from + index * step),
  ...lines.map(({ values }) => [...values]),
];

function optionsOf(
  props: { readonly current: ChartProps },
  width: number,
  setZoom: ReturnType<typeof useSetZoom>,
): UPlot.Options {
  const { lines, scale } = props.current;
  const span = () => props.current.count * props.current.step;
  const grid = { stroke: () => colourOf("line"), width: 1 };
  const looks = { stroke: () => colourOf("ink-faint"), font: "11px sans-serif", grid, ticks: { show: false } };
  return {
    width,
    height: chartHeight,
    legend: { show: false },
    padding: [8, 16, 0, 0],
    cursor: {
      sync: { key: "page" },
      drag: { x: true, y: false, setScale: false, dist: dragMin },
      y: false,
      points: { size: 6 },
    },
    scales: {
      x: { range: () => [props.current.from, props.current.from + span()] },
      y: { range: (_, _low, high) => [0, high > 0 ? high * 1.1 : 1] },
    },
    axes: [
      {
        ...looks,
        size: 24,
        gap: 4,
        space: 64,
        values: (_plot, splits, _axis, _space, tickSeconds) => splits.map((at) => timeLabel(at, tickSeconds, span())),
      },
      {
        ...looks,
        size: axisWidth,
        gap: 6,
        space: 28,
        ...(scale && { incrs: ticks[scale] }),
        values: (_, splits) =>
          splits.map((value) => (value === 0 ? "0" : props.current.format(value).replace(/\.0(?=\D|$)/, ""))),
      },
    ],
    series: [{}, ...lines.map((line, index) => seriesOf(line, index, props))],
    hooks: {
      drawClear: [(plot) => drawGaps(plot, props.current)],
      draw: [(plot) => drawMarks(plot, props.current.marks ?? [])],
    },
    plugins: [tooltip(props), dragToZoom(props, setZoom)],
  };
}

/** All charts of the page show the selection, and the one that was dragged over applies it. */
function dragToZoom(props: { readonly current: ChartProps }, setZoom: ReturnType<typeof useSetZoom>): UPlot.Plugin {
  let pressed: Node | null = null;
  const note = ({ target }: MouseEvent) => {
    pressed = target as Node;
  };
  return {
    hooks: {
      init: ({ over }) => {
        over.style.cursor = "crosshair";
        const selection = over.querySelector<HTMLElement>(".u-select");
        if (selection) selection.style.background = "color-mix(in oklab, var(--accent) 20%, transparent)";
        document.addEventListener("mousedown", note);
      },
      destroy: () => document.removeEventListener("mousedown", note),
      setSelect: (plot) => {
        const { left, width } = plot.select;
        plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
        if (!plot.over.contains(pressed) || width < dragMin) return;
        setZoom(snapped(props.current, { from: plot.posToVal(left, "x"), to: plot.posToVal(left + width, "x") }));
      },
    },
  };
}

function seriesOf(line: Line, index: number, props: { readonly current: ChartProps }): UPlot.Series {
  const { colour, dash } = lineLook(line, index);
  const stroke = () => colourOf(colour);
  const filter = () => {
    const alone = aloneIn(props.current.lines[index]?.values ?? []);
    return alone.length === 0 ? null : alone;
  };
  return { label: line.name, stroke, width: 1.5, dash, points: { show: false, filter, size: 4, fill: stroke } };
}

function timeLabel(atSeconds: number, tickSeconds: number, spanSeconds: number): string {
  const at = new Date(atSeconds * 1_000);
  const isMidnight = at.getHours() === 0 && at.getMinutes() === 0 && at.getSeconds() === 0;
  const hasSeconds = tickSeconds < 60 && spanSeconds < 3_600;
  return (spanSeconds > daySeconds && tickSeconds >= daySeconds) || isMidnight
    ? at.toLocaleDateString("en-GB", { day: "2-digit", month: "short" })
    : at.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit", ...(hasSeconds && { second: "2-digit" }) });
}
