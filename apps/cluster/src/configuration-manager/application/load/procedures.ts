/** The heaviest callers and operations, and their weights and rate limits. */
import { describeLoadPolicy } from "@redoubt/shared";
import { reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import { type Load, loadPolicySchema } from "./load.ts";

const setInput = loadPolicySchema.extend({ reason: reasonInput.optional() });
const removeInput = setInput.omit({ weight: true, rate: true });

export const loadProcedures = (load: Load) => ({
  show: read("metadata.read").query(() => load.show()),
  set: change("load.manage", setInput, ({ scope, name, reason, ...values }) => ({
    subject: name,
    reason,
    summary: `Set the ${scope} ${name} to ${describeLoadPolicy(values)}`,
  })).mutation(({ ctx, input: { reason: _, ...policy } }) => load.set(policy, ctx.actor)),
  remove: change("load.manage", removeInput, ({ scope, name, reason }) => ({
    subject: name,
    reason,
    summary: `Remove the weight and rate limit of the ${scope} ${name}`,
  })).mutation(({ ctx, input }) => load.remove(input, ctx.actor)),
});
