/** Inputs of the two queries behind the counts in the navigation. The layout uses the same ones for the first paint. */
import type { QuarantineState } from "@redoubt/shared";

const undecided: QuarantineState[] = ["new", "claimed", "waiting-second"];

export const undecidedInput = { states: undecided, limit: 1 };
export const openIncidentsInput = { openOnly: true, limit: 100, order: "urgent" as const };
