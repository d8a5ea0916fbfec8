/** Alert subscriptions, their deliveries and silences. Everybody manages their own subscriptions; administrators see everybody's. */
import {
  addressHint,
  addressProblem,
  MESSENGERS,
  type Messenger,
  mailboxOf,
  mailboxSchema,
  xmppAddress,
} from "@redoubt/delivery";
import { alertTopics, type FeedEventKind, feedEventSchema, feedSeveritySchema } from "@redoubt/shared";
import { TRPCError } from "@trpc/server";
import { z } from "zod";
import { type Actor, AdministrationError, type AuditTrail } from "../../api/actor.ts";
import { identifierInput, limitInput, nameInput, reasonInput } from "../../api/inputs.ts";
import { maySeeEvent, ownerSeenBy } from "../../api/permissions.ts";
import { queryOf, type Route } from "../../api/server.ts";
import { change, read } from "../../api/trpc.ts";
import type { Alerts } from "./alerts.ts";
import type { Viewer } from "./subscribers/views.ts";
import type { Subscription } from "./types.ts";

const eventKinds: ReadonlySet<string> = new Set(feedEventSchema.options.map((option) => option.shape.kind.value));
const kindInput = z.custom<FeedEventKind>(
  (value) => typeof value === "string" && eventKinds.has(value),
  "expected the name of an event such as quarantine.added",
);
const webhook = z.url({ protocol: /^https?$/, error: "expected an http or https URL" }).max(2000);
const address = {
  email: mailboxSchema.transform((text) => mailboxOf(text).address),
  webhook,
  telephone: z
    .string()
    .transform((text) => text.replace(/^tel:|\(0\)|[\s()/.-]/g, "").replace(/^00/, "+"))
    .pipe(z.string().regex(/^\+[1-9]\d{5,14}$/, "expected a number with its country code, such as +49 151 12345678")),
};
const isAddressOf = (messenger: Messenger) => (url: string, context: z.RefinementCtx) => {
  const message = addressProblem(messenger, url);
  if (message !== undefined) context.addIssue({ code: "custom", message });
};
const AFTER_MINUTES_MAX = 1_440;
const kindsInput = z.array(kindInput).max(40);
const afterMinutesInput = z.int().min(0).max(AFTER_MINUTES_MAX, "expected at most a day");
/** Shortest interval at which a critical incident is repeated. @limit Administration */
const REPEAT_MIN_MS = 5 * 60_000;
const options = {
  topics: z
    .array(z.enum(alertTopics, `expected one of ${alertTopics.join(", ")}`))
    .max(alertTopics.length, `expected at most ${alertTopics.length} topics`)
    .optional(),
  repeatMinutes: afterMinutesInput
    .refine((minutes) => minutes === 0 || minutes * 60_000 >= REPEAT_MIN_MS, "expected 0, or at least 5 minutes")
    .optional(),
};
const common = {
  ...options,
  minimumSeverity: feedSeveritySchema,
  kinds: kindsInput.default([]),
  afterMinutes: afterMinutesInput.default(0),
};
const addInput = z.discriminatedUnion("channel", [
  z.object({ channel: z.literal("email"), address: address.email, ...common }),
  z.object({ channel: z.literal("webhook"), address: address.webhook, ...common }),
  z.object({ channel: z.literal("xmpp"), address: xmppAddress, ...common }),
  z.object({ channel: z.literal("sms"), address: address.telephone, ...common }),
  z.object({ channel: z.literal("alertmanager"), address: address.webhook, ...common }),
  ...MESSENGERS.map((messenger) =>
    z.object({
      channel: z.literal(messenger),
      address: address.webhook.superRefine(isAddressOf(messenger)),
      ...common,
    }),
  ),
]);
const oneInput = z.object({ subscriptionId: identifierInput });
/** Omitted fields are unchanged. */
const updateInput = oneInput.extend({
  minimumSeverity: feedSeveritySchema.optional(),
  kinds: kindsInput.optional(),
  afterMinutes: afterMinutesInput.optional(),
  ...options,
  address: z.string().trim().max(2000).optional(),
});
const userInput = z.email("expected an e-mail address").max(254).toLowerCase();
export const handOverInput = z.object({
  to: userInput,
  subscriptionIds: z.array(identifierInput).min(1, "expected a subscription").max(1_000),
});
const verifyInput = oneInput.extend({
  code: z
    .string()
    .trim()
    .regex(/^[0-9]{6,10}$/, "expected the digits of the code that was sent"),
});

