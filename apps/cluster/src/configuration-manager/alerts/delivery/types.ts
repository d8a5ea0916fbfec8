/** API types for alert subscriptions and their deliveries. */
import type { FeedEventKind, FeedSeverity } from "@redoubt/shared";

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
}

export interface Subscription extends NewSubscription {
  subscriptionId: string;
  owner: string;
  /** An unverified address gets nothing but its code; deliveries to a flagged one fail, but are still attempted. */
  state: "unverified" | "active" | "flagged";
  createdAt: string;
  verifiedAt: string | null;
  flaggedBecause: string | null;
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
