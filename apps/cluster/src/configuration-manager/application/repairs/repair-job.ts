/** A repair as the job runner stores and shows it. */
import { z } from "zod";
import { cancelled, done, failed, type Status } from "../../cluster/jobs/job.ts";
import { working } from "../../membership/waits.ts";
import type { RepairRecord } from "./repair-store.ts";

const essentials = z.object({ id: z.int(), state: z.string(), writtenAt: z.string().nullable() });

export const repairJobSchema = z.object({
  id: z.int(),
  applies: z.boolean(),
  /** A copy from before the first write, or after the last. A restored database may know of neither. */
  written: z.custom<RepairRecord>((record) => essentials.safeParse(record).success).optional(),
});
export type RepairJob = z.infer<typeof repairJobSchema>;

export const isBusy = ({ state }: RepairRecord): boolean =>
  state === "planning" || state === "applying" || state === "rolling-back";

export function progressOf({ state, counts, parts, notice }: RepairRecord): Status {
  if (state === "planning") return working(`${counts.examined} changes examined`);
  if (state === "rolling-back") return working(`rolling back. ${notice}`);
  return working(parts ? `${parts.written} of ${parts.total} parts written` : "bringing the plan up to date");
}

/** A repair that could not be applied is planned again, with a notice. */
export function endingOf({ state, notice }: RepairRecord): Status {
  const hasSucceeded = notice === null || state === "applied";
  return (state === "cancelled" ? cancelled : hasSucceeded ? done : failed)(`It is ${state}. ${notice ?? ""}`.trim());
}
