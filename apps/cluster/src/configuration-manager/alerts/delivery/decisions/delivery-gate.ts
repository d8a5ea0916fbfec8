/**
 * Decides each attempt of an alert from the present state of its subscription, its incident, the silences and what the address has
 * received. A queued message is only a reminder to look. What is dropped here and is wanted again later is queued by the follow-ups.
 */
import type { ClaimedDelivery, IncidentDelivery, IncidentGroupRow } from "@redoubt/database";
import { findingKey, type IncidentGroup, newsOf, type Silence } from "@redoubt/protocol";
import type { BaseParts } from "../../../links/base-parts.ts";
import type { AlertContent } from "../alert-deliverer.ts";
import { incidentContent } from "../alert-text.ts";
import {
  awaitsAnnouncement,
  follows,
  incidentOf,
  isSent,
  isSettled,
  isSevereEnough,
  matches,
  owedTo,
  repeatable,
  toldBy,
} from "./owed.ts";
import { receiverOf, type Subscriber, type Subscribers } from "../subscribers/subscribers.ts";

export const COPY_REPLY = "sent once, through another subscription of this address";
/** How often a postponed escalation checks whether its problem has returned. */
const RECURRENCE_CHECK_MS = 2_000;

export type Decision =
  /** `copy`: the address has it through another subscription. `message` replaces the queued one. */
  | { readonly action: "send" | "copy"; readonly message?: AlertContent }
  | { readonly action: "wait"; readonly until: Date }
  | { readonly action: "drop"; readonly reason: string };

interface GateParts extends BaseParts<"database"> {
  readonly subscribers: Subscribers;
  readonly clusterName: string;
  readonly console: { readonly url: string };
  readonly silence: Silence;
}

interface Present {
  readonly delivery: ClaimedDelivery;
  readonly message: AlertContent;
  readonly subscriber: Subscriber;
  readonly row: IncidentGroupRow;
  readonly group: IncidentGroup;
  /** The incident's other messages to this subscription, and to all subscriptions of its address. */
  readonly own: readonly IncidentDelivery[];
  readonly shared: readonly IncidentDelivery[];
}

const drop = (reason: string): Decision => ({ action: "drop", reason });
const UNWANTED = drop("it is silenced, or the subscription does not ask for it");
const isOver = (delivery: IncidentDelivery): boolean => isSent(delivery) && incidentOf(delivery).stage === "over";

/** The receiver may have seen it. */
export const wasAttempted = ({ attempts, attemptLog }: ClaimedDelivery): boolean =>
  attempts > 1 || (Array.isArray(attemptLog) && attemptLog.length > 0);

export class DeliveryGate {
  readonly #parts: GateParts;
  /** The last turn under way, by receiver and incident or event. */
  readonly #turns = new Map<string, Promise<void>>();

  constructor(parts: GateParts) {
    this.#parts = parts;
  }

