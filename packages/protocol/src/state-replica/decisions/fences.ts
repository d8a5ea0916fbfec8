/**
 * A fence guarantees that a request ID with no record on this replica will never get one (docs/internals/protocol.md §5). It is
 * durable before it is acknowledged, and is never lifted.
 */
import type { FenceMessage, ServerName } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { journal, type Replica, type Step } from "../context.ts";
import { withRecords } from "../storage/record-reads.ts";

export function receiveFence(replica: Replica, step: Step, from: ServerName, message: FenceMessage): void {
  const { requestId, home } = message;
  withRecords(replica, step, (later, needs) => {
    const hasRecord = replica.store.byRequest(requestId, needs) !== undefined;
    const isFenced = !hasRecord && replica.store.isFenced(requestId, needs);
    if (needs.size > 0) return;
    if (!hasRecord && !isFenced) {
      const number = journal(replica, later, { kind: "fence", requestId, home }, "synced");
      replica.store.fence(requestId, number);
      replica.confirmations.forget(requestId);
    }
    put(later, send("state-master", from, { kind: "fenced", requestId, home, hasRecord }));
  });
}
