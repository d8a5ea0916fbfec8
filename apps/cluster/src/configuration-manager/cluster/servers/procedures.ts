/**
 * Individual servers: stop one and keep it stopped (for maintenance or to test a failure), start it again, or replace
 * its process.
 */
import { z } from "zod";
import { limitInput, nameInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Rejuvenation } from "../rejuvenation/rejuvenation.ts";
import type { Servers } from "./servers.ts";
import { logLevels } from "./types.ts";

const SERVERS_MAX = 100;

const endInput = z.object({
  server: nameInput,
  /** Use SIGKILL instead of a graceful shutdown. */
  kill: z.boolean().default(false),
  /** Proceed even if too few servers would remain. */
  force: z.boolean().default(false),
  reason: reasonInput,
});
const startInput = z.object({ server: nameInput, reason: reasonInput });

const renewInput = z.object({
  servers: z.array(nameInput).max(SERVERS_MAX).default([]),
  /** Add temporary servers where a restart would leave no fault tolerance. */
  standIns: z.boolean().default(true),
  reason: reasonInput,
});

const logInput = z.object({ name: nameInput, limit: limitInput, level: z.enum(logLevels).default("debug") });

export const serverProcedures = (servers: Servers, rejuvenation: Rejuvenation) => ({
  /** The tail of a server's or node agent's log. */
  log: read("log.read")
    .input(logInput)
    .query(({ input }) => servers.log(input)),
  ages: read("metadata.read").query(() => servers.ages()),
  /** The fault tolerance during the last rejuvenation round. */
  round: read("metadata.read").query(() => rejuvenation.round()),
  renew: change("server.renew", renewInput, ({ servers, reason }) => ({
    subject: servers.length === 0 ? "all servers" : servers.join(", "),
    reason,
  })).mutation(({ ctx, input }) => rejuvenation.ask(input.servers, ctx.actor, input)),
  end: change("server.end", endInput, ({ server, reason }) => ({ subject: server, reason })).mutation(
    ({ ctx, input }) => servers.end(input, ctx.actor),
  ),
  start: change("server.end", startInput, ({ server, reason }) => ({ subject: server, reason })).mutation(({ input }) =>
    servers.start(input.server),
  ),
});
