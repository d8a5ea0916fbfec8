/** Nodes and their invitations. A token is returned once, by `invite`. */
import { FAILURE_DOMAIN, FAILURE_DOMAIN_EXPECTED, SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { AdministrationError } from "../../api/actor.ts";
import { nodeNameInput as name } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import { INVITATION_LIFETIME_MS } from "./invitations.ts";
import type { Joining } from "./joining.ts";

const inviteInput = z.object({
  name,
  roles: z
    .array(z.enum(SERVER_COMPONENTS))
    .min(1, "expected at least one role")
    .max(SERVER_COMPONENTS.length)
    .optional(),
  domain: z.string().regex(FAILURE_DOMAIN, FAILURE_DOMAIN_EXPECTED).optional(),
  slots: z.int().min(1, "expected 1 to 64").max(64, "expected 1 to 64").optional(),
  lifetimeMs: z.int().min(1_000).max(INVITATION_LIFETIME_MS, "expected at most 15 minutes").optional(),
});

const revokeInput = z.object({ name, force: z.boolean().default(false) });

export const nodeProcedures = (joining: Joining) => ({
  list: read("metadata.read").query(() => joining.list()),
  invite: change("node.manage", inviteInput, (input) => ({ subject: input.name })).mutation(({ ctx, input }) =>
    joining.invite(input, ctx.actor),
  ),
  revoke: change("node.manage", revokeInput, (input) => ({ subject: input.name })).mutation(async ({ input }) => {
    const servers = joining.list().nodes.find((node) => node.name === input.name)?.servers ?? [];
    if (servers.length > 0 && !input.force)
      throw new AdministrationError(
        "refused",
        `${input.name} runs ${servers.join(", ")}. redoubt node remove moves them first; --force cuts them off at once.`,
      );
    return { name: input.name, revoked: await joining.revoke(input.name), servers };
  }),
});
