/** The tooltip that shows a chart's values at the pointer. */
import type uPlot from "uplot";
import type { HealthMark } from "@/live/types";
import { formatTime } from "@/text/format";
import { inert } from "@/text/inert";
import { lineLook } from "./drawing";

export interface TooltipParts {
  readonly lines: readonly { readonly name: string }[];
  readonly format: (value: number) => string;
  readonly marks: readonly HealthMark[];
  /** Length of a step, seconds. */
  readonly step: number;
}

const marksShown = 3;
/** The offset from the pointer, and the maximum overlap with the figures beside the chart. */
const distance = 12;
const reach = 60;

export function tooltip({ lines, format, marks, step }: TooltipParts): uPlot.Plugin {
  const box = document.createElement("div");
  box.className =
    "pointer-events-none absolute top-1 z-10 hidden w-max max-w-64 rounded-md border border-line-strong bg-surface px-2 py-1.5 text-ink text-xs shadow-md";
  const row = (text: string): HTMLElement => {
    const line = box.appendChild(document.createElement("div"));
    line.append(text);
    return line;
  };
  const valueRow = (name: string, value: string, index: number): void => {
    const line = row(name);
    const { colour, dash } = lineLook(index);
    const swatch = document.createElement("span");
    swatch.className = `w-3 border-t-2 ${dash.length > 0 ? "border-dashed" : ""}`;
    swatch.style.borderColor = `var(--${colour})`;
    line.className = "flex items-center gap-1.5";
    line.prepend(swatch);
    const shown = line.appendChild(document.createElement("span"));
    shown.className = "ml-auto pl-3";
    shown.append(value);
  };
  const show = (plot: uPlot, index: number): void => {
    const at = plot.data[0][index] ?? 0;
    box.replaceChildren();
    row(formatTime(new Date(at * 1_000).toISOString(), Date.now(), undefined));
    for (const [number, { name }] of lines.entries()) {
      const value = plot.data[number + 1]?.[index];
      valueRow(name, value === null || value === undefined ? "no data" : format(value), number);
    }
    const meanwhile = marks.filter((mark) => Math.floor(Date.parse(mark.at) / 1_000 / step) * step === at);
    for (const { text } of meanwhile.slice(0, marksShown)) row(inert(text));
  };
  let isPointed = false;
  return {
    hooks: {
      init: (plot) => {
        plot.over.append(box);
        plot.over.addEventListener("mouseenter", () => {
          isPointed = true;
        });
        plot.over.addEventListener("mouseleave", () => {
          isPointed = false;
          box.classList.add("hidden");
        });
      },
      setCursor: (plot) => {
        const { idx, left = -1 } = plot.cursor;
        // Only the chart under the pointer shows a tooltip; the others show just the cursor line.
        const isShown = isPointed && left >= 0 && idx !== null && idx !== undefined;
        box.classList.toggle("hidden", !isShown);
        if (!isShown) return;
        show(plot, idx);
        const isRight = left + distance + box.offsetWidth <= plot.over.clientWidth;
        const start = isRight ? left + distance : Math.max(-reach, left - distance - box.offsetWidth);
        box.style.left = `${start}px`;
      },
    },
  };
}
