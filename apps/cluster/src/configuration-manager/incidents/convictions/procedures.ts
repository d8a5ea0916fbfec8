/** Replicas and acceptance test servers that were caught lying, and their replacement. */
import { z } from "zod";
import { nameInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Convictions } from "./convictions.ts";

const serverInput = z.object({ server: nameInput, reason: reasonInput });
const automaticInput = z.object({ automatic: z.boolean() });

export const convictionProcedures = (convictions: Convictions) => ({
  list: read("metadata.read").query(() => convictions.list()),
  setAutomatic: change("server.isolate", automaticInput, ({ automatic }) => ({
    subject: automatic ? "on" : "off",
  })).mutation(({ ctx, input }) => convictions.setAutomatic(input.automatic, ctx.actor)),
  replace: change("server.isolate", serverInput, ({ server, reason }) => ({ subject: server, reason })).mutation(
    ({ ctx, input }) => convictions.replace(input.server, ctx.actor),
  ),
  dismiss: change("server.isolate", serverInput, ({ server, reason }) => ({ subject: server, reason })).mutation(
    ({ ctx, input }) => convictions.dismiss(input.server, ctx.actor),
  ),
});
