/** The backup schedule and the recent backups. */
import { s3AccessSchema } from "@redoubt/shared";
import { z } from "zod";
import { destinationSchema, scheduleSchema } from "../../../archive/backup-records.ts";
import { identifierInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Backups } from "./backups.ts";

const scheduleInput = scheduleSchema.safeExtend({ s3: s3AccessSchema.optional() }).nullable();

export const backupProcedures = (backups: Backups) => ({
  show: read("metadata.read").query(() => backups.showChecked()),
  start: change("backup.run", z.object({}).strict(), () => ({
    subject: "backups",
    summary: "Start a backup",
  })).mutation(({ ctx }) => backups.startNow(ctx.actor)),
  verify: change("backup.run", z.object({ id: identifierInput }), ({ id }) => ({
    subject: id,
    summary: "Start to verify a backup",
  })).mutation(({ ctx, input }) => backups.verify(input.id, ctx.actor)),
  allow: change("backup.schedule", destinationSchema.extend({ isAllowed: z.boolean() }), ({ folder, isAllowed }) => ({
    subject: folder,
    summary: `${isAllowed ? "Allow" : "Stop allowing"} backups to ${folder}`,
  })).mutation(({ ctx, input }) => backups.allow(input, ctx.actor)),
  setSchedule: change("backup.schedule", scheduleInput, (schedule) =>
    schedule === null
      ? { subject: "backups", summary: "Turn scheduled backups off" }
      : { subject: schedule.folder, summary: `Schedule backups to ${schedule.folder}, keeping ${schedule.keep}` },
  ).mutation(({ ctx, input }) => {
    if (input === null) return backups.setSchedule(null, ctx.actor);
    // The schedule is shown to every role, so the credentials are kept apart from it.
    const { s3, ...schedule } = input;
    return backups.setSchedule(schedule, ctx.actor, s3);
  }),
});
