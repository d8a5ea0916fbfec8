/** Moments and periods in a URL. Pure. */
import { createParser } from "nuqs/server";
import type { Period } from "./lines.ts";

/** In milliseconds since 1970; 0 if there is none. */
export const readMoment = (text: unknown): number =>
  typeof text === "string" && /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(text) ? Math.max(0, Date.parse(text) || 0) : 0;

export const writeMoment = (atMs: number): string => new Date(atMs).toISOString().replace(".000Z", "Z");

const urlMoment = createParser({ parse: readMoment, serialize: writeMoment }).withDefault(0);
export const urlPeriod = { from: urlMoment, to: urlMoment };

/** From milliseconds to whole seconds; null unless it has both ends. */
export function periodOf(moments: { from: number; to: number }): Period | null {
  const [from, to] = [Math.floor(moments.from / 1_000), Math.ceil(moments.to / 1_000)];
  return from > 0 && to > from ? { from, to } : null;
}
