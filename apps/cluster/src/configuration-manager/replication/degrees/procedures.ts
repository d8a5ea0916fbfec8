/** Replication degrees: show, preview, save a plan, apply a saved plan, stop a change, and plan a rollback. */
import { z } from "zod";
import { componentInput, identifierInput } from "../../api/inputs.ts";
import { change, read, runOnce } from "../../api/trpc.ts";
import type { DegreeAdvice } from "./degree-advice.ts";
import { componentTitle } from "./degree-answers.ts";
import type { Degrees } from "./degrees.ts";

const planInput = z.object({
  component: componentInput,
  unit: z.enum(["count", "faults"]),
  target: z.int("expected a whole number").min(0, "expected 0 or more").max(64, "expected at most 64"),
});
const applyInput = z.object({ planId: identifierInput, version: identifierInput });
const automateInput = z.object({
  component: componentInput,
  faultsMax: z.int("expected a whole number").min(1, "expected 1 or more").max(15, "expected at most 15").nullable(),
});
const changeInput = z.object({ changeId: identifierInput });

export const degreeProcedures = (advice: DegreeAdvice, degrees: Degrees) => ({
  list: read("metadata.read").query(() => advice.details()),
  failures: read("metadata.read").query(() => advice.statistics()),
  automate: change("degree.apply", automateInput, ({ component, faultsMax }) => ({
    subject: component,
    summary: `${componentTitle(component)}: automatic scaling ${faultsMax === null ? "off" : `on, up to ${faultsMax} faults tolerated`}`,
  })).mutation(({ ctx, input }) => advice.automate(input, ctx.actor)),
  preview: read("degree.plan")
    .input(planInput)
    .query(({ input }) => degrees.preview(input)),
  plan: read("degree.plan")
    .input(planInput)
    .use(runOnce)
    .mutation(({ ctx, input }) => degrees.plan(input, ctx.actor)),
  applyPlan: change("degree.apply", applyInput, async ({ planId }) => ({
    subject: planId,
    summary: await degrees.summaryOf(planId),
  })).mutation(({ ctx, input }) => degrees.apply(input, ctx.actor)),
  stop: change("degree.apply", changeInput, async ({ changeId }) => ({
    subject: changeId,
    summary: `Stop the change: ${await degrees.summaryOf(changeId)}`,
  })).mutation(({ ctx, input }) => degrees.stop(input.changeId, ctx.actor)),
  rollback: read("degree.plan")
    .input(changeInput)
    .use(runOnce)
    .mutation(({ ctx, input }) => degrees.rollback(input.changeId, ctx.actor)),
});
