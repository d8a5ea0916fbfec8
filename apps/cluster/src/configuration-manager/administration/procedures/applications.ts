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
  /** Servers run the candidate's acceptance tests as trusted code, so loading one needs the permission to deploy. */
  loadCandidate: change("application.deploy", deployInput.omit({ trialRequests: true }), ({ hash, reason }) => ({
    subject: hash,
    reason,
    summary: `Load application version ${hash.slice(0, 12)} as the candidate`,
  })).mutation(({ ctx, input }) => ctx.port.applications.loadCandidate(input.hash, ctx.actor)),
  unloadCandidate: change("application.deploy", z.object({ reason: reasonInput }), ({ reason }) => ({
    subject: "candidate",
    reason,
    summary: "Unload the candidate version of the application",
  })).mutation(({ ctx }) => ctx.port.applications.unloadCandidate(ctx.actor)),
  rollback: change("application.rollback", rollbackInput, ({ to, reason }) => ({
    subject: to ?? "previous version",
    reason,
  })).mutation(({ ctx, input }) => ctx.port.applications.rollBack(input.to, ctx.actor)),
});
