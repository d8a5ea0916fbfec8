/** The alerts' side of the delivery loop: claims due deliveries, sends them, and records the receiving server's response. */
import { type ClaimedDelivery, type DeliveryOutcome, NOT_RETRIED } from "@redoubt/database";
import { ALERT_RETRIES, DeliveryLoop, type Outcome, replyCode, retryDelayMs } from "@redoubt/delivery";
import type { FeedEvent, FeedSeverity } from "@redoubt/shared";
import { messageOf } from "../../../archive/file-errors.ts";
import { withTimeout } from "../../../runtime/async/promises.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { AlertSenders } from "./alert-senders.ts";
import type { DeadChannels } from "./dead-channels.ts";
import { COPY_REPLY, type Decision, type DeliveryGate, wasAttempted } from "./decisions/delivery-gate.ts";
import type { Basis } from "./decisions/owed.ts";

/** An outbox message. E-mail uses the subject and text; a webhook gets all fields but `basis`. */
export type AlertContent = {
  readonly purpose: "verification" | "test" | "event";
  readonly subject: string;
  readonly text: string;
  readonly code?: string;
  readonly signingKey?: string;
  readonly event?: FeedEvent;
  readonly incident?: AlertedIncident;
  /** Set by the outbox when the message had failed and is sent again after the channel has recovered. */
  readonly resent?: true;
  /** Counts the reminders of a critical incident that nobody has acknowledged, from 1. */
  readonly repeat?: number;
  /** A critical alert that bypassed the outbox. Its messages share the id. */
  readonly direct?: { readonly id: string; readonly isResolved: boolean };
  readonly basis?: Basis;
};

export interface AlertedIncident {
  readonly id: string;
  readonly stage: "opened" | "worse" | "over";
  readonly severity: FeedSeverity;
  readonly title: string;
  /** Of its requests or occurrences. */
  readonly count: number;
  /** The action required of the reader, if any. */
  readonly asks: string | null;
  /** The console page. */
  readonly path: string;
  readonly causes: readonly { readonly number: number; readonly at: string; readonly text: string }[];
}

export interface DelivererParts extends BaseParts<"log" | "database" | "feed"> {
  readonly senders: AlertSenders;
  readonly channels: DeadChannels;
  readonly gate: DeliveryGate;
  /** Whether the subscriber got this message while the outbox was unavailable. */
  readonly wasSentDirectly?: (delivery: ClaimedDelivery) => Promise<boolean>;
}

const SENDING_MAX = 64;
/** A claim expires after this long unless the sender renews it. */
const CLAIM_MS = 60_000;
const KEEP_MS = CLAIM_MS / 4;
/** How long a manager that is shutting down waits for responses. */
const END_MS = 2_000;
/** Failed attempts before the subscription is flagged and others are alerted: two and a half minutes. */
const DEAD_ATTEMPTS = 6;
const POLL_MS = 30_000;
/** An XMPP server reports that it cannot reach another one only after its own timeout, usually 90 s. */
const BOUNCE_WINDOW_MS = 150_000;

const claimEnd = (): Date => new Date(Date.now() + CLAIM_MS);

