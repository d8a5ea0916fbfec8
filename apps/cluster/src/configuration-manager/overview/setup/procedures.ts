/** The checklist of a new cluster, and its drill. */
import { z } from "zod";
import { change, read } from "../../api/trpc.ts";
import type { Checklist } from "./checklist.ts";
import { type DrillParts, sendDrill } from "./drill.ts";
import { setupSteps } from "./types.ts";

export const setupProcedures = (checklist: Checklist, parts: DrillParts) => ({
  checklist: read("metadata.read").query(() => checklist.steps()),
  skip: change("setup.manage", z.object({ step: z.enum(setupSteps) }), ({ step }) => ({
    subject: step,
    summary: `Skip the setup step ${step}`,
  })).mutation(({ ctx, input }) => checklist.note(input.step, "skipped", ctx.actor.name)),
  drill: change("setup.manage", z.object({}).strict(), () => ({
    subject: "quarantine",
    summary: "Send a test request to the quarantine",
  })).mutation(async ({ ctx }) => {
    const requestId = await sendDrill(parts);
    await checklist.note("drill", "done", ctx.actor.name);
    return { requestId };
  }),
});
