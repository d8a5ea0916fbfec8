/** Draws everything on a chart's canvas except its lines, in the colours of the current theme. */
import type uPlot from "uplot";
import type { HealthMark } from "@/live/types";
import { markColour } from "./marks";

/** Of the theme as it is now: a chart that is drawn again has the new one. */
export const colourOf = (name: string): string =>
  getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

const lineColours = 6;

/** Names of the colour and the dashes by which a line is known in all charts. */
export const lineLook = (index: number): { readonly colour: string; readonly dash: number[] } => ({
  colour: `series-${(index % lineColours) + 1}`,
  dash: index < lineColours ? [] : [5, 3],
});

/** A grey ground where nothing is known. */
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

/** So close to another one of its colour a mark would only hide what the lines say. */
const marksApart = 4;

/** Incidents and degrees from top to bottom, processes as ticks at the foot: there may be many. */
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
