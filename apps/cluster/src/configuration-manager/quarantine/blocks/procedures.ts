/** The block list, the allow list, and the policy for automatic blocks. */
import { z } from "zod";
import { identifierInput, nameInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Signatures } from "../signatures/signatures.ts";
import { sanctionPolicies } from "../signatures/types.ts";
import type { Blocks } from "./blocks.ts";

const nameOfSender = {
  /** A client's name, an address or a network. */
  host: nameInput,
  kind: z.enum(["client", "address"]).optional(),
  reason: reasonInput,
};
const senderInput = z.object(nameOfSender);
const YEAR_MS = 365 * 24 * 60 * 60 * 1000;
const DAY_MS = 24 * 60 * 60 * 1000;
const orderInput = z.object({
  ...nameOfSender,
  /** Null: no expiry. */
  forMs: z
    .int()
    .min(1_000, "expected at least a second")
    .max(YEAR_MS, "expected at most a year")
    .nullable()
    .default(DAY_MS),
});
const blockInput = orderInput.extend({ replace: z.boolean().optional() });
const unblockInput = senderInput.extend({ previewId: identifierInput.optional() });
const policyInput = z.object({ policy: z.enum(sanctionPolicies), reason: reasonInput });
/** Stored audit entries name these actions `hosts.*`. */
const about =
  (verb: string) =>
  ({ host, reason }: { host: string; reason: string }) => ({ action: `hosts.${verb}`, subject: host, reason });

export const blockProcedures = (blocks: Blocks, signatures: Signatures) => ({
  list: read("metadata.read").query(() => blocks.hosts()),
  show: read("metadata.read").query(() => blocks.show()),
  preview: read("metadata.read")
    .input(senderInput.omit({ reason: true }).extend({ verb: z.enum(["unblock", "disallow"]) }))
    .query(({ input }) => (input.verb === "unblock" ? blocks.previewUnblock(input) : blocks.previewDisallow(input))),
  unblock: change("host.unblock", unblockInput, about("unblock")).mutation(({ ctx, input }) =>
    blocks.unblock(input, ctx.actor),
  ),
  previewOrder: read("metadata.read")
    .input(blockInput.omit({ reason: true }).extend({ verb: z.enum(["block", "allow"]) }))
    .query(({ input }) => blocks.previewOrder(input.verb, input)),
  block: change("host.block", blockInput, about("block")).mutation(async ({ ctx, input }) => {
    const block = await blocks.block(input, ctx.actor);
    if (block.notes) ctx.summarise(`Block ${block.name}. ${block.notes.join(" ")}`);
    return block;
  }),
  allow: change("host.allow", orderInput, about("allow")).mutation(({ ctx, input }) => blocks.allow(input, ctx.actor)),
  disallow: change("host.allow", senderInput, about("disallow")).mutation(({ ctx, input }) =>
    blocks.disallow(input, ctx.actor),
  ),
  policy: read("metadata.read").query(() => signatures.policy),
  setPolicy: change("host.block", policyInput, ({ policy, reason }) =>
    about("setPolicy")({ host: policy, reason }),
  ).mutation(({ ctx, input }) => signatures.setPolicy(input.policy, ctx.actor)),
});
