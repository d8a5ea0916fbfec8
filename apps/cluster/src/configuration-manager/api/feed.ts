/** The interface that the live feed server needs from the event recorder, which numbers and stores events. */
import type { FeedEvent, TrafficCounters } from "@redoubt/shared";

export interface EventFeed {
  /** The number of the newest event; 0 before the first. */
  readonly latest: number;
  /** Number of the oldest event that is still kept; `latest + 1` when none is. */
  readonly oldest: number;
  /** Up to `limit` events after `after`, in ascending order and without gaps. */
  since(after: number, limit: number): Promise<readonly FeedEvent[]>;
  /** Calls the listener for each new event, in order, once `since` can return it. Returns an unsubscribe function. */
  subscribe(listener: (event: FeedEvent) => void): () => void;
  /** Periodic counters, which are not stored. */
  subscribeTraffic(listener: (counters: TrafficCounters) => void): () => void;
}

/** Checks console sessions for revocation. Polled once a second for sessions with an open socket. */
export interface SessionDirectory {
  /** The subset of these session IDs that are revoked or expired. */
  revoked(sessionIds: readonly string[]): Promise<ReadonlySet<string>>;
}
