/** API types for incidents. */
import type { FeedSeverity } from "@redoubt/shared";

export interface Incident {
  incidentId: string;
  title: string;
  subject: string;
  severity: FeedSeverity;
  openedAt: string;
  closedAt: string | null;
  timeline: { at: string; text: string }[];
}

/** Related findings that are alerted as one incident, with its causes in order. */
export interface IncidentGroup {
  incidentId: string;
  /** What happened to whom. */
  title: string;
  /** The cause or the figures, if the title leaves them out. */
  detail: string | null;
  /** Of its undecided requests; without any, of all its requests, or else of times that it happened. */
  count: number;
  /** What the system did about it. */
  did: string;
  /** The action required of operators, if any. */
  asks: string | null;
  severity: FeedSeverity;
  /** Servers, nodes, clients and operations. The first is one whose alerts are not silenced, if there is any. */
  subjects: string[];
  /** Null unless every finding of it is silenced. */
  silencedUntil: string | null;
  /** The console page where it is handled. */
  path: string;
  /** Such as `outage` or `disk-low`; null for an incident about a request or about a server that is down. */
  kind: string | null;
  openedAt: string;
  closedAt: string | null;
  /** How it was resolved. */
  end: string | null;
  causes: { number: number; at: string; text: string }[];
  /** The number of further causes that were not stored. */
  moreCauses: number;
  acknowledgedBy: string | null;
  acknowledgedAt: string | null;
}

export interface IncidentNote {
  by: string;
  at: string;
  text: string;
}

export interface IncidentNotification {
  deliveryId: string;
  /** The address, or its owner if the reader may not see the address. */
  to: string;
  channel: string;
  subject: string;
  state: "queued" | "delayed" | "sent" | "failed";
  /** When it was sent or is due; for a failed one, when it was queued. */
  at: string;
}

/** Each oldest first. */
export interface IncidentActivity {
  notes: IncidentNote[];
  notifications: IncidentNotification[];
}