export class AlertDeliverer {
  readonly #parts: DelivererParts;
  readonly #name = `manager-${process.pid}`;
  readonly #loop = new DeliveryLoop<ClaimedDelivery>({
    takeDue: () => this.#claim(),
    attempt: async (delivery) => void (await this.#deliver(delivery).catch((error: unknown) => this.#waits(error))),
    onProblem: (error) => error !== undefined && this.#waits(error),
  });
  /** XMPP subscriptions that count as healthy unless a message bounces before the timer ends. */
  readonly #unconfirmed = new Map<string, NodeJS.Timeout>();
  #keeping: NodeJS.Timeout | undefined;

  constructor(parts: DelivererParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#keeping = setInterval(() => void this.#keepClaims(), KEEP_MS);
    this.wake();
  }

  /** Stops sending. Resolves when the sends in progress are recorded, or after a timeout. */
  async close(): Promise<void> {
    this.#loop.close();
    await withTimeout(Promise.all(this.#loop.underWay.values()), END_MS, []);
    clearInterval(this.#keeping);
    for (const timer of this.#unconfirmed.values()) clearTimeout(timer);
  }

  /** Records a failed attempt for an XMPP message that counted as sent but then bounced. */
  async bounced(deliveryId: string, attempt: Outcome): Promise<void> {
    try {
      await this.#loop.underWay.get(deliveryId);
      const delivery = await this.#parts.database.persistently((store) =>
        store.outbox.reclaim(deliveryId, "xmpp", this.#name, claimEnd()),
      );
      if (delivery === null) return;
      await this.#record(delivery, { ...attempt, reply: `bounced: ${attempt.reply}` });
      this.wake();
    } catch (error) {
      this.#waits(error);
    }
  }

  /** Signals that there is something to send. */
  wake(): void {
    this.#loop.wake();
  }

  /** The due deliveries, or the time until the next one. */
  async #claim(): Promise<ClaimedDelivery[] | number> {
    const { database } = this.#parts;
    const capacity = SENDING_MAX - this.#loop.underWay.size;
    if (capacity <= 0) return POLL_MS;
    const claimed = await database.persistently(({ outbox }) =>
      outbox.claim(this.#name, capacity, new Date(), claimEnd()),
    );
    if (claimed.length > 0) return claimed;
    const due = await database.persistently(({ outbox }) => outbox.nextDue());
    return due === null ? POLL_MS : Math.min(POLL_MS, Math.max(100, due.getTime() - Date.now()));
  }

  async #keepClaims(): Promise<void> {
    const ids = [...this.#loop.underWay.keys()];
    if (ids.length === 0) return;
    await this.#parts.database
      .persistently((store) => store.outbox.keep(this.#name, ids, claimEnd()))
      .catch((error: unknown) => this.#waits(error));
  }

  #waits(error: unknown): void {
    if (!this.#loop.isClosed)
      this.#parts.log.warn({ error: messageOf(error) }, "the alert outbox is unavailable; retrying");
  }

  #deliver(delivery: ClaimedDelivery): Promise<void> {
    if (delivery.purpose !== "event") return this.#attempt(delivery);
    return this.#parts.gate.pass(delivery, (decision) => this.#act(delivery, decision));
  }

  async #act(delivery: ClaimedDelivery, decision: Decision): Promise<void> {
    const { database } = this.#parts;
    const { id } = delivery;
    if (decision.action === "wait")
      return database.persistently(({ outbox }) => outbox.postpone(id, this.#name, decision.until));
    if (decision.action === "drop")
      return wasAttempted(delivery)
        ? this.#complete(delivery, { kind: "failed", reply: NOT_RETRIED + decision.reason })
        : database.persistently(({ outbox }) => outbox.drop(id, this.#name));
    const { action, message } = decision;
    if (message) await database.persistently(({ outbox }) => outbox.rewrite(id, this.#name, message));
    if (action === "copy") return this.#complete(delivery, { kind: "sent", reply: COPY_REPLY });
    return this.#attempt({ ...delivery, message: (message ?? delivery.message) as ClaimedDelivery["message"] });
  }

  async #attempt(delivery: ClaimedDelivery): Promise<void> {
    if (await this.#parts.wasSentDirectly?.(delivery))
      await this.#complete(delivery, { kind: "sent", reply: "sent directly, while the database was unavailable" });
    else await this.#record(delivery, await this.#parts.senders.send(delivery));
  }

  /** Test messages and verification codes take this path too, so their results hold for real alerts. */
  async #record(delivery: ClaimedDelivery, attempt: Outcome): Promise<void> {
    const { subscription, attempts, purpose } = delivery;
    const { database, channels } = this.#parts;
    const outcome = outcomeOf(attempt, attempts);
    if (outcome.kind === "retry" && outcome.isThrottled) return this.#complete(delivery, outcome);
    if (outcome.kind !== "sent") {
      clearTimeout(this.#unconfirmed.get(subscription.id));
      this.#unconfirmed.delete(subscription.id);
      if (outcome.kind === "failed" || attempts >= DEAD_ATTEMPTS) await channels.failed(subscription, outcome.reply);
    } else {
      if (purpose === "test")
        await database.persistently((store) => store.outbox.retryNow({ id: subscription.id }, new Date()));
      if (subscription.channel === "xmpp") this.#confirmLater(subscription.id);
      else await channels.succeeded(subscription.id);
    }
    await this.#complete(delivery, outcome);
  }

  /** Otherwise every retry would close the incident about the channel, and every bounce would open a new one. */
  #confirmLater(subscriptionId: string): void {
    if (this.#loop.isClosed || this.#unconfirmed.has(subscriptionId)) return;
    const confirm = (): void => {
      this.#unconfirmed.delete(subscriptionId);
      this.#parts.channels.succeeded(subscriptionId).then(
        () => this.wake(),
        (error: unknown) => this.#waits(error),
      );
    };
    this.#unconfirmed.set(subscriptionId, setTimeout(confirm, BOUNCE_WINDOW_MS));
  }

  async #complete(delivery: ClaimedDelivery, outcome: DeliveryOutcome): Promise<void> {
    const { database, feed } = this.#parts;
    await database.persistently((store) => store.outbox.complete(delivery.id, this.#name, outcome, new Date()));
    if (outcome.kind === "retry" && outcome.isDeferred) return;
    void feed.record({
      kind: "alert.delivery",
      severity: outcome.kind === "failed" ? "warning" : "info",
      deliveryId: delivery.id,
      subscriptionId: delivery.subscriptionId,
      channel: delivery.subscription.channel,
      state: outcome.kind === "sent" ? "sent" : outcome.kind === "retry" ? "delayed" : "failed",
      detail: replyCode(outcome.reply).slice(0, 500),
    });
  }
}

function outcomeOf(attempt: Outcome, attempts: number): DeliveryOutcome {
  if (attempt.kind === "sent") return { kind: "sent", reply: attempt.reply };
  if (attempt.kind === "failed") return { kind: "failed", reply: attempt.reply };
  const delayMs = retryDelayMs(ALERT_RETRIES, attempts - 1, attempt);
  if (delayMs === undefined) return { kind: "failed", reply: `given up after ${attempts} attempts: ${attempt.reply}` };
  return { ...attempt, nextAttemptAt: new Date(Date.now() + delayMs) };
}