const time = z.iso
  .datetime({ offset: true, error: "expected a time such as 2026-01-31T22:00:00Z" })
  .transform((text) => new Date(text));
/** Longest pause of a subscription that ends by itself. @limit Administration */
const PAUSE_MAX_MS = 365 * 24 * 3_600_000;
const pauseInput = oneInput.extend({
  /** Null: until it is resumed. */
  until: time
    .refine((until) => until.getTime() - Date.now() <= PAUSE_MAX_MS, "expected a time within a year")
    .nullable()
    .default(null),
});

const viewerOf = (actor: Actor): Viewer => ({ name: actor.name, owner: ownerSeenBy(actor) });

/** Refuses as "not found", so that nobody learns which subscriptions others have. */
async function requireOwn(alerts: Alerts, actor: Actor, subscriptionId: string): Promise<Subscription> {
  const visible = await alerts.list(viewerOf(actor));
  const found = visible.find((subscription) => subscription.subscriptionId === subscriptionId);
  if (!found) throw new TRPCError({ code: "NOT_FOUND", message: "subscriptionId: no such subscription" });
  return found;
}

function requireVisible({ role }: Actor, kinds: readonly FeedEventKind[] = []): void {
  const hidden = kinds.find((kind) => !maySeeEvent(role, kind));
  if (hidden) throw new AdministrationError("refused", `Your role (${role}) may not see the event ${hidden}.`, "kinds");
}

async function update(alerts: Alerts, actor: Actor, input: z.infer<typeof updateInput>): Promise<Subscription> {
  const before = await requireOwn(alerts, actor, input.subscriptionId);
  requireVisible(actor, input.kinds);
  const { minimumSeverity = before.minimumSeverity, kinds = before.kinds, afterMinutes = before.afterMinutes } = input;
  const { topics = before.topics, repeatMinutes = before.repeatMinutes } = input;
  const filter = { minimumSeverity, kinds, afterMinutes, topics, repeatMinutes };
  if (input.address === undefined)
    return { ...(await alerts.update(input.subscriptionId, filter)), address: before.address };
  // A verified address acts for its owner when it acknowledges an incident.
  if (before.owner !== actor.name)
    throw new TRPCError({ code: "FORBIDDEN", message: "Only the owner of a subscription can change its address." });
  const request = addInput.safeParse({ ...filter, channel: before.channel, address: input.address });
  if (!request.success) throw new TRPCError({ code: "BAD_REQUEST", cause: request.error });
  return alerts.replace(input.subscriptionId, request.data, actor);
}

const ofOne = (input: { subscriptionId: string }) => ({ subject: input.subscriptionId });

/** Acts on a subscription that the caller may see, and answers with its address as the caller may see it. */
const onOwn =
  <Input extends { subscriptionId: string }, Answer extends { address: string }>(
    alerts: Alerts,
    act: (input: Input) => Promise<Answer>,
  ) =>
  async ({ ctx, input }: { ctx: { actor: Actor }; input: Input }): Promise<Answer> => {
    const { address: shown } = await requireOwn(alerts, ctx.actor, input.subscriptionId);
    return { ...(await act(input)), address: shown };
  };

