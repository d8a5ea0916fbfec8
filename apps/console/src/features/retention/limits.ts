/** The limits of the retention policy as they are typed into the form. Pure. */
import { parseDuration } from "@redoubt/shared";

export const GIB = 1024 ** 3;

export const textOfLimit = (limit: number | null, unit: number): string =>
  limit === null ? "" : String(Number((limit / unit).toPrecision(4)));

/** Null: no limit. NaN: not a positive number. A text that was not edited keeps the exact limit, which it only approximates. */
export function limitOfText(text: string, before: number | null, unit: number): number | null {
  const typed = text.trim();
  if (typed === textOfLimit(before, unit)) return before;
  if (typed === "") return null;
  return (/^\d{1,6}(\.\d{1,9})?$/.test(typed) && Math.round(Number(typed) * unit)) || Number.NaN;
}

/** Null: no limit. NaN: not a positive duration. */
export const ageOfText = (text: string): number | null =>
  text.trim() === "" ? null : parseDuration(text) || Number.NaN;
