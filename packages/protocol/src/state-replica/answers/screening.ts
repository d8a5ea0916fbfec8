/**
 * Two checks depend on what a member knows: the leak check and the access log. Correct members can differ over them, and one
 * member can differ from itself after a restart. If that happened to a released batch, t+1 members could fail it, and a
 * regulator that has taken over could not tell it from an attack (I3).
 *
 * So every member makes these checks when it accepts a write batch, and journals the result with it. If it finds nothing, it
 * has *cleared* the batch and never makes them again. Otherwise it *doubts* the batch, which then waits for the masters. A batch
 * that was released without them has therefore been cleared by all correct members (docs/internals/protocol.md §3).
 */
import type { Batch, ChangeRecord, Secret } from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import type { Replica } from "../context.ts";
import type { Needs } from "../storage/object-store.ts";
import { composeTest } from "./acceptance-tests.ts";

/** Undefined if a version that the change names is not stored here or not yet loaded. */
export function secretsIn(replica: Replica, record: ChangeRecord, needs: Needs): readonly Secret[] | undefined {
  if (!replica.findSecrets || record.ticket.body.operation === GENESIS_OPERATION) return [];
  const change = composeTest(replica, "", record, needs);
  return change && replica.findSecrets(change);
}

/** Call once the batch is in the store, because an entry may read an earlier one's versions. */
export const clears = (replica: Replica, batch: Batch): boolean =>
  batch.every(
    (record) => !replica.accesses.hasDenied(record.ticket.body) && secretsIn(replica, record, new Set())?.length === 0,
  );
