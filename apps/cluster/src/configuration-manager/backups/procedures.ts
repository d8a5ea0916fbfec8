/** The backup schedule and the recent backups. */
import { scheduleSchema } from "../../archive/backup-records.ts";
import { change, read } from "../api/trpc.ts";
import type { Backups } from "./backups.ts";

export const backupProcedures = (backups: Backups) => ({
  show: read("metadata.read").query(() => backups.show()),
  setSchedule: change("backup.schedule", scheduleSchema.nullable(), (schedule) =>
    schedule === null
      ? { subject: "backups", summary: "Turn scheduled backups off" }
      : { subject: schedule.folder, summary: `Schedule backups to ${schedule.folder}, keeping ${schedule.keep}` },
  ).mutation(({ ctx, input }) => backups.setSchedule(input, ctx.actor)),
});
