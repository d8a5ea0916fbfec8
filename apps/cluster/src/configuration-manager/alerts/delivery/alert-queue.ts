/**
 * Moves feed events into the alert outbox. Events are grouped into incidents (packages/protocol, incident-groups).
 * Their notifications are queued in the same transaction that advances the feed cursor. Subscribers to specific event
 * kinds get each such event instead.
 */
import { randomUUID } from "node:crypto";
import type { NewDelivery } from "@redoubt/database";
import { type GroupNotice, type IncidentGroup, IncidentGrouping, resolvedAtOf, type Silence } from "@redoubt/protocol";
import type { FeedEvent } from "@redoubt/shared";
import type { BaseParts } from "../../links/base-parts.ts";
import type { AlertContent } from "./alert-deliverer.ts";
import { alertText, incidentContent } from "./alert-text.ts";
import { follows, isSevereEnough, matches } from "./decisions/owed.ts";
import type { Subscriber, Subscribers } from "./subscribers/subscribers.ts";
import { WakeLoop } from "@redoubt/delivery";
import { messageOf } from "../../../archive/file-errors.ts";

export const CURSOR = "alerts.through";
const BATCH_MAX = 500;
const RETRY_MS = 5_000;
/** The clock may be set meanwhile. */
const WAIT_MAX_MS = 60_000;

export interface AlertQueueParts extends BaseParts<"log" | "database" | "feed"> {
  readonly subscribers: Subscribers;
  readonly clusterName: string;
  readonly console: { readonly url: string };
  readonly silence: Silence;
  readonly hasSeveralMachines: () => boolean;
  /** Called when deliveries have been queued. */
  readonly onQueued: () => void;
}

interface Batch {
  readonly notices: readonly GroupNotice[];
  readonly changed: ReadonlySet<IncidentGroup>;
  readonly deliveries: readonly NewDelivery[];
}

export class AlertQueue {
  readonly #parts: AlertQueueParts;
  #unsubscribe: (() => void) | undefined;
  /** Undefined until loaded, and again after a failed save. */
  #grouping: IncidentGrouping | undefined;
  #through = 0;
  readonly #loop = new WakeLoop(() => this.#read());

  constructor(parts: AlertQueueParts) {
    this.#parts = parts;
  }

  /** Resumes after the last event that was read. */
  open(through: number): void {
    this.#through = through;
    this.#unsubscribe = this.#parts.feed.subscribe(() => this.#loop.wake());
    this.#loop.wake();
  }

  close(): void {
    this.#unsubscribe?.();
    this.#loop.close();
  }

  /** The conditions that keep incidents open; undefined while the incidents cannot be read. */
  get awaited(): string[] | undefined {
    return this.#grouping?.open.flatMap(({ holds }) => holds);
  }

  /** Sends the alerts that a silence suppressed, if they are still open. */
  notifySilenced(): void {
    this.#grouping?.endSilences(Date.now());
    this.#loop.wake();
  }

