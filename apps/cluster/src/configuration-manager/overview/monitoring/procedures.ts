/** Monitoring from outside: the health check and the heartbeat. */
import { change, read } from "../../api/trpc.ts";
import type { Monitoring } from "./monitoring.ts";
import { heartbeatSettingsSchema } from "./types.ts";

export const monitoringProcedures = (monitoring: Monitoring) => ({
  check: read("metadata.read").query(() => monitoring.check()),
  heartbeat: read("metadata.read").query(() => monitoring.heartbeat.show()),
  setHeartbeat: change("alert.configure", heartbeatSettingsSchema.nullable(), (settings) => ({
    subject: settings === null ? "no heartbeat" : new URL(settings.address).host,
  })).mutation(({ input }) => monitoring.heartbeat.set(input)),
});
