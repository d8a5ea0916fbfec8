/**
 * Sends critical incidents straight from memory while the manager's database, and so the outbox, cannot be written. Subscriptions are
 * cached for this. Once the database is back, the incidents are recorded and alerted as usual.
 */
import { randomUUID } from "node:crypto";
import type { AlertSubscription, ClaimedDelivery } from "@redoubt/database";
import { type IncidentFact, subjectLine } from "@redoubt/protocol";
import type { Logger } from "pino";
import type { ManagerDatabase } from "../storage/database.ts";
import type { AlertContent } from "./alert-deliverer.ts";
import type { AlertSenders } from "./alert-senders.ts";

const REFRESH_MS = 60_000;
/** An incident this recent may not have reached the outbox before the database failed. */
const RECENT_MS = 30_000;
/** Between two messages to one subscriber, and before a retry. */
const PAUSE_MS = 15_000;
/** Alertmanager forgets an alert that is not repeated. */
const ALERTMANAGER_REPEAT_MS = 60_000;
const INCIDENTS_MAX = 50;

export interface DirectAlertParts {
  readonly database: Pick<ManagerDatabase, "store">;
  readonly senders: Pick<AlertSenders, "send">;
  readonly isSilenced: (subjects: readonly string[]) => boolean;
  readonly clusterName: string;
  readonly log: Pick<Logger, "warn">;
}

interface Recipient {
  /** Keys of the incidents that it has received. */
  readonly received: Set<string>;
  lastAt: number;
  isSending: boolean;
}

export class DirectAlerts {
  readonly #parts: DirectAlertParts;
  readonly #incidents = new Map<string, { readonly fact: IncidentFact; readonly at: number }>();
  readonly #recipients = new Map<string, Recipient>();
  #subscriptions: readonly AlertSubscription[] = [];
  #refreshedAt = 0;
  #failure: { readonly id: string; readonly since: number } | undefined;

  constructor(parts: DirectAlertParts) {
    this.#parts = parts;
  }

  /** Reads the subscriptions again. The cached ones stay if that fails. */
  async refresh(): Promise<void> {
    const active = await this.#parts.database.store?.subscriptions.active().catch(() => undefined);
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
  poll(isDatabaseDown: boolean, now: number): void {
    if (isDatabaseDown) {
      this.#failure ??= { id: randomUUID(), since: now };
      for (const subscription of this.#subscriptions) void this.#notify(subscription, this.#failure, now);
      return;
    }
    if (this.#failure !== undefined) this.#resolve(this.#failure.id, now);
    for (const [key, { at }] of this.#incidents) if (now - at > RECENT_MS) this.#incidents.delete(key);
    if (Math.abs(now - this.#refreshedAt) < REFRESH_MS) return;
    this.#refreshedAt = now;
    void this.refresh();
  }

  async #notify(subscription: AlertSubscription, failure: { id: string; since: number }, now: number): Promise<void> {
    const recipient = this.#recipients.get(subscription.id) ?? { received: new Set(), lastAt: 0, isSending: false };
    this.#recipients.set(subscription.id, recipient);
    if (recipient.isSending || now - recipient.lastAt < PAUSE_MS) return;
    if (now - failure.since < subscription.afterMinutes * 60_000) return;
    const facts = [...this.#incidents.values()]
      .map(({ fact }) => fact)
      .filter(({ subject, node }) => !this.#parts.isSilenced(node === undefined ? [subject] : [subject, node]));
    const isRepeated = subscription.channel === "alertmanager" && now - recipient.lastAt >= ALERTMANAGER_REPEAT_MS;
    const headline = facts.find(({ key }) => !recipient.received.has(key)) ?? (isRepeated ? facts[0] : undefined);
    if (headline === undefined) return;
    const lines = [
      ...facts.map(({ title, detail }) => (detail === undefined ? `${title}.` : `${title}: ${detail}`)),
      "",
      "The manager cannot write to its database, so these incidents are not recorded yet. Run redoubt status --check.",
    ];
    recipient.lastAt = now;
    recipient.isSending = true;
    const subject = subjectLine("critical", headline.title);
    const isSent = await this.#send(subscription, subject, lines, { id: failure.id, isResolved: false }, now);
    recipient.isSending = false;
    if (isSent) for (const { key } of facts) recipient.received.add(key);
  }

  #resolve(id: string, now: number): void {
    const subject = subjectLine("resolved", "The manager's database accepts writes again");
    const lines = ["Regular alerts resume. Incidents from the meantime are reported again, with their current state."];
    for (const subscription of this.#subscriptions)
      if (this.#recipients.get(subscription.id)?.received.size)
        void this.#send(subscription, subject, lines, { id, isResolved: true }, now);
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
    const text = [...lines, "", `cluster: ${clusterName}`, ""].join("\n");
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
      log.warn({ channel: subscription.channel, reply: outcome.reply }, "a direct alert was not delivered");
    return outcome.kind === "sent";
  }
}
