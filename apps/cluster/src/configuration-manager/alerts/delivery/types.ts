/** API types for alert subscriptions and their deliveries. */
import type { AlertTopic, FeedEventKind, FeedSeverity } from "@redoubt/shared";

/** `webhook` is a custom receiver; the others are specific services and protocols. */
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

export interface NewSubscription {
  channel: AlertChannel;
  /** E-mail or XMPP address, telephone number, or http(s) URL. */
  address: string;
  minimumSeverity: FeedSeverity;
  /** Only these kinds of events; empty means all. */
  kinds: FeedEventKind[];
  /** Notified only after an incident has been unacknowledged for this long; 0 means immediately. */
  afterMinutes: number;
  /** Only incidents of these topics; empty means all. */
  topics?: AlertTopic[] | undefined;
  /** How often a critical incident is sent again until it is acknowledged; 0 means never. */
  repeatMinutes?: number | undefined;
}

export interface Subscription extends NewSubscription {
  topics: AlertTopic[];
  repeatMinutes: number;
  /** It gets no alerts, because its owner is disabled or a pause was asked for. */
  isPaused: boolean;
  isOwnerDisabled: boolean;
  /** `until` is null if it lasts until the subscription is resumed. */
  pause: { until: string | null } | null;
  subscriptionId: string;
  owner: string;
  /** An unverified address gets nothing but its code; deliveries to a flagged one fail, but are still attempted. */
  state: "unverified" | "active" | "flagged";
  createdAt: string;
  verifiedAt: string | null;
  flaggedBecause: string | null;
}

export interface OwnedSubscriptions {
  subscriptions: Subscription[];
  /** The IDs of those that get an outage's alert, if nobody else's subscription does. */
  lastForOutages: string[];
}

export interface HandOver {
  /** The e-mail address of the new owner. */
  to: string;
  subscriptionIds: string[];
}

/** Suppresses alerts about its subject until it expires. */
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

/** Suppresses down alerts for a node and its servers until the window ends. */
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
