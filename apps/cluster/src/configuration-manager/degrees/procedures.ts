/** Replication degrees: show, plan (a dry run), apply a saved plan, stop a change, and plan a rollback. */
import { z } from "zod";
import { componentTitle } from "./component-title.ts";
import { componentInput, identifierInput } from "../api/inputs.ts";
import { change, read, router } from "../api/trpc.ts";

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

export const degreeProcedures = router({
  list: read("metadata.read").query(({ ctx }) => ctx.port.advice.details()),
  failures: read("metadata.read").query(({ ctx }) => ctx.port.advice.statistics()),
  automate: change("degree.apply", automateInput, ({ component, faultsMax }) => ({
    subject: component,
    summary: `${componentTitle(component)}: automatic scaling ${faultsMax === null ? "off" : `on, up to ${faultsMax} faults tolerated`}`,
  })).mutation(({ ctx, input }) => ctx.port.advice.automate(input, ctx.actor)),
  plan: read("degree.plan")
    .input(planInput)
    .mutation(({ ctx, input }) => ctx.port.degrees.plan(input, ctx.actor)),
  applyPlan: change("degree.apply", applyInput, async ({ planId }, port) => ({
    subject: planId,
    summary: await port.degrees.summaryOf(planId),
  })).mutation(({ ctx, input }) => ctx.port.degrees.apply(input, ctx.actor)),
  stop: change("degree.apply", changeInput, async ({ changeId }, port) => ({
    subject: changeId,
    summary: `Stop the change: ${await port.degrees.summaryOf(changeId)}`,
  })).mutation(({ ctx, input }) => ctx.port.degrees.stop(input.changeId, ctx.actor)),
  rollback: read("degree.plan")
    .input(changeInput)
    .mutation(({ ctx, input }) => ctx.port.degrees.rollback(input.changeId, ctx.actor)),
});
