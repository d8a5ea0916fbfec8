/** API types for alert subscriptions and their deliveries. */
import type { FeedEventKind, FeedSeverity } from "@redoubt/shared";

/** `webhook`: a receiver of one's own; the rest are messengers. */
export const alertChannels = [
  "email",
  "webhook",
  "slack",
  "mattermost",
  "discord",
  "teams",
  "telegram",
  "matrix",
  "xmpp",
  "sms",
  "alertmanager",
] as const;
export type AlertChannel = (typeof alertChannels)[number];

export interface Subscription {
  subscriptionId: string;
  owner: string;
  channel: AlertChannel;
  /** E-mail or XMPP address, telephone number, or http(s) URL. */
  address: string;
  minimumSeverity: FeedSeverity;
  /** Only these kinds of events; empty means all. */
  kinds: FeedEventKind[];
  /** Told of an incident only when nobody has taken it on for so long; 0: at once. */
  afterMinutes: number;
  /** An unverified address gets nothing but its code; deliveries to a flagged one fail, but are still attempted. */
  state: "unverified" | "active" | "flagged";
  createdAt: string;
  verifiedAt: string | null;
  flaggedBecause: string | null;
}

export interface NewSubscription {
  channel: AlertChannel;
  address: string;
  minimumSeverity: FeedSeverity;
  kinds: FeedEventKind[];
  afterMinutes: number;
}

/** Incidents about this are not told before its end. */
export interface Silence {
  silenceId: string;
  /** A server, node, client or operation; null: everything. */
  about: string | null;
  reason: string;
  by: string;
  since: string;
  until: string;
}

export interface NewSilence {
  about: string | null;
  reason: string;
  forMs: number;
}

/** Somebody works on a node: that it or a server of it is away is not told before its end. */
export interface MaintenanceWindow {
  windowId: string;
  node: string;
  reason: string;
  by: string;
  since: string;
  until: string;
}

export interface NewMaintenanceWindow {
  node: string;
  /** Null: now. */
  since: Date | null;
  until: Date;
  reason: string;
}

export interface Delivery {
  deliveryId: string;
  subscriptionId: string;
  channel: AlertChannel;
  address: string;
  purpose: "verification" | "test" | "event";
  eventNumber: number | null;
  subject: string;
  state: "queued" | "sent" | "delayed" | "failed";
  queuedAt: string;
  nextAttemptAt: string | null;
  attempts: { at: string; ok: boolean; reply: string }[];
}
