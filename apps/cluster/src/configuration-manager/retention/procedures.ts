/** The retention policy, the horizon and the growth of the disks. */
import { describePolicy, policyChangeSchema } from "./policy.ts";
import { change, read, router } from "../api/trpc.ts";

export const retentionProcedures = router({
  show: read("metadata.read").query(({ ctx }) => ctx.port.retention.show()),
  set: change("retention.manage", policyChangeSchema, () => ({
    subject: "retention",
    summary: "Change the retention policy",
  })).mutation(async ({ ctx, input }) => {
    const overview = await ctx.port.retention.change(input, ctx.actor);
    ctx.summarise(describePolicy(overview.policy));
    return overview;
  }),
});
