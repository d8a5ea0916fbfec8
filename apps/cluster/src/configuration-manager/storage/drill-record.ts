/** What a running drill has changed in the cluster, so that the next manager can undo it, on whichever host it runs. */
import { SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";

export const drillLeftSchema = z.object({
  drillId: z.string(),
  drill: z.string(),
  /** Where the drill's process runs. */
  node: z.string(),
  startedAt: z.string(),
  /** Servers that run, or ran, an entry of the drill. */
  touched: z.array(z.string()),
  /** Servers that the drill has drained. */
  drained: z.array(z.string()),
  clients: z.array(z.string()),
  /** The degrees from before the drill changed them. */
  degrees: z.partialRecord(z.enum(SERVER_COMPONENTS), z.number()),
  /** The drill has deployed another application version. */
  isDeployed: z.boolean(),
});
export type DrillLeft = z.infer<typeof drillLeftSchema>;
