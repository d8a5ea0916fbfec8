/**
 * The seed of a write with an idempotency key follows from its request ID, so that a retry which a restored cluster executes
 * again gets the IDs and effect keys of the lost execution. A request that is repeated beyond the retention horizon is a new one,
 * and must get others. So the seed also depends on a generation, which ends when the horizon first drops a part of it.
 */
import type { Slot } from "@redoubt/shared";
import type { SeedGeneration } from "../types.ts";

export const FIRST_GENERATION: SeedGeneration = { name: 0, after: 0 };

export const generationAt = (current: SeedGeneration, horizon: Slot, decidedThrough: Slot): SeedGeneration =>
  horizon > current.after ? { name: horizon, after: decidedThrough } : current;
