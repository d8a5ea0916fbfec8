/** The running and recent jobs of every kind. Times are ISO 8601 UTC. */
import { z } from "zod";
import { identifierInput as id, reasonInput } from "../../api/inputs.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { Actor } from "../../api/actor.ts";
import { change, read } from "../../api/trpc.ts";
import type { Job } from "./job.ts";
import type { JobRunner } from "./runner.ts";

const shown = ({ stored: { data: _data, ...job }, wait, progress, isRunning, type }: Job, { role }: Actor) => ({
  ...job,
  subject: job.subject ?? null,
  startedAt: new Date(job.startedAt).toISOString(),
  endedAt: job.endedAt === undefined ? null : new Date(job.endedAt).toISOString(),
  cancelledBy: job.cancelledBy ?? null,
  activity: (isRunning && wait?.state) || null,
  progress: isRunning ? progress : null,
  mayCancel: isRunning && typeof type.cancel !== "string" && isAllowed(role, type.cancel.needs),
});

export const jobProcedures = (jobs: JobRunner) => ({
  /** Running jobs first, then the newest. */
  list: read("metadata.read").query(({ ctx }) =>
    jobs
      .of()
      .sort((a, b) => Number(b.isRunning) - Number(a.isRunning) || b.stored.startedAt - a.stored.startedAt)
      .map((job) => shown(job, ctx.actor)),
  ),
  show: read("metadata.read")
    .input(z.object({ id }))
    .query(({ ctx, input }) => shown(jobs.get(input.id), ctx.actor)),
  cancel: change("job.cancel", z.object({ id, reason: reasonInput }), (input) => ({
    subject: input.id,
    reason: input.reason,
    summary: `Cancel job ${input.id}: ${jobs.get(input.id).stored.title}`,
  })).mutation(async ({ ctx, input }) => shown(await jobs.cancel(input.id, ctx.actor, input.reason), ctx.actor)),
});
