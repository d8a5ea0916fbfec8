/** Procedures for blocked hosts and incidents. */
import { feedSeveritySchema } from "@redoubt/shared";
import { z } from "zod";
import { sanctionPolicies } from "../signatures/types.ts";
import { limitInput, nameInput, reasonInput } from "../api/inputs.ts";
import { change, read, router } from "../api/trpc.ts";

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
const policyInput = z.object({ policy: z.enum(sanctionPolicies), reason: reasonInput });
const about = ({ host, reason }: { host: string; reason: string }) => ({ subject: host, reason });

export const hostProcedures = router({
  list: read("metadata.read").query(({ ctx }) => ctx.port.blocks.hosts()),
  blocks: read("metadata.read").query(({ ctx }) => ctx.port.blocks.show()),
  preview: read("metadata.read")
    .input(senderInput.omit({ reason: true }).extend({ verb: z.enum(["unblock", "disallow"]) }))
    .query(({ ctx, input }) =>
      input.verb === "unblock" ? ctx.port.blocks.previewUnblock(input) : ctx.port.blocks.previewDisallow(input),
    ),
  unblock: change("host.unblock", senderInput, about).mutation(({ ctx, input }) =>
    ctx.port.blocks.unblock(input, ctx.actor),
  ),
  block: change("host.block", orderInput, about).mutation(({ ctx, input }) => ctx.port.blocks.block(input, ctx.actor)),
  allow: change("host.allow", orderInput, about).mutation(({ ctx, input }) => ctx.port.blocks.allow(input, ctx.actor)),
  disallow: change("host.allow", senderInput, about).mutation(({ ctx, input }) =>
    ctx.port.blocks.disallow(input, ctx.actor),
  ),
  policy: read("metadata.read").query(({ ctx }) => ctx.port.signatures.policy),
  setPolicy: change("host.block", policyInput, ({ policy, reason }) => ({ subject: policy, reason })).mutation(
    ({ ctx, input }) => ctx.port.signatures.setPolicy(input.policy, ctx.actor),
  ),
});

const incidentsInput = z.object({ limit: limitInput, openOnly: z.boolean().default(false) });
const groupsInput = incidentsInput.extend({
  state: z.enum(["open", "unacknowledged", "acknowledged", "resolved"]).optional(),
  severity: feedSeveritySchema.optional(),
  subject: nameInput.optional(),
  text: nameInput.optional(),
  from: z.iso.datetime({ error: "expected a time in UTC, such as 2026-03-01T12:00:00Z" }).optional(),
});
const incidentInput = z.object({ incidentId: z.string().regex(/^[0-9]{1,15}$/, "expected the number of an incident") });

export const incidentProcedures = router({
  list: read("metadata.read")
    .input(incidentsInput)
    .query(({ ctx, input }) => ctx.port.incidents.list(input)),
  groups: read("metadata.read")
    .input(groupsInput)
    .query(({ ctx, input }) => ctx.port.incidents.groups(input)),
  group: read("metadata.read")
    .input(incidentInput)
    .query(({ ctx, input }) => ctx.port.incidents.group(input.incidentId)),
  acknowledge: change("incident.acknowledge", incidentInput, ({ incidentId }) => ({ subject: incidentId })).mutation(
    ({ ctx, input }) => ctx.port.incidents.acknowledge(input.incidentId, ctx.actor),
  ),
});