  /**
   * Each subscription of an address has its own copy of a message, with its own delay, and the first one that is accepted counts.
   * @param act resolves when the outcome is recorded
   */
  async pass(delivery: ClaimedDelivery, act: (decision: Decision) => Promise<void>): Promise<void> {
    const { subscription, incidentId, eventNumber, id } = delivery;
    const key = `${receiverOf(subscription)} ${incidentId ?? `event ${eventNumber ?? id}`}`;
    const run = async () => act(await this.#decide(delivery));
    const own = (this.#turns.get(key) ?? Promise.resolve()).then(run, run);
    this.#turns.set(key, own);
    await own.finally(() => this.#turns.get(key) === own && this.#turns.delete(key));
  }

  /** Whether an alert that is firing at an Alertmanager would still be sent to it. */
  async isWanted(subscriber: Subscriber, incidentId: bigint): Promise<boolean> {
    const row = await this.#parts.database.persistently((store) => store.incidentGroups.get(String(incidentId)));
    return (
      row !== null && owedTo(subscriber, row.state as unknown as IncidentGroup, null, this.#parts.silence) !== null
    );
  }

  async #decide(delivery: ClaimedDelivery): Promise<Decision> {
    const { database, subscribers } = this.#parts;
    const { id, incidentId, subscriptionId } = delivery;
    const message = delivery.message as unknown as AlertContent;
    const subscriber = await subscribers.ifActive(subscriptionId);
    if (subscriber === undefined) return drop("the subscription is paused or removed");
    const isShared = receiverOf(subscriber) !== subscriptionId;
    if (incidentId === null) {
      if (message.event && !matches(subscriber, message.event)) return UNWANTED;
      const isCopy =
        isShared && (await database.persistently(({ outbox }) => outbox.wasSentToAddress(delivery, COPY_REPLY)));
      return { action: isCopy ? "copy" : "send" };
    }
    const [row, all] = await database.persistently(({ incidentGroups, outbox }) =>
      Promise.all([incidentGroups.get(String(incidentId)), outbox.aboutIncidents([incidentId], subscriber)]),
    );
    const group = row?.state as unknown as IncidentGroup;
    if (row === null || !follows(subscriber, group)) return UNWANTED;
    const others = all.filter((each) => each.id !== id);
    const own = others.filter((each) => each.subscriptionId === subscriptionId);
    // A message that bounced or had failed must not arrive after "resolved".
    if (own.some(isOver)) return drop("a later message of this incident was delivered");
    const present = { delivery, message, subscriber, row, group, own, shared: isShared ? others : own };
    if (message.incident?.stage === "over") return resolution(present);
    return message.repeat === undefined ? this.#news(present) : this.#repeat(present);
  }

  #repeat({ message: { basis }, subscriber, row, group }: Present): Decision {
    if (row.acknowledgedAt !== null || row.closedAt !== null) return drop("the incident is acknowledged or resolved");
    const leads = repeatable(group, this.#parts.silence).map(findingKey);
    return subscriber.repeatMinutes > 0 && leads.includes(basis?.lead ?? "") ? { action: "send" } : UNWANTED;
  }

  #news(present: Present): Decision {
    const { delivery, message, subscriber, row, group, own, shared } = present;
    const { silence, clusterName, console } = this.#parts;
    const owed = owedTo(subscriber, group, toldBy(own.filter(isSent)), silence);
    if (owed === null) return UNWANTED;
    const obstacle = timing(present, owed.dueAt, silence);
    if (obstacle) return obstacle;
    const unheard = newsOf(group, toldBy(shared.filter(isSent)), silence);
    const { lead, isLate } = message.basis ?? {};
    const isCurrent = unheard?.findings.includes(lead ?? unheard.findings[0] ?? "");
    // A receiver that drops duplicates by their ID would miss new content.
    if (unheard !== null && wasAttempted(delivery)) return isCurrent ? { action: "send" } : UNWANTED;
    const news = unheard ?? owed;
    // The event of a resolved incident is its end.
    const event = row.closedAt === null ? group.event : (message.event ?? group.event);
    const content = incidentContent({ ...news, group: { ...news.group, event } }, clusterName, console.url);
    const basis = { told: news.told, lead: news.findings[0], isLate: isLate ?? false };
    return { action: unheard ? "send" : "copy", message: { ...content, basis } };
  }
}

/** A resolution goes only to those who were notified. */
function resolution({ subscriber, own, shared }: Present): Decision {
  const told = toldBy(own.filter(isSettled));
  if (told === null || !isSevereEnough(subscriber, told.severity)) return UNWANTED;
  return { action: shared.some(isOver) ? "copy" : "send" };
}

/**
 * A delayed alert is sent if nobody has acknowledged the incident, and the problem has been present since the delay ended. It waits
 * while a resolved incident may still reopen, so that a flapping server is escalated at its next failure.
 */
function timing({ message, subscriber, row, group }: Present, dueAt: Date, silence: Silence): Decision | undefined {
  const { closedAt, acknowledgedAt } = row;
  const ended = drop("the incident is acknowledged or resolved");
  if (subscriber.afterMinutes === 0) return message.basis?.isLate && (closedAt ?? acknowledgedAt) ? ended : undefined;
  if (acknowledgedAt !== null || group.closedAtMs !== null) return ended;
  if (dueAt.getTime() > Date.now()) return { action: "wait", until: dueAt };
  const isPresent = closedAt === null || closedAt > dueAt;
  return isPresent && !awaitsAnnouncement(group, silence)
    ? undefined
    : { action: "wait", until: new Date(Date.now() + RECURRENCE_CHECK_MS) };
}
