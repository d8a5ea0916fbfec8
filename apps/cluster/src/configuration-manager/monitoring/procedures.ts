/** Monitoring from outside: the health check and the heartbeat. */
import { heartbeatSettingsSchema } from "../administration/schemas.ts";
import { change, read, router } from "../api/trpc.ts";

export const monitoringProcedures = router({
  check: read("metadata.read").query(({ ctx }) => ctx.port.monitor.check()),
  heartbeat: read("metadata.read").query(({ ctx }) => ctx.port.heartbeat.show()),
  setHeartbeat: change("alert.configure", heartbeatSettingsSchema.nullable(), (settings) => ({
    subject: settings === null ? "no heartbeat" : new URL(settings.address).host,
  })).mutation(({ ctx, input }) => ctx.port.heartbeat.set(input)),
});
