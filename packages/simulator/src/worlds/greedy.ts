/** Worlds in which requests wait in the regulator's fair queue. */
import type { WorldPlan } from "../world-plan.ts";
import { calm, crowd } from "./batches/crowds.ts";

/** A few requests fill the window, so that the seed's faults meet a queue. */
export const withNarrowWindow = (plan: WorldPlan): WorldPlan => ({
  ...plan,
  shape: { ...plan.shape, windowScale: 1 / 64 },
});

/** One caller on many connections, beside two modest ones. There are no faults, so every long wait is the queue's doing. */
export function withGreedyCaller(plan: WorldPlan): WorldPlan {
  const clients = crowd(62 + (plan.seed % 20), 2, 0).map((client, index) => ({
    ...client,
    startMs: 1_000 + index / 10,
    thinkMs: 1,
    ...(index < 2 ? { operations: 50 } : { principal: "honest-3" }),
  }));
  return { ...withNarrowWindow(calm(plan, clients)), overtakenMax: 20 };
}
