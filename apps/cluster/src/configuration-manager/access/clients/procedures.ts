/** Clients of the protected service: their keys are shown once, in the answer of `add` and `rotate`. */
import { z } from "zod";
import { change, read } from "../../api/trpc.ts";
import type { Clients } from "./clients.ts";

const clientName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, "expected lower-case letters, digits, '.', '_' or '-', at most 63 characters");
const addInput = z.object({ client: clientName, roles: z.array(z.string().min(1).max(63)).max(16).default([]) });
/** Grace period of an old client key after rotation. @limit Administration */
const KEEP_SECONDS_MAX = 30 * 86_400;
const rotateInput = z.object({ client: clientName, keepSeconds: z.int().min(0).max(KEEP_SECONDS_MAX).default(0) });
const revokeInput = z.object({ client: clientName });

export const clientProcedures = (clients: Clients) => ({
  list: read("metadata.read").query(() => clients.list()),
  add: change("client.manage", addInput, ({ client }) => ({ subject: client })).mutation(({ ctx, input }) =>
    clients.add(input.client, input.roles, ctx.actor),
  ),
  rotate: change("client.manage", rotateInput, ({ client }) => ({ subject: client })).mutation(({ ctx, input }) =>
    clients.rotate(input.client, input.keepSeconds * 1_000, ctx.actor),
  ),
  revoke: change("client.manage", revokeInput, ({ client }) => ({ subject: client })).mutation(({ input }) =>
    clients.revoke(input.client),
  ),
});
