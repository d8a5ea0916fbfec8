/** The backup schedule and the recent backups. */
import { scheduleSchema } from "../../archive/backup-records.ts";
import { change, read, router } from "../api/trpc.ts";

export const backupProcedures = router({
  show: read("metadata.read").query(({ ctx }) => ctx.port.backups.show()),
  setSchedule: change("backup.schedule", scheduleSchema.nullable(), (schedule) =>
    schedule === null
      ? { subject: "backups", summary: "Turn scheduled backups off" }
      : { subject: schedule.folder, summary: `Schedule backups to ${schedule.folder}, keeping ${schedule.keep}` },
  ).mutation(({ ctx, input }) => ctx.port.backups.setSchedule(input, ctx.actor)),
});
