/** Sends one message to one address, in the format of its channel. */
import type { AlertSubscription, ClaimedDelivery } from "@redoubt/database";
import {
  type Destination,
  deriveWebhookKey,
  Pacer,
  type Priority,
  type Layout,
  MESSENGERS,
  mailHtml,
  messengerCheckOf,
  plainMessage,
  postWebhook,
  sendToMessenger,
  smsText,
  type Outcome,
  type XmppAnswer,
  type XmppBounce,
} from "@redoubt/delivery";
import { inert } from "@redoubt/shared";
import type { ManagerDatabase } from "../../storage/database.ts";
import { MailServer } from "../senders/mail-server.ts";
import { Mailbox } from "../senders/mailbox.ts";
import { SmsSender } from "../senders/sms-sender.ts";
import type { Senders } from "../senders/types.ts";
import { type Translation, VERBATIM } from "../../api/pseudonyms.ts";
import { XmppSender } from "../senders/xmpp-sender.ts";
import type { AlertContent } from "./alert-deliverer.ts";
import { layoutOf } from "./alert-layout.ts";
import { chatText } from "./alert-text.ts";
import { AlertmanagerSender } from "./alertmanager-sender.ts";
import { unsubscribeHeaders, unsubscribeUrl } from "./unsubscribe.ts";

export interface AlertSenderParts {
  readonly database: ManagerDatabase;
  /** DATA/secrets. */
  readonly secretsFolder: string;
  /** The cluster secret from which webhook keys are derived. */
  readonly webhookKey: string;
  readonly pseudonyms?: Translation;
  readonly clusterName: string;
  /** Whether mail goes to a mailbox while there is no mail server. */
  readonly hasMailbox?: boolean;
  /** The base URL for links, which may change. */
  readonly console: { readonly url: string };
}

/** Limited for readability; servers accept more. */
const XMPP_TEXT_MAX = 4_000;
/**
 * A server that restarts, or a proxy in front of it, answers with these for a while, and credentials can be corrected. Only 410 means
 * that an address is gone.
 */
const MAY_PASS = new Set([301, 302, 303, 307, 308, 401, 402, 403, 404, 405, 407, 409, 423]);

export class AlertSenders {
  readonly #parts: AlertSenderParts;
  /** The effects use it too. */
  readonly pacer = new Pacer();
  readonly mail: MailServer;
  readonly xmpp: XmppSender;
  readonly sms: SmsSender;
  readonly alertmanager: AlertmanagerSender;

  constructor(parts: AlertSenderParts, answer: XmppAnswer, onBounce?: XmppBounce) {
    const { database, secretsFolder } = parts;
    this.#parts = parts;
    const mailbox = parts.hasMailbox ? new Mailbox(secretsFolder) : undefined;
    this.mail = new MailServer(database, secretsFolder, this.pacer, mailbox);
    this.xmpp = new XmppSender(secretsFolder, answer, onBounce);
    this.sms = new SmsSender(secretsFolder);
    this.alertmanager = new AlertmanagerSender(parts);
  }

  async show(): Promise<Senders> {
    const mail = await this.mail.show();
    const usesMailbox = mail === null && this.mail.mailbox !== undefined;
    return { mail, xmpp: this.xmpp.show(), sms: this.sms.show(), ...(usesMailbox && { usesMailbox }) };
  }

  async send(delivery: ClaimedDelivery): Promise<Outcome> {
    const destination = destinationOf(delivery.subscription);
    const priority = priorityOf(delivery.message as unknown as AlertContent);
    const send = () => this.#send(delivery);
    const outcome = await (destination ? this.pacer.run(destination, priority, send) : send());
    const mayPass = outcome.kind === "failed" && MAY_PASS.has(outcome.status ?? 0);
    return mayPass ? { kind: "retry", reply: outcome.reply } : outcome;
  }

