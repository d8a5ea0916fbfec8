/**
 * Describes changes for the state explorer: pending, aborted and read-only ones, and verified ones by name. The masters
 * know only verified versions, so this is where a compromised server's attempts can be seen.
 */
import type {
  ChangeDescription,
  DescribeChangesMessage,
  RequestId,
  ServerName,
  TicketBody,
  VersionReference,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import type { AbortedChange } from "../storage/aborted-changes.ts";
import { withRecords } from "../storage/record-reads.ts";
import { type ChangeEntry, requestIdOf, type StoredBatch } from "../storage/stored-batch.ts";

/** Maximum changes of each kind per response. */
const CHANGES_MAX = 512;
/** Verified changes read from the disk for one answer. */
const VERIFIED_MAX = 128;
/** Versions named in one answer, so that it stays within a frame. */
const REFERENCES_MAX = 4_096;

const ofEntry = (entry: ChangeEntry, status: ChangeDescription["status"]): ChangeDescription => {
  const { attempt, operation, executionServer, now } = entry.record.ticket.body;
  return {
    digest: entry.batch.digest,
    requestId: requestIdOf(entry),
    attempt,
    operation,
    executionServer,
    status,
    admittedAt: now,
    principal: entry.record.ticket.body.principal,
    writes: entry.manifest.writes,
    reads: entry.record.reads,
  };
};

const ofEnded = ({ record: _record, ...change }: AbortedChange): ChangeDescription => ({
  ...change,
  status: "invalid",
});

export function describeChanges(replica: Replica, step: Step, to: ServerName, message: DescribeChangesMessage): void {
  const { query, reads } = message;
  const known = select(replica, message);
  withRecords(
    replica,
    step,
    (later, needs) => {
      const verified = message.verified
        .slice(0, VERIFIED_MAX)
        .flatMap((requestId: RequestId) => replica.store.byRequest(requestId, needs) ?? [])
        .filter(({ batch }) => batch.status === "verified")
        .map((entry) => ofEntry(entry, "verified"));
      if (needs.size > 0) return;
      const changes = withinFrame([...known, ...verified], reads);
      put(later, send("configuration-manager", to, { kind: "changesDescription", query, changes }));
    },
    {
      sender: to,
      failed: (later) => {
        const changes = withinFrame(known, reads);
        put(later, send("configuration-manager", to, { kind: "changesDescription", query, changes }));
      },
    },
  );
}

/** Newest first within each kind. */
function select({ store, confirmations }: Replica, message: DescribeChangesMessage): ChangeDescription[] {
  const { executionServer, requestId, from = 0, to = Number.POSITIVE_INFINITY, throughSlot, reads } = message;
  const limit = Math.min(message.limit, CHANGES_MAX);
  const isWanted = (change: Pick<TicketBody, "executionServer" | "requestId">, at: number): boolean =>
    (executionServer === undefined || change.executionServer === executionServer) &&
    (requestId === undefined || change.requestId === requestId) &&
    at >= from &&
    at <= to;
  const newest = (batches: Iterable<StoredBatch>, status: "pending" | "read"): ChangeDescription[] =>
    [...batches]
      .flatMap(({ entries }) => entries)
      .filter(({ record: { ticket } }) => isWanted(ticket.body, ticket.body.now))
      .reverse()
      .slice(0, limit)
      .map((entry) => ofEntry(entry, status));
  const ended = store.ended
    .newestFirst()
    .filter((change) => isWanted(change, change.end.at))
    .filter(({ end }) => throughSlot === undefined || end.slot <= throughSlot)
    .slice(0, limit)
    .map(ofEnded);
  const undecided = throughSlot === undefined ? newest(store.undecided(), "pending") : [];
  return [...undecided, ...ended, ...(reads ? newest(confirmations.all(), "read") : [])];
}

/** Truncates the list to fit a frame, keeping at least one change. */
function withinFrame(changes: readonly ChangeDescription[], withReads: boolean): ChangeDescription[] {
  const descriptions: ChangeDescription[] = [];
  let references = 0;
  for (const change of changes) {
    const reads: readonly VersionReference[] = withReads ? change.reads : [];
    references += change.writes.length + reads.length;
    if (descriptions.length > 0 && references > REFERENCES_MAX) break;
    descriptions.push({ ...change, reads });
  }
  return descriptions;
}
