/** The state as of an earlier batch of the current epoch. Later batches, pending or verified, are ignored. */
import { type ReadRound, type VersionReference, ZERO_DIGEST } from "@redoubt/shared";
import type { ReadPage } from "../../application-port.ts";
import type { OtherState } from "../indexes/kept-index.ts";
import { tipOf } from "../storage/clusters.ts";
import type { Needs } from "../storage/object-store.ts";
import type { ReplicaStore } from "../storage/store.ts";
import { bytesOfVersion } from "../storage/versions.ts";

export interface VersionAtPoint extends VersionReference {
  /** Null: the object does not exist. */
  readonly bytes: string | null;
}

/** Undefined if records must be loaded first, or if the version is no longer stored. */
export type StateAtPoint = (object: string, needs: Needs) => VersionAtPoint | undefined;

/** `changed` lists at least the objects in which it differs from the verified state. */
export type PointState = StateAtPoint & Pick<OtherState, "changed">;

/** The pages of the local indexes in that state. */
export const pagesAt = (store: ReplicaStore, state: PointState, needs: Needs): ReadPage =>
  store.indexes.pagesAt({ changed: state.changed, bytesOf: (object) => state(object, needs)?.bytes });

/** Valid during this step. Undefined if this member lacks the batch, or no longer has all later ones in memory. */
export function stateAtPoint(
  store: ReplicaStore,
  { cluster, epoch, point }: Pick<ReadRound, "cluster" | "epoch" | "point">,
): PointState | undefined {
  if (store.hasSurvivors(cluster)) return undefined;
  const replaced = new Map<string, VersionReference>();
  for (let digest = tipOf(store.clusters.get(cluster)); digest !== point;) {
    const batch = store.get(digest);
    const link = batch?.summary.links[0];
    if (!batch || link?.epoch !== epoch) return undefined;
    for (const { writes } of batch.records.toReversed())
      for (const { object, parent } of writes) replaced.set(object, { object, ...parent });
    digest = link.follows;
  }
  function* changed(): Generator<string> {
    yield* replaced.keys();
    for (const digest of store.clusters.get(cluster).undecided)
      for (const { writes } of store.undecidedOf(digest)?.records ?? []) for (const { object } of writes) yield object;
  }
  const state: StateAtPoint = (object, needs) => {
    const earlier = replaced.get(object);
    if (earlier) {
      const bytes = bytesOfVersion(store, earlier, needs)?.bytes;
      return bytes === undefined
        ? undefined
        : { object, number: earlier.number, epoch: earlier.epoch, c1: earlier.c1, bytes };
    }
    return store.objects.newest(object) ?? { object, number: 0, epoch: 0, c1: ZERO_DIGEST, bytes: null };
  };
  return Object.assign(state, { changed });
}