  /** The test of an address's credentials, if there is one that sends no message. */
  checkOf(subscription: AlertSubscription): (() => Promise<Outcome>) | undefined {
    const { channel, address } = subscription;
    const check = channel === "alertmanager" ? () => this.alertmanager.check(subscription) : messengerCheckOf(channel);
    const destination = destinationOf(subscription);
    return check && destination && (() => this.pacer.run(destination, "alert", () => check(address)));
  }

  close(): void {
    this.mail.close();
    this.xmpp.close();
  }

  async #send(delivery: ClaimedDelivery): Promise<Outcome> {
    const { subscription, message, attempts, createdAt, id } = delivery;
    const { basis: _, ...content } = (this.#parts.pseudonyms ?? VERBATIM).conceal(message as unknown as AlertContent);
    const { incident } = content;
    // Parts come from requests, so neutralize characters that could reorder or hide text.
    const subject = inert(content.subject);
    const { channel, address: to } = subscription;
    const lateMinutes =
      attempts > 1 || delivery.lastReply ? Math.round((Date.now() - createdAt.getTime()) / 60_000) : 0;
    const late = lateMinutes > 0 ? `\n(delayed by ${lateMinutes} min)\n` : "";
    const text = inert(content.text) + late;
    const layout = layoutOf(content, text, this.#parts.clusterName, this.#parts.console.url);
    const messenger = MESSENGERS.find((each) => each === channel);
    if (messenger) return sendToMessenger(messenger, to, { id, layout, ...chatText({ subject, text }) });
    switch (channel) {
      case "webhook": {
        const key = deriveWebhookKey(this.#parts.webhookKey, subscription.id);
        return postWebhook(to, key, { deliveryId: id, subscriptionId: subscription.id, ...content });
      }
      case "alertmanager":
        return this.alertmanager.send(delivery);
      case "xmpp": {
        const order = incident && incident.stage !== "over" ? `\nOr reply: ack R-${incident.id}\n` : "";
        return this.xmpp.send({ id, to, text: plainMessage(chatText({ subject, text: text + order }), XMPP_TEXT_MAX) });
      }
      case "sms": {
        // The shortest link, because an SMS has few characters.
        const link = incident && `${this.#parts.console.url}/incidents/${incident.id}`;
        return this.sms.send({ id, to, text: smsText(content.purpose === "verification" ? text : subject, link) });
      }
      default:
        return this.#sendMail(subscription.id, { id, to, subject, text }, content, layout);
    }
  }

  #sendMail(
    subscriptionId: string,
    mail: { readonly id: string; readonly to: string; readonly subject: string; readonly text: string },
    content: AlertContent,
    layout: Layout,
  ): Promise<Outcome> {
    const { purpose, incident } = content;
    const { console, webhookKey } = this.#parts;
    const link = unsubscribeUrl(console.url, webhookKey, subscriptionId);
    const headers = purpose === "verification" ? undefined : unsubscribeHeaders(link);
    const thread = incident === undefined ? undefined : `incident-${incident.id}`;
    const links = [...(layout.links ?? []), ...(headers ? [{ label: "Unsubscribe", url: link }] : [])];
    const html = mailHtml({ ...layout, links });
    return this.mail.send({ ...mail, html, layout, thread, headers }, priorityOf(content), undefined, (reply) =>
      reply.replace(/\S+@\S+/g, "…"),
    );
  }
}

/** The outbox claims in the same order. */
function priorityOf({ incident, event, direct }: AlertContent): Priority {
  if (direct) return direct.isResolved ? "alert" : "critical";
  return (incident ?? event)?.severity === "critical" && incident?.stage !== "over" ? "critical" : "alert";
}

/** Undefined for mail, which the mail server's sender paces for all who use it. */
function destinationOf({ channel, address }: AlertSubscription): Destination | undefined {
  if (channel === "email") return undefined;
  if (channel === "webhook" || channel === "alertmanager") return { kind: "http", name: address };
  return { kind: "chat", name: channel === "sms" ? channel : address };
}
