/** Subscriptions and deliveries as the API shows them. */
import type { AlertSubscription, ClaimedDelivery } from "@redoubt/database";
import { shownAddress, withoutToken } from "@redoubt/delivery";
import type { FeedEventKind, FeedSeverity } from "@redoubt/shared";
import { alertChannels, type Delivery, type Subscription } from "../types.ts";
import type { Subscribers } from "./subscribers.ts";

/** The user who asks. Null stands for the manager itself. */
export interface Viewer {
  readonly name: string;
  /** Whose subscriptions they see; null for everybody's. */
  readonly owner: string | null;
}

const shownReceiver = ({ channel, address, owner }: AlertSubscription, viewer: Viewer | null) => ({
  channel: alertChannels.find((each) => each === channel) ?? "email",
  address: viewer?.name === owner ? shownAddress(channel, address) : withoutToken(address),
});

/** How incidents name a subscription, without its address. */
export const nameOf = ({ id, channel, owner }: AlertSubscription): string =>
  `${channel} subscription ${id.slice(0, 8)} of ${owner}`;

export function toSubscription(row: AlertSubscription, subscribers: Subscribers, viewer: Viewer | null): Subscription {
  const { topics, repeatMinutes } = subscribers.optionsOf(row.id);
  return {
    subscriptionId: row.id,
    owner: row.owner,
    ...shownReceiver(row, viewer),
    minimumSeverity: row.minimumSeverity as FeedSeverity,
    afterMinutes: row.afterMinutes,
    kinds: row.events as FeedEventKind[],
    topics,
    repeatMinutes,
    state: row.flaggedAt !== null ? "flagged" : row.verifiedAt === null ? "unverified" : "active",
    isPaused: subscribers.isPaused(row),
    isOwnerDisabled: subscribers.isOwnerDisabled(row),
    pause: subscribers.pauseOf(row.id),
    createdAt: row.createdAt.toISOString(),
    verifiedAt: row.verifiedAt?.toISOString() ?? null,
    flaggedBecause: row.flaggedBecause && replyFor(viewer, row, row.flaggedBecause),
  };
}

export function toDelivery(row: ClaimedDelivery, viewer: Viewer | null): Delivery {
  const attempts = Array.isArray(row.attemptLog) ? (row.attemptLog as Delivery["attempts"]) : [];
  const isWaiting = row.state === "queued" || row.state === "sending";
  return {
    deliveryId: row.id,
    subscriptionId: row.subscriptionId,
    ...shownReceiver(row.subscription, viewer),
    purpose: row.purpose === "event" || row.purpose === "test" ? row.purpose : "verification",
    eventNumber: row.eventNumber === null ? null : Number(row.eventNumber),
    subject: row.subject,
    state: isWaiting ? (attempts.length > 0 ? "delayed" : "queued") : row.state === "sent" ? "sent" : "failed",
    queuedAt: row.createdAt.toISOString(),
    nextAttemptAt: isWaiting ? row.nextAttemptAt.toISOString() : null,
    attempts: attempts.map((each) => ({ ...each, reply: replyFor(viewer, row.subscription, each.reply) })),
  };
}

/**
 * Anybody can subscribe any URL, so the error body of an unverified plain one, which may be an internal service, is for administrators.
 * An error body may also quote the URL's token, which is for its owner.
 */
function replyFor(viewer: Viewer | null, { address, verifiedAt, owner }: AlertSubscription, reply: string): string {
  if (viewer === null || !URL.canParse(address) || !/^https?:/i.test(address)) return reply;
  if (viewer.owner !== null && verifiedAt === null && /^http:/i.test(address))
    return reply.replace(/\b(\d{3}(?: [A-Za-z' -]+)?): .*/s, "$1");
  if (viewer.name === owner) return reply;
  const { pathname, search } = new URL(address);
  const parts = `${pathname}${search}`.split(/[/?&=]/).filter(({ length }) => length > 2);
  return reply.replace(/(?<=: ).*/s, (body) => parts.reduce((text, part) => text.replaceAll(part, "…"), body));
}
