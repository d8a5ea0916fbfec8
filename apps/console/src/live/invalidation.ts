/**
 * Which cached queries each event invalidates. Covers the whole catalogue: a new kind of event must be handled here.
 */
import type { FeedEventKind } from "@redoubt/shared";

export type Subject =
  | "cluster"
  | "degrees"
  | "quarantine"
  | "approvals"
  | "hosts"
  | "signatures"
  | "incidents"
  | "state"
  | "masters"
  | "requests"
  | "clients"
  | "subscriptions"
  | "applications"
  | "people"
  | "audit";

export const touchedBy: Record<FeedEventKind, readonly Subject[]> = {
  "node.state": ["cluster", "degrees", "masters"],
  "server.state": ["cluster", "degrees", "masters", "state"],
  "server.discarded": ["cluster", "degrees", "state", "requests"],
  "server.misbehaved": [],
  "server.replacement": ["cluster", "degrees", "incidents"],
  "worker.attempt": [],
  "storage.damage": ["state", "masters"],
  "degree.changed": ["cluster", "degrees"],
  "degree.progress": ["degrees", "cluster"],
  "quarantine.added": ["quarantine", "requests"],
  "quarantine.changed": ["quarantine", "requests", "approvals"],
  "host.blocked": ["hosts", "quarantine"],
  "host.unblocked": ["hosts", "quarantine"],
  "block.withheld": ["hosts"],
  "incident.opened": ["incidents"],
  "incident.closed": ["incidents"],
  "epoch.opened": ["state", "masters"],
  "request.rejected": [],
  "signature.learned": ["signatures"],
  "signature.changed": ["signatures"],
  "application.changed": ["applications", "cluster"],
  "breaker.changed": ["applications", "incidents"],
  "alert.delivery": ["subscriptions"],
  // Every change to users is written to the audit log first.
  "audit.appended": ["audit", "people"],
};

/** Queries that completed requests invalidate. Only the counters signal this: versions are too many for events. */
export const touchedByTraffic: readonly Subject[] = ["state", "masters"];
