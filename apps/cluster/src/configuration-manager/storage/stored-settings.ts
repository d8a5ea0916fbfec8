/** The changes of cluster settings, in the manager's memory. */
import { z } from "zod";
import { changedEntriesSchema } from "../../runtime/configuration/setting-changes.ts";

export const storedSettingsSchema = z.object({
  /** Only if managers share their memory. It then takes precedence over every host's cluster.json. */
  entries: changedEntriesSchema.optional(),
  /** The last change of each setting. `at` is in epoch milliseconds. */
  changes: z.record(z.string(), z.object({ values: z.array(z.string()), by: z.string(), at: z.number() })),
  /** The servers that have yet to come up with the current settings. */
  awaited: z.array(z.string()),
});
export type StoredSettings = z.infer<typeof storedSettingsSchema>;
