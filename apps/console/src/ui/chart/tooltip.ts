/** Shows a chart's values at the cursor, also when the pointer is over another chart of the page. */
import type uPlot from "uplot";
import { formatTime } from "@/text/format";
import { type ChartProps, type Line, lineLook } from "./lines";

const marksShown = 3;
/** The offset from the cursor, and the maximum overlap with the axis beside the chart. */
const distance = 12;
const reach = 60;

export function tooltip(props: { readonly current: ChartProps }): uPlot.Plugin {
  const box = document.createElement("div");
  box.dataset.values = "";
  box.className =
    "pointer-events-none absolute top-1 z-10 hidden w-max max-w-64 rounded-md border border-line-strong bg-surface px-2 py-1.5 text-ink text-xs shadow-md";
  const row = (text: string): HTMLElement => {
    const line = box.appendChild(document.createElement("div"));
    line.append(text);
    return line;
  };
  const valueRow = (line: Line, value: string, index: number): void => {
    const element = row(line.name);
    const { colour, dash } = lineLook(line, index);
    const swatch = document.createElement("span");
    swatch.className = `w-3 border-t-2 ${dash.length > 0 ? "border-dashed" : ""}`;
    swatch.style.borderColor = `var(--${colour})`;
    element.className = "flex items-center gap-1.5";
    element.prepend(swatch);
    const shown = element.appendChild(document.createElement("span"));
    shown.className = "ml-auto pl-3";
    shown.append(value);
  };
  const show = (index: number): void => {
    const { from, step, lines, format, marks = [] } = props.current;
    const at = from + index * step;
    box.replaceChildren();
    row(formatTime(new Date(at * 1_000).toISOString(), Date.now(), undefined));
    for (const [number, line] of lines.entries()) {
      const value = line.values[index] ?? null;
      valueRow(line, value === null ? "no data" : format(value), number);
    }
    const meanwhile = marks.filter((mark) => mark.at >= at && mark.at < at + step);
    for (const { text } of meanwhile.slice(0, marksShown)) row(text);
  };
  return {
    hooks: {
      init: (plot) => plot.over.append(box),
      setCursor: (plot) => {
        const { idx, left = -1 } = plot.cursor;
        const isShown = left >= 0 && idx !== null && idx !== undefined;
        box.classList.toggle("hidden", !isShown);
        if (!isShown) return;
        show(idx);
        const isRight = left + distance + box.offsetWidth <= plot.over.clientWidth;
        const start = isRight ? left + distance : Math.max(-reach, left - distance - box.offsetWidth);
        box.style.left = `${start}px`;
      },
    },
  };
}