export const subscriptionProcedures = (alerts: Alerts) => ({
  list: read("subscription.own").query(({ ctx }) => alerts.list(viewerOf(ctx.actor))),
  add: change("subscription.own", addInput, ({ channel, address: target }) => ({
    subject: `${channel} to ${addressHint(target)}`,
  })).mutation(({ ctx, input }) => {
    requireVisible(ctx.actor, input.kinds);
    return alerts.add(input, ctx.actor);
  }),
  update: change("subscription.own", updateInput, ofOne).mutation(({ ctx, input }) => update(alerts, ctx.actor, input)),
  verify: change("subscription.own", verifyInput, ofOne).mutation(
    onOwn(alerts, (input: z.infer<typeof verifyInput>) => alerts.verify(input)),
  ),
  resendCode: change("subscription.own", oneInput, ofOne).mutation(
    onOwn(alerts, ({ subscriptionId }) => alerts.resendCode(subscriptionId)),
  ),
  pause: change("subscription.own", pauseInput, ofOne).mutation(
    onOwn(alerts, ({ subscriptionId, until }: z.infer<typeof pauseInput>) => alerts.pause(subscriptionId, until)),
  ),
  resume: change("subscription.own", oneInput, ofOne).mutation(
    onOwn(alerts, ({ subscriptionId }) => alerts.resume(subscriptionId)),
  ),
  ofUser: read("subscription.all")
    .input(z.object({ email: userInput }))
    .query(({ input }) => alerts.owners.of(input.email)),
  handOver: change("subscription.all", handOverInput, ({ to }) => ({ subject: to })).mutation(({ input }) =>
    alerts.owners.handOver(input),
  ),
  remove: change("subscription.own", oneInput, ofOne).mutation(async ({ ctx, input }) => {
    await requireOwn(alerts, ctx.actor, input.subscriptionId);
    return alerts.remove(input.subscriptionId);
  }),
  testSend: change("subscription.own", oneInput, ofOne).mutation(
    onOwn(alerts, ({ subscriptionId }) => alerts.testSend(subscriptionId)),
  ),
  deliveries: read("subscription.own")
    .input(z.object({ limit: limitInput, after: identifierInput.optional() }))
    .query(({ ctx, input }) => alerts.deliveries(viewerOf(ctx.actor), input.limit, input.after)),
});

const MINUTE_MS = 60_000;
/** Duration of an alert silence. @limit Administration */
const SILENCE_MAX_MS = 30 * 24 * 60 * MINUTE_MS;
const silenceInput = z.object({
  /** The name of a server, node, client or operation; null for everything. */
  about: nameInput.nullable(),
  reason: reasonInput,
  forMs: z.int().min(MINUTE_MS, "expected at least a minute").max(SILENCE_MAX_MS, "expected at most 30 days"),
});

export const silenceProcedures = (alerts: Alerts, checkSubject: (about: string) => Promise<void>) => ({
  list: read("metadata.read").query(() => alerts.silences.list()),
  add: change("alert.silence", silenceInput, ({ about, reason }) => ({
    subject: about ?? "everything",
    reason,
  })).mutation(async ({ ctx, input }) => {
    if (input.about !== null) await checkSubject(input.about);
    return alerts.silences.add(input, ctx.actor);
  }),
  end: change("alert.silence", z.object({ silenceId: identifierInput }), ({ silenceId }) => ({
    subject: silenceId,
  })).mutation(({ ctx, input }) => alerts.endSilence(input.silenceId, ctx.actor)),
});

const windowInput = z
  .object({
    node: nameInput,
    /** Null: now. */
    since: time.nullable().default(null),
    until: time,
    reason: reasonInput,
  })
  .refine(({ since, until }) => until.getTime() - (since?.getTime() ?? Date.now()) <= SILENCE_MAX_MS, {
    path: ["until"],
    error: "expected at most 30 days",
  });

export const maintenanceProcedures = (alerts: Alerts) => ({
  list: read("metadata.read").query(() => alerts.maintenance.list()),
  add: change("alert.silence", windowInput, ({ node, reason }) => ({ subject: node, reason })).mutation(
    ({ ctx, input }) => alerts.maintenance.add(input, ctx.actor),
  ),
  end: change("alert.silence", z.object({ windowId: identifierInput }), ({ windowId }) => ({
    subject: windowId,
  })).mutation(({ ctx, input }) => alerts.endMaintenance(input.windowId, ctx.actor)),
});

/** One-click unsubscribe (RFC 8058): the only change that needs no login, just the link from a message. */
export const unsubscribeRoute = (alerts: Alerts, audit: AuditTrail): Route => ({
  path: "/unsubscribe",
  method: "POST",
  async serve(request, response) {
    request.resume();
    const query = queryOf(request);
    try {
      const others = await alerts.links.follow(query.get("subscription") ?? "", query.get("token") ?? "", audit);
      response.writeHead(200).end(JSON.stringify({ unsubscribed: true, others }));
    } catch (error) {
      const isKnown = error instanceof AdministrationError;
      const status = isKnown && error.code === "not-found" ? 404 : 503;
      response.writeHead(status).end(JSON.stringify({ error: isKnown ? error.message : "Try again in a moment." }));
    }
  },
});
