/** Draws everything on a chart's canvas except its lines, in the colours of the current theme. */
import type uPlot from "uplot";
import type { HealthMark } from "@/live/types";
import { markColour } from "./marks";

/** Reads the current theme, so a redrawn chart picks up a theme change. */
export const colourOf = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

const lineColours = 6;

/** The colour name and dash pattern that identify a line in all charts. */
export const lineLook = (index: number): { readonly colour: string; readonly dash: number[] } => ({
  colour: `series-${(index % lineColours) + 1}`,
  dash: index < lineColours ? [] : [5, 3],
});

/** Shades periods without data in grey. */
export function drawGaps(plot: uPlot, gaps: readonly (readonly [from: number, to: number])[]): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.fillStyle = colourOf("sunken");
  for (const [from, to] of gaps) {
    const left = Math.max(bbox.left, plot.valToPos(from, "x", true));
    ctx.fillRect(left, bbox.top, plot.valToPos(to, "x", true) - left, bbox.height);
  }
  ctx.restore();
}

/** The minimum distance between marks of one colour; closer ones would only hide the lines. */
const marksApart = 4;

/** Draws incidents and degree changes at full height, and process events, which may be many, as ticks at the bottom. */
export function drawMarks(plot: uPlot, marks: readonly HealthMark[]): void {
  const { ctx, bbox } = plot;
  const ratio = devicePixelRatio;
  const drawn = new Set<string>();
  ctx.save();
  for (const mark of marks) {
    const isTall = mark.kind === "incident" || mark.kind === "degree";
    const x = Math.round(plot.valToPos(Date.parse(mark.at) / 1_000, "x", true)) + 0.5;
    const place = `${markColour(mark)} ${isTall} ${Math.round(x / ratio / marksApart)}`;
    if (x < bbox.left || x > bbox.left + bbox.width || drawn.has(place)) continue;
    drawn.add(place);
    const foot = bbox.top + bbox.height;
    ctx.strokeStyle = colourOf(markColour(mark));
    ctx.lineWidth = (isTall ? 1 : 2) * ratio;
    ctx.setLineDash(isTall ? [3 * ratio, 3 * ratio] : []);
    ctx.beginPath();
    ctx.moveTo(x, isTall ? bbox.top : foot - 7 * ratio);
    ctx.lineTo(x, foot);
    ctx.stroke();
  }
  ctx.restore();
}
