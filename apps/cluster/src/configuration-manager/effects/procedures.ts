/** The application's effects: their destinations, and the deliveries that are pending or have failed. */
import { OUTBOX_STATES } from "@redoubt/application";
import { z } from "zod";
import { mailboxSchema } from "../../adapters/mail/index.ts";
import { nameInput as name, reasonInput } from "../api/inputs.ts";
import { change, read } from "../api/trpc.ts";
import type { Effects } from "./effects.ts";

const named = z.object({ name });
const listInput = named.extend({ state: z.enum(OUTBOX_STATES), after: z.string().max(2_000).optional() });
/** Without an id: all failed deliveries of the effect. */
const selection = named.extend({
  id: z
    .string()
    .regex(/^[0-9a-f]{32}$/, "expected a delivery id of 32 hex digits")
    .optional(),
});
// The audit log masks a URL in a field named `address`.
const webhookInput = named.extend({
  address: z
    .url({ protocol: /^https?$/, error: "expected a URL such as https://example.org/hooks" })
    .max(2_000, "expected at most 2000 characters"),
});
const domain = z
  .string()
  .trim()
  .toLowerCase()
  .max(253, "expected at most 253 characters")
  .regex(
    /^(\*|localhost|[\p{L}\p{M}\p{N}-]+(\.[\p{L}\p{M}\p{N}-]+)+)$/u,
    "expected a domain such as example.org, or * for all",
  );
const mailInput = named.extend({
  from: mailboxSchema.nullable(),
  domains: z
    .array(domain)
    .min(1, "expected at least one domain, or * for all")
    .max(200, "expected at most 200 domains"),
});

const subjectOf = ({ name, id }: z.output<typeof selection>) => ({
  subject: id === undefined ? name : `${name} ${id}`,
});

export const effectProcedures = (effects: Effects) => ({
  show: read("metadata.read").query(() => effects.show()),
  deliveries: read("metadata.read")
    .input(listInput)
    .query(({ input }) => effects.list(input.name, input.state, input.after)),
  retry: change("effect.retry", selection, subjectOf).mutation(({ input }) => effects.retry(input)),
  discard: change("effect.manage", selection.extend({ reason: reasonInput }), (input) => ({
    ...subjectOf(input),
    reason: input.reason,
  })).mutation(({ input }) => effects.discard(input)),
  setWebhook: change("effect.manage", webhookInput, ({ name, address }) => ({
    subject: `${name} ${new URL(address).origin}`,
  })).mutation(({ input }) => effects.setWebhook(input.name, input.address)),
  rotateSecret: change("effect.manage", named, subjectOf).mutation(({ input }) => effects.rotateSecret(input.name)),
  setMail: change("effect.manage", mailInput, subjectOf).mutation(({ input }) =>
    effects.setMail(input.name, input.from, input.domains),
  ),
  removeDestination: change("effect.manage", named, subjectOf).mutation(({ input }) =>
    effects.removeDestination(input.name),
  ),
});
