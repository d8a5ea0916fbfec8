/** Places in the serial order of verified changes. */
import type { Slot } from "@redoubt/shared";
import { z } from "zod";
import { AdministrationError } from "../../api/actor.ts";
import type { HistoryCursor } from "./stream-types.ts";

/** The third part is that of `timeline.ts`. */
const FORMAT = /^([1-9]\d{0,14})\.(\d{1,9})(?:\.\d{1,15})?$/;
const EXPECTED = "expected a cursor from an earlier response, such as 1042.0";

export const cursorInput = z.string().regex(FORMAT, EXPECTED);

export interface Place {
  readonly slot: Slot;
  readonly index: number;
}

export const cursorOf = (slot: Slot, index: number): HistoryCursor => `${slot}.${index}`;

export const cursorAfterSlot = (slot: Slot): HistoryCursor => cursorOf(slot + 1, 0);

export function parseCursor(cursor: HistoryCursor): Place {
  const [, slot, index] = FORMAT.exec(cursor) ?? [];
  if (slot === undefined) throw new AdministrationError("invalid", `cursor: ${EXPECTED}`, "cursor");
  return { slot: Number(slot), index: Number(index) };
}

export const comparePlaces = (one: Place, other: Place): number => one.slot - other.slot || one.index - other.index;

export const compareCursors = (one: HistoryCursor, other: HistoryCursor): number =>
  comparePlaces(parseCursor(one), parseCursor(other));
