/**
 * Sends critical incidents straight from memory while the manager's database, and so the outbox, cannot be written. Subscriptions are
 * cached for this. Once the database is back, the incidents are recorded and alerted as usual, but nobody is alerted of the database
 * itself twice.
 */
import { randomUUID } from "node:crypto";
import type { AlertSubscription, ClaimedDelivery } from "@redoubt/database";
import { replyCode } from "@redoubt/delivery";
import { type IncidentFact, subjectLine, topicsOfKind } from "@redoubt/protocol";
import { withReadableTimes } from "@redoubt/shared";
import type { Logger } from "pino";
import type { DatabaseState } from "../../overview/resources/databases.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { AlertContent } from "./alert-deliverer.ts";
import type { AlertSenders } from "./alert-senders.ts";
import { receiverOf, type Subscribers } from "./subscribers/subscribers.ts";

const REFRESH_MS = 60_000;
/** An incident this recent may not have reached the outbox before the database failed. */
const RECENT_MS = 30_000;
/** Between two messages to one subscriber, and before a retry. */
const PAUSE_MS = 15_000;
/** Alertmanager forgets an alert that is not repeated. */
const ALERTMANAGER_REPEAT_MS = 60_000;
const INCIDENTS_MAX = 50;
const DATABASE_KEY = "database-down:manager";

export interface DirectAlertParts {
  readonly database: Pick<ManagerDatabase, "store">;
  /** The subscriptions in this host's record of the database, which outlasts a restart and a wrong database. */
  readonly recorded?: (() => readonly AlertSubscription[] | undefined) | undefined;
  readonly senders: Pick<AlertSenders, "send">;
  readonly subscribers: Pick<Subscribers, "wants">;
  readonly isSilenced: (fact: IncidentFact) => boolean;
  readonly clusterName: string;
  readonly log: Pick<Logger, "warn">;
}

interface Recipient {
  /** Keys of the incidents that it has received. */
  readonly received: Set<string>;
  lastAt: number;
  sending: Promise<void> | undefined;
  /** The outbox has the incident now, and will report its end. */
  isHandedOver: boolean;
}

export class DirectAlerts {
  readonly #parts: DirectAlertParts;
  readonly #incidents = new Map<string, { readonly fact: IncidentFact; readonly at: number }>();
  /** By receiver, so that one address gets one copy. */
  readonly #recipients = new Map<string, Recipient>();
  #subscriptions: readonly AlertSubscription[] = [];
  #refreshedAt = 0;
  #failure: { readonly id: string; readonly since: number } | undefined;

  constructor(parts: DirectAlertParts) {
    this.#parts = parts;
  }

  /** Reads the subscriptions again. The cached ones stay if that fails. */
  async refresh(): Promise<void> {
    this.#subscribe(await this.#parts.database.store?.subscriptions.active().catch(() => undefined));
  }

