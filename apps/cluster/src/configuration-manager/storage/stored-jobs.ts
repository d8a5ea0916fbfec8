/** The running and recent jobs, as the manager's memory holds them. Times are epoch milliseconds. */
import { z } from "zod";

export const storedJobSchema = z.object({
  id: z.string(),
  kind: z.string(),
  /** What it works on, such as a component, a server or the number of a repair. */
  subject: z.string().optional(),
  title: z.string(),
  state: z.enum(["running", "done", "failed", "cancelled"]),
  /** Its current step, what it waits for, or how it ended. */
  detail: z.string(),
  startedBy: z.string(),
  startedAt: z.number(),
  endedAt: z.number().optional(),
  cancelledBy: z.string().optional(),
  /** Validated with the schema of its kind. */
  data: z.unknown(),
});
export type StoredJob<Data = unknown> = Omit<z.infer<typeof storedJobSchema>, "data"> & { data: Data };
