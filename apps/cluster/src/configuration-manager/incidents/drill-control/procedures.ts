/** Drills: inject one fault into the running cluster and read the results. */
import { z } from "zod";
import { identifierInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { DrillRuns } from "./drill-runs.ts";

const startInput = z.object({
  drill: z
    .string()
    .max(500)
    .regex(/^(ALL|[A-Z][0-9]{1,3}(,[A-Z][0-9]{1,3})*)$/, "expected names of drills, such as A1 or A1,F3, or ALL"),
});

export const drillProcedures = (drills: DrillRuns) => ({
  start: change("drill.start", startInput, ({ drill }) => ({ subject: drill })).mutation(({ ctx, input }) =>
    drills.start(input.drill, ctx.actor),
  ),
  recent: read("metadata.read").query(() => drills.recent()),
  result: read("metadata.read")
    .input(z.object({ drillId: identifierInput }))
    .query(({ input }) => drills.result(input.drillId)),
});