  #subscribe(active: readonly AlertSubscription[] | undefined): void {
    this.#subscriptions = active?.filter(({ events }) => events.length === 0) ?? this.#subscriptions;
  }

  reported(fact: IncidentFact, now = Date.now()): void {
    if (fact.severity === "critical" && this.#incidents.size < INCIDENTS_MAX)
      this.#incidents.set(fact.key, { fact, at: now });
  }

  closed(key: string): void {
    this.#incidents.delete(key);
  }

  /** To be called once a second. */
  poll(database: DatabaseState, now: number): void {
    if (database === "down") {
      if (this.#failure === undefined) this.#subscribe(this.#parts.recorded?.());
      this.#failure ??= { id: randomUUID(), since: now };
      for (const subscription of this.#subscriptions) this.#notify(subscription, this.#failure, now);
      return;
    }
    if (this.#failure !== undefined && database === "up") this.#resolve(this.#failure.id, now);
    for (const [key, { at }] of this.#incidents)
      if (key !== DATABASE_KEY && now - at > RECENT_MS) this.#incidents.delete(key);
    if (Math.abs(now - this.#refreshedAt) < REFRESH_MS) return;
    this.#refreshedAt = now;
    void this.refresh();
  }

  /** True if this message of the outbox would repeat the direct alert about the database. Alertmanager needs both. */
  async hasSent({ subscription, message }: Pick<ClaimedDelivery, "subscription" | "message">): Promise<boolean> {
    const { incident } = message as unknown as AlertContent;
    const recipient = this.#recipients.get(receiverOf(subscription));
    const title = this.#incidents.get(DATABASE_KEY)?.fact.title;
    if (!recipient || subscription.channel === "alertmanager") return false;
    if (incident?.title !== `${title}.` || incident.stage === "over") return false;
    await recipient.sending;
    recipient.isHandedOver = true;
    const isReceived = recipient.received.has(DATABASE_KEY);
    recipient.received.add(DATABASE_KEY);
    return isReceived;
  }

  #notify(subscription: AlertSubscription, failure: { id: string; since: number }, now: number): void {
    const recipient = this.#recipients.get(receiverOf(subscription)) ?? {
      received: new Set(),
      lastAt: 0,
      sending: undefined,
      isHandedOver: false,
    };
    this.#recipients.set(receiverOf(subscription), recipient);
    if (recipient.sending || now - recipient.lastAt < PAUSE_MS) return;
    if (now - failure.since < subscription.afterMinutes * 60_000) return;
    const facts = [...this.#incidents.values()]
      .map(({ fact }) => fact)
      .filter(({ kind }) => this.#parts.subscribers.wants(subscription, topicsOfKind(kind)))
      .filter((fact) => !this.#parts.isSilenced(fact));
    const isRepeated = subscription.channel === "alertmanager" && now - recipient.lastAt >= ALERTMANAGER_REPEAT_MS;
    const headline = facts.find(({ key }) => !recipient.received.has(key)) ?? (isRepeated ? facts[0] : undefined);
    if (headline === undefined) return;
    const lines = [
      ...[...new Set([headline, ...facts])].map(({ title, detail }) =>
        detail === undefined ? `${title}.` : `${title}: ${detail}`,
      ),
      "",
      "The manager cannot write to its database, so these incidents are not recorded yet. Run redoubt status --check.",
    ];
    recipient.lastAt = now;
    const subject = subjectLine("critical", headline.title);
    recipient.sending = this.#send(subscription, subject, lines, { id: failure.id, isResolved: false }, now).then(
      (isSent) => {
        recipient.sending = undefined;
        if (isSent) for (const { key } of facts) recipient.received.add(key);
      },
    );
  }

  #resolve(id: string, now: number): void {
    const title = "The manager's database accepts writes again";
    const subject = subjectLine("resolved", title);
    const lines = [
      `${title}.`,
      "Regular alerts resume. Incidents from the meantime are reported again, with their current state.",
    ];
    for (const subscription of this.#subscriptions) {
      const recipient = this.#recipients.get(receiverOf(subscription));
      if (!this.#parts.subscribers.wants(subscription, [])) continue;
      this.#recipients.delete(receiverOf(subscription));
      if (recipient?.received.size && !recipient.isHandedOver)
        void this.#send(subscription, subject, lines, { id, isResolved: true }, now);
    }
    this.#recipients.clear();
    this.#failure = undefined;
  }

  async #send(
    subscription: AlertSubscription,
    subject: string,
    lines: readonly string[],
    direct: NonNullable<AlertContent["direct"]>,
    now: number,
  ): Promise<boolean> {
    const { senders, clusterName, log } = this.#parts;
    const text = [...lines.map(withReadableTimes), "", `cluster: ${clusterName}`, ""].join("\n");
    const message = { purpose: "event", subject, text, direct } satisfies AlertContent;
    const delivery: Partial<ClaimedDelivery> = {
      id: randomUUID(),
      subscription,
      message,
      attempts: 1,
      incidentId: null,
      createdAt: new Date(now),
    };
    const outcome = await senders
      .send(delivery as ClaimedDelivery)
      .catch((error: unknown) => ({ kind: "retry", reply: String(error) }));
    if (outcome.kind !== "sent")
      log.warn({ channel: subscription.channel, reply: replyCode(outcome.reply) }, "a direct alert was not delivered");
    return outcome.kind === "sent";
  }
}
