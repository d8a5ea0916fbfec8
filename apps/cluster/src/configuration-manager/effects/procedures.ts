/** The application's effects: their destinations, and the deliveries that are pending or have failed. */
import { OUTBOX_STATES } from "@redoubt/application/internal";
import { mailboxSchema } from "@redoubt/delivery";
import { z } from "zod";
import { identifierInput, nameInput as name, reasonInput } from "../api/inputs.ts";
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
const previewed = selection.extend({ previewId: identifierInput.optional() });
// The audit log masks a field named `content`.
const resolveInput = selection
  .required()
  .extend({ as: z.enum(["succeeded", "rejected", "resend"]), content: z.string().optional(), reason: reasonInput })
  .refine(({ as, content }) => (as === "succeeded") === (content !== undefined), {
    path: ["content"],
    error: "expected the provider's response if the call succeeded, and none otherwise",
  });
// The audit log masks a URL in a field named `address`.
const webhookInput = named.extend({
  address: z
    .url({ protocol: /^https?$/, error: "expected a URL such as https://example.org/hooks" })
    .max(2_000, "expected at most 2000 characters"),
});
/** Headers that every call has, or that belong to the connection. */
const OWN_HEADERS =
  /^(accept|connection|content-.*|expect|host|idempotency-key|keep-alive|te|transfer-encoding|upgrade)$/i;
/** A credential or signing secret of a provider, in characters. @limit Sizes */
const PROVIDER_SECRET_LENGTH_MAX = 4_096;
/** Longest timeout of one attempt of a call, in seconds. @limit Contracts and queries */
const CALL_TIMEOUT_SECONDS_MAX = 120;
/** Longest time for which the replaced secret of an incoming webhook stays valid, in seconds. @limit Contracts and queries */
const OVERLAP_SECONDS_MAX = 30 * 86_400;

// The audit log masks a field named `secret`.
const secret = z
  .string()
  .trim()
  .min(1, "expected a value")
  .max(PROVIDER_SECRET_LENGTH_MAX, `expected at most ${PROVIDER_SECRET_LENGTH_MAX} characters`);
const callInput = webhookInput.extend({
  /** The whole value of the header, such as `Bearer sk_…`. */
  secret: secret.regex(/^[\x20-\x7e]*$/, "expected one line of ASCII characters").nullable(),
  credentialHeader: z
    .string()
    .regex(/^[A-Za-z][A-Za-z0-9_-]{0,63}$/, "expected a header name such as Authorization")
    .refine((header) => !OWN_HEADERS.test(header), "Redoubt sets this header itself")
    .default("Authorization"),
  timeoutSeconds: z
    .int("expected whole seconds")
    .min(1, "expected at least 1 second")
    .max(CALL_TIMEOUT_SECONDS_MAX, `expected at most ${CALL_TIMEOUT_SECONDS_MAX} seconds`)
    .default(30),
});
const secretInput = named.extend({
  secret,
  overlapSeconds: z.int().min(0).max(OVERLAP_SECONDS_MAX, "expected at most 30 days").default(86_400),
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
  previewFailed: read("metadata.read")
    .input(named.extend({ action: z.enum(["retry", "discard"]) }))
    .query(({ input }) => effects.previewFailed(input.name, input.action)),
  retry: change("effect.retry", previewed, subjectOf).mutation(({ input }) => effects.retry(input)),
  discard: change("effect.manage", previewed.extend({ reason: reasonInput }), (input) => ({
    ...subjectOf(input),
    reason: input.reason,
  })).mutation(({ input }) => effects.discard(input)),
  resolve: change("effect.manage", resolveInput, (input) => ({
    ...subjectOf(input),
    reason: input.reason,
    summary: `Resolve call ${input.id} of ${input.name}: ${input.as}`,
  })).mutation(({ input }) => effects.resolve(input.name, input.id, input)),
  setWebhook: change("effect.manage", webhookInput, ({ name, address }) => ({
    subject: `${name} ${new URL(address).origin}`,
  })).mutation(({ input }) => effects.setWebhook(input.name, input.address)),
  rotateSecret: change("effect.manage", named, subjectOf).mutation(({ input }) => effects.rotateSecret(input.name)),
  setCall: change("effect.manage", callInput, ({ name, address }) => ({
    subject: `${name} ${new URL(address).origin}`,
  })).mutation(({ input: { name, address, secret, credentialHeader, timeoutSeconds } }) => {
    const credential = secret === null ? null : { header: credentialHeader, value: secret };
    effects.setCall(name, { url: address, credential, timeoutSeconds });
  }),
  setSecret: change("effect.manage", secretInput, subjectOf).mutation(({ input }) =>
    effects.setSecret(input.name, input.secret, input.overlapSeconds * 1_000),
  ),
  setMail: change("effect.manage", mailInput, subjectOf).mutation(({ input }) =>
    effects.setMail(input.name, input.from, input.domains),
  ),
  removeDestination: change("effect.manage", named, subjectOf).mutation(({ input }) =>
    effects.removeDestination(input.name),
  ),
});