  /** Resolves with the time until an incident is due. */
  async #read(): Promise<number | undefined> {
    const { feed, log } = this.#parts;
    try {
      const { completeUntilMs } = feed;
      const events = await feed.since(this.#through, BATCH_MAX);
      await this.#advance(events, completeUntilMs);
      if (events.length > 0) this.#loop.wake();
      const nextAtMs = this.#grouping?.nextAtMs ?? null;
      return nextAtMs === null ? undefined : Math.min(WAIT_MAX_MS, Math.max(10, nextAtMs - feed.completeUntilMs));
    } catch (error) {
      this.#grouping = undefined;
      if (!this.#loop.isClosed) log.warn({ error: messageOf(error) }, "alerts could not be queued; retrying");
      return RETRY_MS;
    }
  }

  /** With no events, this only advances time, and never past an event that is unread and may belong in a message. */
  async #advance(events: readonly FeedEvent[], untilMs: number): Promise<void> {
    const { database, onQueued } = this.#parts;
    this.#grouping ??= await this.#readGrouping();
    const subscriptions = await this.#parts.subscribers.active();
    const now = new Date();
    const { notices, changed, deliveries } = this.#group(this.#grouping, events, subscriptions, now, untilMs);
    const through = events.at(-1)?.number ?? this.#through;
    if (through === this.#through && changed.size === 0) return;
    const groups = [...changed];
    const progress = {
      saved: groups.filter(({ partOf }) => partOf === null).map(toSaved),
      removed: groups.flatMap(({ id, partOf }) => (partOf === null ? [] : [id])),
      deliveries,
      cursor: { key: CURSOR, value: through },
    };
    await database.persistently((store) => store.incidentGroups.advance(progress, now));
    this.#through = through;
    if (deliveries.length > 0) onQueued();
    if (notices.length > 0)
      this.#parts.log.info({ incidents: notices.map(({ key }) => key) }, "subscribers were notified");
  }

  async #readGrouping(): Promise<IncidentGrouping> {
    const rows = await this.#parts.database.persistently((store) => store.incidentGroups.unfinished());
    const open = rows.map(({ state }) => state as unknown as IncidentGroup);
    return new IncidentGrouping(open, this.#parts.hasSeveralMachines);
  }

  #group(
    grouping: IncidentGrouping,
    events: readonly FeedEvent[],
    subscriptions: readonly Subscriber[],
    now: Date,
    untilMs: number,
  ): Batch {
    const notices: GroupNotice[] = [];
    const changed = new Set<IncidentGroup>();
    const deliveries: NewDelivery[] = [];
    const note = (step: ReturnType<IncidentGrouping["pass"]>): void => {
      notices.push(...step.notices);
      for (const group of step.changed) changed.add(group);
      for (const notice of step.notices) deliveries.push(...this.#noticeDeliveries(notice, subscriptions, now));
    };
    const { silence } = this.#parts;
    for (const event of events) {
      note(grouping.take(event, Date.parse(event.at), silence));
      deliveries.push(...this.#eventDeliveries(event, subscriptions, now));
    }
    if (events.length === 0) note(grouping.pass(untilMs, silence));
    return { notices, changed, deliveries };
  }

  #noticeDeliveries(notice: GroupNotice, subscriptions: readonly Subscriber[], now: Date): NewDelivery[] {
    const { clusterName, console } = this.#parts;
    const { group, stage, key } = notice;
    const content = incidentContent(notice, clusterName, console.url);
    return subscriptions
      .filter((subscription) => follows(subscription, group) && isSevereEnough(subscription, group.severity))
      .map(({ id, afterMinutes }) => {
        const delayMs = stage === "over" ? 0 : afterMinutes * 60_000;
        const message = { ...content, basis: { isLate: delayMs > 0 } };
        return incidentDelivery(id, `incident:${key}`, message, now, new Date(now.getTime() + delayMs));
      });
  }

  #eventDeliveries(event: FeedEvent, subscriptions: readonly Subscriber[], now: Date): NewDelivery[] {
    const { clusterName, console } = this.#parts;
    const wanted = subscriptions.filter((subscription) => matches(subscription, event));
    if (wanted.length === 0) return [];
    const { subject, text } = alertText(event, clusterName, console.url);
    const message = { purpose: "event", subject, text, event } satisfies AlertContent;
    return wanted.map((subscription) => ({
      id: randomUUID(),
      subscriptionId: subscription.id,
      purpose: "event",
      eventNumber: event.number,
      dedupeKey: `${subscription.id}:${event.number}`,
      subject,
      message,
      notBefore: now,
      createdAt: now,
    }));
  }
}

function toSaved(group: IncidentGroup) {
  const resolvedAtMs = resolvedAtOf(group);
  const closedAt = resolvedAtMs === null ? null : new Date(resolvedAtMs);
  return { id: group.id, state: group, openedAt: new Date(group.openedAtMs), closedAt };
}

/** @param key identifies the message among those of the subscription */
export function incidentDelivery(
  subscriptionId: string,
  key: string,
  message: AlertContent,
  createdAt: Date,
  notBefore: Date,
): NewDelivery {
  const { subject, event, incident } = message;
  const about = { eventNumber: event?.number ?? null, ...(incident && { incidentId: incident.id }) };
  const dedupeKey = `${subscriptionId}:${key}`;
  return {
    id: randomUUID(),
    subscriptionId,
    purpose: "event",
    ...about,
    dedupeKey,
    subject,
    message,
    notBefore,
    createdAt,
  };
}
