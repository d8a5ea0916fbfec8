/** Draws everything on a chart's canvas except its lines, in the colours of the current theme. */
import type uPlot from "uplot";
import { type ChartMark, type ChartProps, gapsOf } from "./lines";

/** Reads the current theme, so a redrawn chart picks up a theme change. */
export const colourOf = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

/** Shades periods without data in grey. */
export function drawGaps(plot: uPlot, { from, step, count, lines }: ChartProps): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.fillStyle = colourOf("sunken");
  for (const [first, end] of gapsOf(lines, count)) {
    const left = Math.max(bbox.left, plot.valToPos(from + first * step, "x", true));
    ctx.fillRect(left, bbox.top, plot.valToPos(from + end * step, "x", true) - left, bbox.height);
  }
  ctx.restore();
}

/** The minimum distance between marks of one colour; closer ones would only hide the lines. */
const marksApart = 4;

export function drawMarks(plot: uPlot, marks: readonly ChartMark[]): void {
  const { ctx, bbox } = plot;
  const ratio = devicePixelRatio;
  const drawn = new Set<string>();
  ctx.save();
  for (const { at, colour, isTall } of marks) {
    const x = Math.round(plot.valToPos(at, "x", true)) + 0.5;
    const place = `${colour} ${isTall} ${Math.round(x / ratio / marksApart)}`;
    if (x < bbox.left || x > bbox.left + bbox.width || drawn.has(place)) continue;
    drawn.add(place);
    const foot = bbox.top + bbox.height;
    ctx.strokeStyle = colourOf(colour);
    ctx.lineWidth = (isTall ? 1 : 2) * ratio;
    ctx.setLineDash(isTall ? [3 * ratio, 3 * ratio] : []);
    ctx.beginPath();
    ctx.moveTo(x, isTall ? bbox.top : foot - 7 * ratio);
    ctx.lineTo(x, foot);
    ctx.stroke();
  }
  ctx.restore();
}
