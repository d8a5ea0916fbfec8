/**
 * Converts the output of a master's core to database rows: a batch of slots per transaction, with heads coalesced. Pure
 * except for the cache of object clusters, which the caller loads from the target database.
 */
import {
  type AppliedBatch,
  type ObjectClusterRow,
  type ObjectHeadRow,
  type PrimaryLeaseRow,
  requestPrefix,
} from "@redoubt/database";
import { eachCluster, type VersionRow } from "@redoubt/protocol";
import { type Decision, type RequestId, verifiedRequests } from "@redoubt/shared";
import { isReduced, unpackPayload } from "./reduced-slots.ts";
import { type PackedSlot, packSlot } from "./slot-payload.ts";

/** A slot to be written; `payload` is set if it came already packed from a peer's database. */
export interface SlotRow extends PackedSlot {
  readonly slot: number;
  readonly at: number;
  readonly payload?: Uint8Array;
}

export const unpackSlot = (slot: number, at: number, payload: Uint8Array): SlotRow => ({
  ...unpackPayload(payload),
  slot,
  at,
  payload,
});

const bytesOf = (hex: string): Uint8Array => Buffer.from(hex, "hex");

/** The rows of the object clusters that the slots change, applied on top of the known ones. */
export function clustersAfter(
  slots: readonly SlotRow[],
  known: ReadonlyMap<number, ObjectClusterRow>,
): ObjectClusterRow[] {
  const changed = new Map<number, ObjectClusterRow>();
  for (const { slot, decisions } of slots) {
    for (const decision of decisions) {
      if (decision.kind !== "epochOpened" && decision.kind !== "settled") continue;
      for (const cluster of eachCluster(decision.clusters)) {
        const before = changed.get(cluster) ?? known.get(cluster);
        changed.set(cluster, clusterRow(cluster, slot, decision, before));
      }
    }
  }
  return [...changed.values()];
}

function clusterRow(
  cluster: number,
  slot: number,
  decision: Extract<Decision, { kind: "epochOpened" | "settled" }>,
  before: ObjectClusterRow | undefined,
): ObjectClusterRow {
  const kept = before ?? { cluster, epoch: 0n, settledEpoch: 0n, holder: null, members: [], chainHead: null, slot: 0n };
  if (decision.kind === "settled") return { ...kept, settledEpoch: BigInt(decision.epoch), slot: BigInt(slot) };
  const { epoch, holder, members } = decision;
  return { ...kept, epoch: BigInt(epoch), holder, members, slot: BigInt(slot) };
}

export function batchOf(slots: readonly SlotRow[], clusters: readonly ObjectClusterRow[]): AppliedBatch {
  const heads = new Map<string, { readonly version: VersionRow; readonly slot: number }>();
  const leases = new Map<string, PrimaryLeaseRow>();
  for (const { slot, decisions, rows } of slots) {
    for (const version of rows.versions) heads.set(version.object, { version, slot });
    for (const decision of decisions) {
      if (decision.kind !== "primary") continue;
      const { component, server, epoch } = decision;
      leases.set(component, { component, server, epoch: BigInt(epoch), slot: BigInt(slot) });
    }
  }
  return {
    throughSlot: BigInt(slots.at(-1)?.slot ?? 0),
    slots: slots.map(rowOf),
    heads: headRows(heads.values()),
    clusters,
    leases: [...leases.values()],
  };
}

function rowOf({ slot, at, decisions, rows, payload }: SlotRow): AppliedBatch["slots"][number] {
  // Each object's first version in this slot links to the object's previous slot.
  const previous = new Map<string, number>();
  for (const { object, previousSlot } of rows.versions) if (!previous.has(object)) previous.set(object, previousSlot);
  // A slot is indexed by its request ids only until it is compacted.
  const ids = payload && isReduced(payload) ? [] : [...requestIdsOf(decisions)];
  return {
    slot: BigInt(slot),
    at: new Date(at),
    kinds: [...new Set(decisions.map((decision) => decision.kind))].sort(),
    payload: payload ?? packSlot({ decisions, rows }),
    requestPrefixes: ids.map((requestId) => requestPrefix(bytesOf(requestId))),
    executionServers: [...new Set(rows.versions.map((version) => version.executionServer))],
    objects: [...previous.keys()],
    previousSlots: [...previous.values()].map(BigInt),
  };
}

function headRows(newest: Iterable<{ readonly version: VersionRow; readonly slot: number }>): ObjectHeadRow[] {
  const heads: ObjectHeadRow[] = [];
  let request: { readonly hex: RequestId; readonly bytes: Uint8Array } | undefined;
  for (const { version, slot } of newest) {
    const { object, number, epoch, requestId } = version;
    if (request?.hex !== requestId) request = { hex: requestId, bytes: bytesOf(requestId) };
    heads.push({ object, number: BigInt(number), epoch: BigInt(epoch), requestId: request.bytes, slot: BigInt(slot) });
  }
  return heads;
}

export function requestIdsOf(decisions: readonly Decision[]): Set<RequestId> {
  const ids = new Set<RequestId>();
  for (const decision of decisions) {
    if (decision.kind === "verified") for (const { change } of verifiedRequests(decision)) ids.add(change.requestId);
    else if (decision.kind === "closed") ids.add(decision.requestId);
    else if (decision.kind === "epochOpened") for (const change of decision.invalid) ids.add(change.requestId);
    else if (decision.kind === "settled")
      for (const change of [...decision.survivors, ...decision.voided]) ids.add(change.requestId);
  }
  return ids;
}
