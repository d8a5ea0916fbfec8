/** The retention policy, the horizon and the growth of the disks. */
import { change, read } from "../../api/trpc.ts";
import { describePolicy, policyChangeSchema } from "./policy.ts";
import type { Retention } from "./retention.ts";

export const retentionProcedures = (retention: Retention) => ({
  show: read("metadata.read").query(() => retention.show()),
  set: change("retention.manage", policyChangeSchema, () => ({
    subject: "retention",
    summary: "Change the retention policy",
  })).mutation(async ({ ctx, input }) => {
    const overview = await retention.change(input, ctx.actor);
    ctx.summarise(describePolicy(overview.policy));
    return overview;
  }),
});
