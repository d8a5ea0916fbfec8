/** Nodes, their invitations, and moves of servers between them. A token is returned once, by `invite`. */
import { FAILURE_DOMAIN, FAILURE_DOMAIN_EXPECTED, nodeNameProblem, SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { INVITATION_LIFETIME_MS } from "./invitations.ts";
import { AdministrationError } from "../api/actor.ts";
import { change, read, router } from "../api/trpc.ts";

const name = z.string().superRefine((text, context) => {
  const problem = nodeNameProblem(text);
  if (problem !== undefined) context.addIssue(problem);
});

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

const force = z.boolean().default(false);
const revokeInput = z.object({ name, force });
const planInput = z
  .object({ name: name.optional(), to: name.optional(), force })
  .refine((input) => input.to === undefined || input.name !== undefined, {
    path: ["to"],
    error: "expected only with name",
  });
const rebalanceInput = z.object({ force, previewId: z.string().max(64).optional() });
const removeInput = rebalanceInput.extend({ name, to: name.optional() });

export const nodeProcedures = router({
  list: read("metadata.read").query(({ ctx }) => ctx.port.joining.list()),
  invite: change("node.manage", inviteInput, (input) => ({ subject: input.name })).mutation(({ ctx, input }) =>
    ctx.port.joining.invite(input, ctx.actor),
  ),
  revoke: change("node.manage", revokeInput, (input) => ({ subject: input.name })).mutation(async ({ ctx, input }) => {
    const { joining } = ctx.port;
    const servers = joining.list().nodes.find((node) => node.name === input.name)?.servers ?? [];
    if (servers.length > 0 && !input.force)
      throw new AdministrationError(
        "refused",
        `${input.name} runs ${servers.join(", ")}. redoubt node remove moves them first; --force cuts them off at once.`,
      );
    return { name: input.name, revoked: await joining.revoke(input.name), servers };
  }),
  /** The preview of `remove`, or without a name of `rebalance`. */
  plan: read("metadata.read")
    .input(planInput)
    .query(({ ctx, input }) => ctx.port.moves.plan(input)),
  remove: change("node.manage", removeInput, (input) => ({ subject: input.name })).mutation(({ ctx, input }) =>
    ctx.port.moves.start(input, ctx.actor),
  ),
  rebalance: change("node.manage", rebalanceInput, () => ({ subject: "the servers" })).mutation(({ ctx, input }) =>
    ctx.port.moves.start(input, ctx.actor),
  ),
  /** The running or last job. */
  moves: read("metadata.read").query(({ ctx }) => ctx.port.moves.job),
  stopMoves: change("node.manage", z.object({}), () => ({ subject: "the servers" })).mutation(({ ctx }) =>
    ctx.port.moves.stop(ctx.actor),
  ),
});
