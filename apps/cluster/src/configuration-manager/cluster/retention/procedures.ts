/** The retention policy, the horizon and the growth of the disks. */
import { change, read } from "../../api/trpc.ts";
import { describePolicy, policyChangeSchema } from "./policy.ts";
import type { Retention } from "./retention.ts";

/** @param deletions when deleted personal data is erased, whatever the policy */
export const retentionProcedures = (retention: Retention, deletions: () => { delayMs: number | null }) => ({
  show: read("metadata.read").query(() => ({ ...retention.show(), erasureDelayMs: deletions().delayMs })),
  set: change("retention.manage", policyChangeSchema, () => ({
    subject: "retention",
    summary: "Change the retention policy",
  })).mutation(async ({ ctx, input }) => {
    const overview = await retention.change(input, ctx.actor);
    ctx.summarise(describePolicy(overview.policy));
    return { ...overview, erasureDelayMs: deletions().delayMs };
  }),
});
