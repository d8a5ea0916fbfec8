/** Inputs of the two queries behind the counts in the navigation. The layout uses the same ones for the first paint. */
import { undecidedStates } from "@redoubt/shared";

export const undecidedInput = { states: [...undecidedStates], limit: 1 };
export const openIncidentsInput = { openOnly: true, limit: 100, order: "urgent" as const };
