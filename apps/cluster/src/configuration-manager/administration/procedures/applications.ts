/** Application versions: list, check, deploy a bundle stored on the manager's node, and roll back in one step. */
import { z } from "zod";
import { hashInput, reasonInput } from "../inputs.ts";
import { change, read, router } from "../trpc.ts";

const TRIAL_REQUESTS_DEFAULT = 1_000;

const deployInput = z.object({
  hash: hashInput,
  /** The length of the canary period, in requests (docs/PROTOCOL.md §6). */
  trialRequests: z
    .int("expected a whole number")
    .min(0, "expected 0 or more")
    .max(1_000_000, "expected at most 1 000 000")
    .default(TRIAL_REQUESTS_DEFAULT),
  reason: reasonInput,
});
const rollbackInput = z.object({
  /** The rollback target; defaults to the previous version. */
  to: hashInput.optional(),
  reason: reasonInput,
});

export const applicationProcedures = router({
  status: read("metadata.read").query(({ ctx }) => ctx.port.applications.overview()),
  check: read("metadata.read")
    .input(z.object({ hash: hashInput }))
    .query(({ ctx, input }) => ctx.port.applications.check(input.hash)),
  deploy: change("application.deploy", deployInput, ({ hash, reason }) => ({ subject: hash, reason })).mutation(
    ({ ctx, input }) => ctx.port.applications.deploy(input, ctx.actor),
  ),
  rollback: change("application.rollback", rollbackInput, ({ to, reason }) => ({
    subject: to ?? "previous version",
    reason,
  })).mutation(({ ctx, input }) => ctx.port.applications.rollBack(input.to, ctx.actor)),
});
