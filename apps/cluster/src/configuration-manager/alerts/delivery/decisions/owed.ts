/** What a subscriber is owed about an incident, from the present state of both. The queue, the follow-ups and the gate all ask here. Pure. */
import { type IncidentDelivery, NOT_RETRIED } from "@redoubt/database";
import {
  type Finding,
  type IncidentGroup,
  mainFindings,
  type News,
  newsOf,
  type Silence,
  severityRank,
  type Told,
  toldOfAll,
  topicsOf,
} from "@redoubt/protocol";
import type { FeedEvent, FeedSeverity } from "@redoubt/shared";
import { maySeeEvent } from "../../../api/permissions.ts";
import type { AlertedIncident } from "../alert-deliverer.ts";
import { type Subscriber, sharesTopic } from "../subscribers/subscribers.ts";

/** Why a message about an incident was written. It is stored with the message, and never sent. */
export interface Basis {
  readonly told?: Told;
  /** The key of the finding in its headline. */
  readonly lead?: string | undefined;
  /** It was not due when the incident was announced, so it is sent only while that is open and unacknowledged. */
  readonly isLate?: boolean;
}

export const isSevereEnough = ({ minimumSeverity }: Subscriber, severity: FeedSeverity): boolean =>
  severityRank(severity) >= severityRank(minimumSeverity as FeedSeverity);

/** Whether the incident is among the subscriber's topics, whatever its severity. */
export const follows = ({ events, topics }: Subscriber, group: IncidentGroup): boolean =>
  events.length === 0 && sharesTopic(topics, topicsOf(group));

/** Whether a subscription to specific event kinds matches this event. */
export function matches(subscription: Subscriber, event: FeedEvent): boolean {
  const { events, verifiedAt } = subscription;
  // Events from before the address was verified are not sent.
  if (verifiedAt === null || Date.parse(event.at) < verifiedAt.getTime()) return false;
  // Alerts about deliveries would cause a feedback loop.
  if (event.kind === "alert.delivery" || !events.includes(event.kind)) return false;
  return maySeeEvent(subscription.role, event.kind) && isSevereEnough(subscription, event.severity);
}

/** The message that the subscriber lacks, and when its delay ends; null if there is none. */
export function owedTo(
  subscriber: Subscriber,
  group: IncidentGroup,
  told: Told | null,
  silence: Silence,
): (News & { readonly dueAt: Date }) | null {
  const { minimumSeverity, afterMinutes } = subscriber;
  const news = follows(subscriber, group) ? newsOf(group, told, silence, minimumSeverity as FeedSeverity) : null;
  return news && { ...news, dueAt: new Date(news.sinceMs + afterMinutes * 60_000) };
}

/** Whether the queue is about to announce something, such as a new finding or one whose silence has just ended. */
export const awaitsAnnouncement = (group: IncidentGroup, silence: Silence): boolean =>
  group.tellAtMs !== null && newsOf(group, group.told, silence) !== null;

/** The findings that a repeat may report, the main one first. */
export const repeatable = (group: IncidentGroup, silence: Silence): Finding[] =>
  mainFindings(group)
    .filter((finding) => finding.severity === "critical" && silence(finding) === null)
    .sort((one, other) => other.headline.weight - one.headline.weight);

export const incidentOf = (delivery: IncidentDelivery): Omit<AlertedIncident, "causes"> =>
  delivery.incident as AlertedIncident;

export const isSent = ({ state }: IncidentDelivery): boolean => state === "sent";

/** Sent or given up, as opposed to waiting or withdrawn. */
export const isSettled = (delivery: IncidentDelivery): boolean =>
  isSent(delivery) || (delivery.state === "failed" && !delivery.lastReply?.startsWith(NOT_RETRIED));

/** What these messages have reported. A repeat and a resolution add nothing to that. */
export const toldBy = (deliveries: readonly IncidentDelivery[]): Told | null =>
  toldOfAll(deliveries.flatMap(({ basis }) => (basis as Basis | null)?.told ?? []));
