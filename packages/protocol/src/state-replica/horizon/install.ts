/** Replaces a replica's state with a snapshot: at a start without a checkpoint, and when it is behind the horizon. */
import { OBJECT_CLUSTERS, type Slot } from "@redoubt/shared";
import { put } from "../../core.ts";
import { computeC1 } from "../../digests.ts";
import type { Replica, Step } from "../context.ts";
import type { ObjectTable } from "../storage/object-table.ts";
import type { JournalBase } from "../storage/snapshot.ts";
import type { SnapshotManifest, SnapshotVersion } from "../storage/snapshot-format.ts";

/** Record 0 is before every snapshot's base, so these rows are read from the snapshot. */
export function loadVersions(
  { hasher, store }: Replica,
  step: Step,
  table: ObjectTable,
  versions: readonly SnapshotVersion[],
): void {
  for (const version of versions) {
    const { object, number, epoch, c2, requestId: writer } = version;
    const c1 = computeC1(hasher, version, writer);
    table.set(store.objects.idOf(object), { record: 0, version: number, epoch, c1, c2, writer });
  }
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
  table: ObjectTable,
): void {
  const { store, stream, regulator } = replica;
  store.reset(table, heads);
  endEpochsThrough(replica, horizon.slot);
  stream.restartAt(horizon.slot);
  for (const peer of peers) stream.peers.add(peer);
  if (lease.epoch > regulator.decided.epoch) regulator.decided = lease;
  if (lease.epoch > regulator.epoch) Object.assign(regulator, lease);
}
