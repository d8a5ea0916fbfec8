/**
 * Which cached queries each event invalidates. Covers the whole catalogue: a new kind of event must be handled here.
 */
import type { FeedEventKind } from "@redoubt/shared";
import type { Query, QueryClient } from "@tanstack/react-query";

type Subject =
  | "cluster"
  | "degrees"
  | "quarantine"
  | "approvals"
  | "blocks"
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
  "host.blocked": ["blocks", "quarantine"],
  "host.unblocked": ["blocks", "quarantine"],
  "block.withheld": ["blocks"],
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

/** Events come in bursts; one refetch per burst is enough. */
const batchMs = 120;
/** In a flood of events, the pause between refetches grows by this much for each subject of each event, up to a limit. */
const pausePerTouchMs = 10;
const pauseMaxMs = 2_000;

/**
 * A query that is being fetched is invalidated only after its reply. Invalidation discards a running fetch, so a steady
 * stream of events would otherwise keep a slow query from ever updating.
 */
export function batchedInvalidation(queryClient: QueryClient): (subjects: readonly Subject[]) => void {
  const touched = new Set<Subject>();
  let postponed: readonly Query[] = [];
  let touches = 0;
  let timer: ReturnType<typeof setTimeout> | null = null;
  const isTouched = ({ queryKey: [path] }: Query): boolean => Array.isArray(path) && touched.has(path[0]);
  const flush = (): void => {
    const stale = queryClient
      .getQueryCache()
      .findAll({ predicate: (query) => isTouched(query) || postponed.includes(query) });
    touched.clear();
    postponed = stale.filter(({ state }) => state.fetchStatus === "fetching");
    const pauseMs = Math.min(pauseMaxMs, Math.max(batchMs, touches * pausePerTouchMs));
    touches = 0;
    timer = postponed.length > 0 || pauseMs > batchMs ? setTimeout(flush, pauseMs) : null;
    void queryClient.invalidateQueries({ predicate: (query) => stale.includes(query) && !postponed.includes(query) });
  };
  return (subjects) => {
    touches += subjects.length;
    for (const subject of subjects) touched.add(subject);
    if (touched.size > 0 && timer === null) timer = setTimeout(flush, batchMs);
  };
}
