/** One attempt to deliver one effect: a mail, a webhook signed as the Standard Webhooks specification says, a call, or an operation. */
import {
  type CallContract,
  type EffectContract,
  followUpInput,
  isCodeMail,
  type MailPayload,
  type OutboxEffect,
} from "@redoubt/application/internal";
import { asciiDomainOf, type MailMessage, type Outcome, type Pacer, type Retry, sendJson } from "@redoubt/delivery";
import { SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import { signatureOf } from "../../adapters/webhook/signatures.ts";
import type { CodeMails } from "./code-mails.ts";
import type { MailDestination, WebhookDestination } from "./destinations.ts";
import { type CallParts, settleCall } from "./settle-call.ts";
import { describeReply, type SystemRequests } from "./system-requests.ts";

export type DeliveryOutcome =
  | { readonly kind: "sent" }
  | Retry
  /** `isKeyClosed`: the operation did not run and never will under this idempotency key. */
  | { readonly kind: "failed"; readonly reply: string; readonly isKeyClosed?: boolean };

export interface DeliveryParts extends CallParts {
  /** @param from replaces the mail server's sender */
  readonly sendMail: (message: MailMessage, from: string | undefined) => Promise<Outcome>;
  readonly pacer: Pacer;
  readonly request: SystemRequests["request"];
  readonly codeMails: CodeMails;
}

/** Some relays read `eve%other.example@example.org` and its like as an address in the other domain. */
const SOURCE_ROUTE = /[%!@].*@/;
const KEY_EXPIRED = 410;
/** The input, or the operation itself, no longer fits the current version of the application. */
const INCOMPATIBLE: ReadonlySet<number> = new Set([400, 404, 413]);

export async function deliver(
  parts: DeliveryParts,
  contract: EffectContract,
  effect: OutboxEffect,
): Promise<DeliveryOutcome> {
  const { kind, operation, call } = contract;
  if (operation !== undefined)
    return call ? deliverCall(parts, call, operation, effect) : runScheduled(parts, operation, effect);
  const destination = parts.destinations.of(effect.name);
  if (!destination && kind === "mail" && isCodeMail(effect.payload) && parts.codeMails.print(effect.payload))
    return { kind: "sent" };
  if (kind === "mail" && destination?.kind === kind) return deliverMail(parts, destination, effect);
  return kind === "webhook" && destination?.kind === kind
    ? parts.pacer.run({ kind: "http", name: destination.url }, "effect", () => postSigned(destination, effect))
    : noDestination(kind, effect);
}

const noDestination = (kind: string, { name }: OutboxEffect): DeliveryOutcome => ({
  kind: "failed",
  reply: `No ${kind} destination is configured for ${name}.`,
});

/**
 * The first outcome that is stored counts, and only a stored one goes to the follow-up. So every attempt of every manager runs
 * the follow-up with the same input and key, whatever the provider answers to a repeated request.
 */
async function deliverCall(
  parts: DeliveryParts,
  call: CallContract,
  followUp: string,
  effect: OutboxEffect,
): Promise<DeliveryOutcome> {
  let { outcome } = effect;
  if (!outcome) {
    const destination = parts.destinations.of(effect.name);
    const name = destination?.kind === "call" ? destination.url : effect.name;
    const stored = await parts.pacer.run({ kind: "http", name }, "effect", () => settleCall(parts, call, effect));
    if (stored.kind !== "stored") return stored;
    if (!stored.outcome) return { kind: "sent" };
    outcome = stored.outcome;
  }
  return runScheduled(parts, followUp, { ...effect, payload: followUpInput(effect.payload, outcome) });
}

/** Undefined for an effect that is no mail. */
export const recipientOf = ({ kind }: EffectContract, { payload }: OutboxEffect): string | undefined =>
  kind === "mail" ? (payload as MailPayload).to.toLowerCase() : undefined;

async function deliverMail(
  { sendMail, codeMails }: DeliveryParts,
  { from, domains }: MailDestination,
  { id, name, payload }: OutboxEffect,
): Promise<DeliveryOutcome> {
  const { to, subject, text } = payload as MailPayload;
  const [domain, isRestricted] = [asciiDomainOf(to), !domains.includes("*")];
  if (isRestricted && !domains.map(asciiDomainOf).includes(domain))
    return { kind: "failed", reply: `The recipient's domain ${domain} is not allowed for ${name}.` };
  if (isRestricted && SOURCE_ROUTE.test(to))
    return {
      kind: "failed",
      reply: `A relay could forward mail for ${to} to a domain that is not allowed for ${name}.`,
    };
  const send = (mail: MailPayload) => sendMail({ id, ...mail }, from ?? undefined);
  return isCodeMail(payload) ? codeMails.send(payload, send) : send({ to, subject, text });
}

function postSigned(destination: WebhookDestination, effect: OutboxEffect): Promise<DeliveryOutcome> {
  const { url, secret, previous } = destination;
  const { id, name, emittedAt, payload } = effect;
  const now = Date.now();
  const body = JSON.stringify({ type: name, timestamp: new Date(emittedAt).toISOString(), data: payload });
  const timestamp = String(Math.floor(now / 1_000));
  const secrets = previous && previous.until > now ? [secret, previous.secret] : [secret];
  const signatures = secrets.map(
    (each) => `v1,${signatureOf("standard-webhooks", each, `${id}.${timestamp}.`, body).toString("base64")}`,
  );
  const headers = { "webhook-id": id, "webhook-timestamp": timestamp, "webhook-signature": signatures.join(" ") };
  return sendJson({ url, method: "POST", body, headers }, () => false);
}

/** A new key is used only after the one before was closed, so at most one key can ever run the operation. */
export const scheduledKey = ({ id, closedKeys }: Pick<OutboxEffect, "id" | "closedKeys">): string =>
  closedKeys === 0 ? id : `${id}-${closedKeys}`;

async function runScheduled(
  { request }: DeliveryParts,
  operation: string,
  effect: OutboxEffect,
): Promise<DeliveryOutcome> {
  const key = scheduledKey(effect);
  const answer = await request({ principal: SCHEDULER_PRINCIPAL, operation, key, input: effect.payload });
  // A refusal of the application is a verified reply too, and an expired key had one more than a day ago.
  if (answer?.outcome === "replied" || answer?.status === KEY_EXPIRED) return { kind: "sent" };
  const reply = describeReply(answer);
  if (answer?.outcome === "closed") return { kind: "failed", reply, isKeyClosed: true };
  return { kind: answer && INCOMPATIBLE.has(answer.status) ? "failed" : "retry", reply };
}
