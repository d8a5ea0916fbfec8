/** Replaces a replica's state with a snapshot: at a start without a checkpoint, and when it is behind the horizon. */
import { OBJECT_CLUSTERS, type Slot } from "@redoubt/shared";
import { put } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import { rowsOfPart } from "../storage/row-conversions.ts";
import type { JournalBase } from "../storage/snapshot.ts";
import type { SnapshotManifest } from "../storage/snapshot-format.ts";
import type { VerifiedState } from "../storage/verified-state.ts";

/** The part must be intact. */
export function loadPart({ hasher }: Replica, step: Step, objects: VerifiedState, part: Uint8Array): void {
  const versions = rowsOfPart(hasher, part);
  for (const version of versions) objects.add(version);
  put(step, { kind: "snapshotLoaded", versions });
}

/** Every epoch up to the horizon has been settled, so nothing is accepted in one of them. */
export function endEpochsThrough({ store }: Replica, slot: Slot): void {
  for (let cluster = 0; cluster < OBJECT_CLUSTERS; cluster++) {
    const state = store.clusters.get(cluster);
    state.promised = Math.max(state.promised, slot + 1);
  }
}

export function installSnapshot(
  replica: Replica,
  { horizon, regulator: lease, peers }: JournalBase,
  { heads }: SnapshotManifest,
  objects: VerifiedState,
): void {
  const { store, stream, regulator } = replica;
  store.reset(objects, heads);
  endEpochsThrough(replica, horizon.slot);
  stream.restartAt(horizon.slot);
  for (const peer of peers) stream.peers.add(peer);
  if (lease.epoch > regulator.decided.epoch) regulator.decided = lease;
  if (lease.epoch > regulator.epoch) Object.assign(regulator, lease);
}
